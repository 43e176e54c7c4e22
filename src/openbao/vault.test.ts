import { describe, expect, test } from '@jest/globals';
import { findLeader } from './leader.ts';
import { login } from './login.ts';
import { OpenBaoNode } from './node.ts';
import { readState } from './state.ts';
import { type CannedResponse, ReplayServer } from './testing/replay-server.ts';

// These responses are written after Vault's public API documentation and its client library. They were not recorded
// from a server.

const clusterId = '00af5aa8-c87d-b5fc-e82e-97cd8dfaf731';
const leaderAddress = 'https://vault-0.vault-internal:8200';

/** How `sys/health` of Vault Community differs from version to version. */
const HEALTH: readonly [version: string, more: object][] = [
  ['1.14.8', {}],
  ['1.16.0', { enterprise: false }],
  ['1.19.0', { enterprise: false, echo_duration_ms: 0, clock_skew_ms: 0, replication_primary_canary_age_ms: 0 }],
];

/** A Vault with Raft storage and a Shamir seal. */
function responsesOf(version: string, more: object, standby: boolean): Record<string, CannedResponse> {
  return {
    'GET sys/health': {
      body: {
        initialized: true,
        sealed: false,
        standby,
        performance_standby: false,
        replication_performance_mode: 'disabled',
        replication_dr_mode: 'disabled',
        server_time_utc: 1_516_639_589,
        version,
        cluster_name: 'vault-cluster',
        cluster_id: clusterId,
        ...more,
      },
    },
    'GET sys/leader': {
      body: {
        ha_enabled: true,
        is_self: !standby,
        active_time: '2024-01-09T00:11:46.439409062Z',
        leader_address: leaderAddress,
        leader_cluster_address: 'https://vault-0.vault-internal:8201',
        performance_standby: false,
        performance_standby_last_remote_wal: 0,
        raft_committed_index: 40,
        raft_applied_index: 40,
      },
    },
    'GET sys/seal-status': {
      body: {
        type: 'shamir',
        initialized: true,
        sealed: false,
        t: 3,
        n: 5,
        progress: 0,
        nonce: '',
        version,

        build_date: '2023-11-06T00:00:00Z',
        migration: false,
        recovery_seal: false,
        storage_type: 'raft',
      },
    },
    'POST auth/kubernetes/login': { body: { auth: { client_token: 'hvs.token', renewable: true } } },
  };
}

function serve(version: string, more: object, standby = false): Promise<ReplayServer> {
  const responses = responsesOf(version, more, standby);
  return ReplayServer.start((method, path) => responses[`${method} ${path}`] ?? { status: 404 });
}

const signal = AbortSignal.timeout(60_000);

describe.each(HEALTH)('Vault %s', (version, more) => {
  test('is known as Vault, and its leader is found among its standbys', async () => {
    await using standby = await serve(version, more, true);
    await using active = await serve(version, more);
    const addresses = [standby.address, active.address];
    const leader = await findLeader({ addresses, timeout: 5_000 }, { signal });
    try {
      expect(leader.address).toBe(active.address);
      expect(await readState(leader, signal)).toMatchObject({ role: 'active', clusterId, appliedIndex: 40 });
      expect(await leader.health(signal)).toMatchObject({ product: 'vault', version, clusterId });
      expect(await leader.sealStatus(signal)).toMatchObject({ type: 'shamir', storage: 'raft' });
    } finally {
      leader.close();
    }
  });

  test('lets in by the Kubernetes auth method', async () => {
    await using server = await serve(version, more);
    const node = new OpenBaoNode({ timeout: 5_000 }, server.address);
    const session = await login(node, { kind: 'jwt', mount: 'kubernetes', role: 'backup', jwt: 'a.b.c' }, signal);
    node.close();
    expect(session.token).toBe('hvs.token');
  });
});

test('a server of OpenBao is not taken for a Vault', async () => {
  await using server = await serve('2.0.0', {});
  const node = new OpenBaoNode({ timeout: 5_000 }, server.address);
  expect(await node.health(signal)).toMatchObject({ product: 'openbao' });
  node.close();
});
