/** The upload of several GB outlasts the five minutes after which a server saves its keyring by itself. */
import { expect, test } from '@jest/globals';
import { SEAL } from '../printed/shell.ts';
import { ended, sites } from './site.ts';

const start = sites();
const TIMEOUT_MS = 12 * 60_000;
const INDEX = '"$(bao status | grep Committed)"';
const UNTIL_OWN_WRITE = `before=${INDEX}; sleep 120; while [ ${INDEX} = "$before" ]; do sleep 5; done`;

/** Restores an engine, with a script between the server's own write and the upload. */
async function restoreSlowly(port: number, script: string, ...flags: readonly string[]) {
  await using site = await start({ port, seal: SEAL });
  await site.shell('bao secrets enable -path=one kv; bao write one/db value=kept; bao write secret/other value=old');
  const backup = await site.backUp();
  await site.shell('bao secrets disable one');
  const run = await site.interrupted(
    'sending',
    `${UNTIL_OWN_WRITE}; ${script}`,
    'restore',
    backup,
    '--only=one',
    ...flags,
  );
  expect(run).toEqual(ended(0, /^Restored/m));
  expect(await site.shell('bao read -field=value one/db')).toBe('kept');
  return { output: run.output, other: await site.shell('bao read -field=value secret/other') };
}

test.concurrent(
  "a server's own write is not taken for that of a client",
  async () => {
    const { output } = await restoreSlowly(8200, ':');
    expect(output).toMatch(/whether any data has changed[^]*No write came up to the last check/);
    expect(output).not.toContain('trying again');
  },
  TIMEOUT_MS,
);

test.concurrent(
  "a client's write beside it is kept, although no size has changed",
  async () => {
    const { output, other } = await restoreSlowly(8300, 'bao write secret/other value=new');
    expect(output).toMatch(/whether any data has changed[^]*clients are writing.*trying again/);
    expect(other).toBe('new');
  },
  TIMEOUT_MS,
);

test.concurrent(
  'with consent to lost writes, it is not taken for a rotation',
  async () => {
    const { output } = await restoreSlowly(8400, ':', '--allow-lost-writes');
    expect(output).not.toContain('trying again');
  },
  TIMEOUT_MS,
);
