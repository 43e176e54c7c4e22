import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { MEMBERS_PATH } from '../../src/openbao/membership.ts';
import { confineNetwork } from '../../src/sandbox/no-network.ts';
import { initialize } from '../../src/sandbox/requests.ts';
import { startServer, waitUntilActive } from '../../src/sandbox/server.ts';
import { testTimeout } from '../openbao/access.ts';
import { Folder } from '../servers/folder.ts';
import { copyProgram } from '../servers/program.ts';

// The crash itself needs a restore within a millisecond of a round of autopilot, so it shows too rarely for a test.
test.each(['bao', 'vault'] as const)('a sandbox of %s runs no autopilot, which can crash a restore', async (name) => {
  await using work = await Folder.start();
  const folder = work.address;
  const signal = testTimeout();
  await copyProgram(name, folder);
  const { withoutNetwork: confine } = await confineNetwork({ folder, signal });
  await using server = await startServer({
    program: join(folder, name),
    folder,
    stanzas: {},
    env: {},
    confine,
    signal,
  });
  const { token } = await initialize(server.node, 'shamir', signal);
  await waitUntilActive(server, undefined, signal);

  expect(await server.node.request('GET', MEMBERS_PATH, { token, signal })).toBeUndefined();
});
