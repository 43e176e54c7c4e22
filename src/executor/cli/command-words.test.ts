import { expect, test } from '@jest/globals';
import { ofDestination, render } from '../../base/words.ts';
import { CHECK_COMMAND, LIST_COMMAND } from '../../printed/executor.ts';
import { JOB_READER, machineReader } from '../config/reader.ts';
import { flagsOfJob, flagsOfRun, flagWords, REPEATED_SETTINGS } from './command-words.ts';
import { COMMANDS } from './commands.ts';

test('flags are repeated for a shell, without passwords', () => {
  const flags = {
    address: 'https://a,https://u:p@b',
    tokenFile: 'my token',
    usePathStyle: true,
    bucket: undefined,
  } as const;
  expect(flagWords(flags).map((word) => word.replace(/^'(--address.*)'$/, '$1'))).toEqual([
    '--address=https://a,https://b',
    "'--token-file=my token'",
    '--use-path-style',
  ]);
});

test.each(Object.entries(REPEATED_SETTINGS))(
  'a hint repeats for %s only flags that it takes',
  async (name, repeated) => {
    const { settings = [] } = (await COMMANDS.get(name)?.()) ?? {};
    expect(['config', ...settings]).toEqual(expect.arrayContaining([...repeated]));
  },
);

test('a hint names the command of the program that its reader has, with the flags for the same store', () => {
  const flags = { bucket: 'a b', jwtRole: 'backup', output: 'json' };
  const machine = { ...machineReader({ sources: {} }), ...flagsOfRun(flags, 'offsite.yaml') };
  const job = { ...JOB_READER, cluster: 'bao', flagsFor: () => flagsOfJob({ namespace: 'prod' }) };
  expect(render(LIST_COMMAND, machine)).toBe("backup-executor list '--bucket=a b'");
  expect(render(CHECK_COMMAND, machine)).toBe("backup-executor check '--bucket=a b' --jwt-role=backup");
  expect(render(ofDestination(LIST_COMMAND), machine)).toBe('backup-executor list --config=offsite.yaml');
  expect(machine.flagsFor?.('prune')).toEqual(['--config=offsite.yaml']);
  expect(render(LIST_COMMAND, job)).toBe('kubectl openbao list bao --namespace=prod');
  expect(render(CHECK_COMMAND, job)).toBe('kubectl openbao doctor bao --namespace=prod');
});
