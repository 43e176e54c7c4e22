import { describe, expect, test } from '@jest/globals';
import { authority } from '../../src/base/testing/certificates.ts';
import { sleep } from '../../src/base/time.ts';
import type { Peer } from '../../src/controller/model/openbao.ts';
import { performRaftStep, type RaftStep, stepToLead, stepToLeave } from '../../src/controller/openbao/raft.ts';
import { findLeader } from '../../src/openbao/leader.ts';
import { OpenBaoNode } from '../../src/openbao/node.ts';
import { DEFAULT_SNAPSHOT_LIMITS, readSnapshot } from '../../src/openbao/snapshot.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';
import { accessTo, lead, testTimeout } from './access.ts';

/** Takes steps until there is none, as the operator does: one at a time, each with a new look at who leads. */
async function walk(server: OpenBaoServer, next: (peers: readonly Peer[]) => RaftStep | undefined): Promise<void> {
  const signal = testTimeout();
  for (;;) {
    using active = await lead(server);
    const { leader, token } = active;
    const step = await performRaftStep(
      (method, path, body) => leader.request(method, path, { token, body, signal }),
      next,
      async () => {
        await leader.request('PUT', 'sys/step-down', { token, signal });
      },
    );
    if (step === undefined) return;
    await sleep(200, signal);
  }
}

describe('the active server among three', () => {
  // From 2.5 on a standby serves reads itself, and points to its leader only where that is off.
  const config = { disable_standby_reads: true };
  const cluster = shared(() => OpenBaoServer.start({ nodes: 3, tls: true, config }));
  const standby = async (): Promise<string> => {
    const leader = await cluster().leader();
    return cluster().addresses.find((address) => address !== leader.address) ?? '';
  };

  test('is found whatever the order of the addresses is', async () => {
    const { address } = await cluster().leader();
    for (const addresses of [cluster().addresses, cluster().addresses.toReversed()]) {
      const found = await findLeader(accessTo(cluster(), addresses), { signal: testTimeout() });
      expect(found.address).toBe(address);
      found.close();
    }
  });

  test('is named when only a standby is given', async () => {
    const address = await standby();
    const search = findLeader(accessTo(cluster(), [address]), { timeout: 0, signal: testTimeout() });
    await expect(search).rejects.toMatchObject({
      code: 'no-leader',
      message: expect.stringMatching(/: is a standby of https:\/\/node-\d:8200$/),
      hint: expect.stringMatching(/Add the address of the leader.*https:\/\/node-\d:8200/),
    });
  });

  test('gets no request that another one redirects to it', async () => {
    const node = new OpenBaoNode(accessTo(cluster()), await standby());
    const request = node.request('GET', 'sys/storage/raft/snapshot', { token: await cluster().adminToken() });
    await expect(request).rejects.toMatchObject({
      code: 'no-leader',
      message: expect.stringMatching(/redirects to https:\/\/node-\d:8200\/v1\/sys\/storage\/raft\/snapshot$/),
    });
    node.close();
  });

  test('is the only one that a snapshot is read from', async () => {
    const node = new OpenBaoNode(accessTo(cluster()), await standby());
    const reading = readSnapshot(node, await cluster().adminToken(), DEFAULT_SNAPSHOT_LIMITS, testTimeout());
    await expect(reading).rejects.toMatchObject({ code: 'no-leader' });
    node.close();
  });

  test('is reached at one of several IP addresses, and its name is still verified', async () => {
    const port = new URL((await cluster().leader()).address).port;
    const named = new OpenBaoNode(accessTo(cluster()), `https://localhost:${port}`, { ip: '127.0.0.1' });
    expect(await named.leadership()).toMatchObject({ isSelf: true });
    named.close();
    const misnamed = new OpenBaoNode(accessTo(cluster()), `https://example.org:${port}`, { ip: '127.0.0.1' });
    await expect(misnamed.leadership()).rejects.toMatchObject({
      code: 'server-unreachable',
      message: expect.stringMatching(/example\.org/),
    });
    misnamed.close();
  });

  test('is not talked to when its certificate is of another authority', async () => {
    const { addresses, timeout } = accessTo(cluster());
    await expect(findLeader({ addresses, timeout }, { signal: testTimeout() })).rejects.toMatchObject({
      code: 'server-unreachable',
      message: expect.stringMatching(/TLS certificate signed by an unknown authority/),
      hint: 'Provide the CA certificate that signed it.',
    });
    expect((await authority()).pem).toBe(cluster().ca);
  });

  // Last, because it leaves one member.
  test('can be a former non-voter, after which the others leave', async () => {
    const server = cluster();
    await server.setSecret('kept', 'through all of this');
    await server.write('sys/storage/raft/demote', { server_id: 'node-2' });
    await until('node-2 has no vote', async () => !(await server.voters()).includes('node-2'));
    const to = ['node-2'];
    const from = ['node-0', 'node-1'];
    await walk(server, (peers) => stepToLead(to, peers));
    expect((await server.leader()).name).toBe('node-2');
    await walk(server, (peers) => stepToLeave(from, to, peers));
    expect(await server.voters()).toEqual(to);
    expect(await server.secret('kept')).toBe('through all of this');
  });
});

test('distinguishes a sealed server from an unreachable one', async () => {
  await using server = await OpenBaoServer.start();
  await server.seal();
  const [address = ''] = server.addresses;
  await expect(findLeader(accessTo(server), { signal: testTimeout() })).rejects.toMatchObject({
    code: 'server-sealed',
    message: `${address}: is sealed`,
  });
  const closed = accessTo(server, ['http://127.0.0.1:1']);
  await expect(findLeader(closed, { signal: testTimeout() })).rejects.toMatchObject({
    code: 'server-unreachable',
    message: 'http://127.0.0.1:1: connection refused',
  });
});
