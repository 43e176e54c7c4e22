/** A backup that is large for its machine: too little disk, or too little memory. */
import { writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import { IMAGES, NATIVE_BASE } from '../../emulators/images.ts';
import { pinnedNode } from '../../scripts/pinned-node.ts';
import { run } from '../../scripts/run.ts';
import { EXECUTOR } from '../bundles.ts';
import { startExecutor } from '../executor/program.ts';
import { Folder } from '../servers/folder.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { copyProgram } from '../servers/program.ts';
import { shared } from '../servers/shared.ts';

const PROJECT = resolve(import.meta.dirname, '../..');
const REHEARSE =
  'executor rehearse --seal-file=/data/seal.hcl --server-binary=/data/bao --work-dir=/room --secret=secret/db';

const folder = shared(() => Folder.start());
const openbao = shared(() => OpenBaoServer.start());

beforeAll(async () => {
  const { address } = folder();
  await openbao().setSecret('db', 'kept');
  await Promise.all([openbao().fill(130e6), copyProgram('bao', address)]);
  const seal = `seal "static" { current_key_id = "test-key", current_key = "${openbao().sealKey}" }`;
  await writeFile(join(address, 'seal.hcl'), seal);
  await writeFile(join(address, 'copy.yaml'), 'provider: file\nbucket: /room\n');
  const env = { BAO_ADDR: openbao().addresses.join(), BAO_TOKEN: await openbao().adminToken() };
  const args = ['backup', '--provider=file', `--bucket=${address}`, '--cluster=prod', '--health-silence=30s'];
  const { exitCode, stderr } = await (await startExecutor({ args, env })).ended;
  if (exitCode !== 0) throw new Error(stderr);
});

/** Runs a script in a container with a limit. The output ends with the exit code, and the files left in /room. */
async function within(limit: string, script: string): Promise<string> {
  const mounts = [`--volume=${PROJECT}:${PROJECT}:ro`, `--volume=${folder().address}:/data:ro`];
  const login = [
    `--env=BAO_ADDR=${openbao().nodes[0]?.addressForContainers()}`,
    `--env=BAO_TOKEN=${await openbao().adminToken()}`,
  ];
  const whole = `exec 2>&1; export BACKUP_HEALTH_SILENCE=30s; mkdir -p /room
    executor() { ${pinnedNode()} ${EXECUTOR} "$@" --provider=file --bucket=/data --cluster=prod; }
    ${script}
    echo "exit $?, left: $(find /room -type f ! -name filler)."`;
  return run('docker', [
    'run',
    '--rm',
    '--pull=never',
    ...limit.split(' '),
    ...mounts,
    ...login,
    IMAGES[NATIVE_BASE],
    'sh',
    '-c',
    whole,
  ]);
}

test('SIZE-1: a sandbox for large secrets does not hold its whole backup in memory', async () => {
  expect(await within('--memory=384m --memory-swap=384m', REHEARSE)).toMatch(/level 4 of 4.*exit 0, left: \./s);
});

test.each([
  ['--memory=160m', REHEARSE, /needs at least \d+ MiB of memory, but this run may use only 160 MiB.*exit 2,/s],
  ['--tmpfs=/room:size=100m', REHEARSE, /a sandbox for this backup needs \d{3}\.\d MB, but \/room has 104\.9 MB free/],
  ['--tmpfs=/room:size=100m', 'executor copy --to=/data/copy.yaml', /needs 1\d\d\.\d MB, and 104\.9 MB are free/],
  [
    '--tmpfs=/room:size=700m',
    'executor restore --only-missing --seal-file=/data/seal.hcl --server-binary=/data/bao --work-dir=/room',
    /nothing was restored: .*this partial restore needs [\d.]+ [MG]B, but \/room has/,
  ],
])('SIZE-2: with %s, what cannot fit is refused with its figure: %s', async (limit, command, message) => {
  const output = await within(limit, command);
  expect(output).toMatch(message);
  expect(output).toMatch(/exit [1-9]\d*, left: \./);
});

test.each([
  ['receives', 900],
  ['stores', 780],
])('SIZE-2: a disk that fills while the sandbox %s the backup is named, and nothing is left', async (_step, taken) => {
  const fill = `(until [ -d /room/copy-* ]; do sleep 0.05; done; fallocate --length ${taken}M /room/filler) &`;
  expect(await within('--tmpfs=/room:size=1000m', `${fill}\n${REHEARSE}`)).toMatch(
    /\/room has no space left for the sandbox\nFree some, or name a folder on a larger volume.*exit 2, left: \./s,
  );
});
