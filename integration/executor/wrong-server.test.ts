import { describe, expect, test } from '@jest/globals';
import { Folder } from '../servers/folder.ts';
import { MinioServer } from '../servers/minio.ts';
import { OpenBaoServer, startAlone } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { ExecutorHarness } from './harness.ts';
import type { Run } from './program.ts';

const folder = shared(() => Folder.start());
const openbao = shared(() => OpenBaoServer.start({ nodes: 3, tls: true }));
const inMemory = shared(() => startAlone({ config: { storage: { inmem: {} } } }));
const minio = shared(() => MinioServer.start());

async function standby(): Promise<string> {
  const leader = await openbao().leader();
  return openbao().addresses.find((address) => address !== leader.address) ?? '';
}

/** What `check` prints when it is given a single address. */
async function check(address: string): Promise<Run> {
  const harness = await ExecutorHarness.on(openbao(), folder());
  return harness.run(['check'], { addresses: [address] });
}

describe('check describes what responds at the address', () => {
  test.each<[string, () => Promise<string> | string, number, RegExp]>([
    ['a standby', standby, 12, /is a standby of https:\/\/node-\d:8200\n *Add the address of the leader \(BAO_ADDR\)/],
    [
      'an OpenBao without Raft',
      () => inMemory().address,
      2,
      /uses inmem storage, and only Raft storage has snapshots\n *Give the address \(BAO_ADDR\) of/,
    ],
    ['another service', () => minio().address, 15, /Check the address \(BAO_ADDR\): a proxy or another service/],
    [
      'a server that speaks https, asked over http',
      () => openbao().nodes[0]?.address.replace('https:', 'http:') ?? '',
      15,
      /Begin the address with https:/,
    ],
    [
      'a server that speaks http, asked over https',
      () => inMemory().address.replace('http:', 'https:'),
      10,
      /Check whether the address should begin with http:/,
    ],
  ])('%s', async (_what, addressOf, exitCode, message) => {
    const run = await check(await addressOf());
    expect(run).toMatchObject({ exitCode, stdout: expect.stringMatching(message) });
  });
});

test('an OpenBao without Raft is no target and no source, and that is reported at once', async () => {
  const harness = await ExecutorHarness.on(openbao(), folder());
  expect(await harness.run(['backup'])).toMatchObject({ exitCode: 0 });
  for (const command of ['backup', 'restore']) {
    const begun = performance.now();
    const run = await harness.run([command], { addresses: [inMemory().address] });
    expect(performance.now() - begun).toBeLessThan(8_000);
    expect(run).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('only Raft storage has snapshots'),
    });
  }
});
