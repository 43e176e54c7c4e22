import { expect, test } from '@jest/globals';
import { serversThrough } from './servers.ts';

function probeWith({ code = 0, output = '', errors = '' }) {
  const exec = () => Promise.resolve({ code, output, errors });
  return serversThrough(exec, new AbortController().signal).probe('bao-1');
}

test.each([
  ['without a shell', { code: 1, errors: 'exec: "sh": executable file not found in $PATH' }, 'has no sh'],
  ['without some programs', { output: 'lacks dd\nlacks stat\n\n' }, 'the image of bao-1 has no dd, stat'],
  ['that the user may not enter', { code: 1, errors: 'Error from server (Forbidden): pods' }, 'Forbidden'],
])('a container %s is an error, and no lost member', async (_what, result, message) => {
  await expect(probeWith(result)).rejects.toThrow(message);
});

test('an image without a shell is refused with the way to one that has it', async () => {
  await expect(probeWith({ output: 'lacks sh\n\n' })).rejects.toMatchObject({
    hint: expect.stringContaining('Set spec.image to the default image of the same version, delete the pod'),
  });
});

test('a member on a dead node is unreachable', async () => {
  const probe = await probeWith({ code: 1, errors: 'error: error dialing backend: no route to host\n' });
  expect(probe).toMatchObject({ role: 'unreachable', error: 'error dialing backend: no route to host' });
});

test.each([
  ['', 'silent'],
  ['{"initialized":false,"sealed":true}', 'empty'],
  ['{"initialized":true,"sealed":true}', 'sealed'],
  ['{"initialized":true,"sealed":false}', 'standby'],
  ['{"initialized":true,"sealed":false,"is_self":true}', 'leader'],
])('the status %j means %s, whatever the database contains', async (status, role) => {
  const probe = await probeWith({ output: `free 10 4096\nsize 1\nsize 2\n\n${status}` });
  expect(probe).toMatchObject({ role, freeBytes: 40_960, dataBytes: 3 });
  expect(probe.file).toBeUndefined();
});
