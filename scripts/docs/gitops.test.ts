import { expect, test } from '@jest/globals';
import type { ConditionState } from '../../src/api/condition.ts';
import type { OpenBaoRestore } from '../../src/api/restore.ts';
import type { OpenBaoTenant } from '../../src/api/tenant.ts';
import { statusAfter } from '../../src/controller/restore/reconcile.ts';
import type { Stored } from '../../src/kube/object.ts';
import { tenantStatus } from '../../src/provisioner/tenant.ts';
import { argo, HEALTH_CHECKS } from './argo.ts';

const NOW = new Date('2026-12-18T10:00:00Z');

interface Watched {
  readonly metadata: { readonly generation: number };
  readonly spec?: object | undefined;
  readonly status?: {
    readonly observedGeneration?: number;
    readonly conditions?: readonly Partial<ConditionState>[];
  };
}

/**
 * What Flux and `kubectl wait`-like tools make of it: `GetStatus` of sigs.k8s.io/cli-utils, pkg/kstatus/status, as far
 * as it is about any kind.
 */
function kstatus({ metadata, status = {} }: Watched): string {
  const { observedGeneration = metadata.generation, conditions = [] } = status;
  if (observedGeneration !== metadata.generation) return 'InProgress';
  const decisive = conditions.find(
    ({ type = '', status: is }) => ['Reconciling', 'Stalled'].includes(type) && is === 'True',
  );
  if (decisive !== undefined) return decisive.type === 'Stalled' ? 'Failed' : 'InProgress';
  return conditions.some(({ type, status: is }) => type === 'Ready' && is !== 'True') ? 'InProgress' : 'Current';
}

const metadata = { namespace: 'team', name: 'x', uid: '1', generation: 2, resourceVersion: '1' };
const stored = <T>(kind: string, spec: object, status: object = { observedGeneration: -1 }): Stored<T & object> =>
  ({ kind, metadata: { ...metadata, creationTimestamp: NOW.toISOString() }, spec, status }) as never;

/** A cluster with these conditions. */
function cluster(conditions: Readonly<Record<string, boolean>>, spec: object = {}): Watched {
  const all = Object.entries(conditions).map(([type, is]) => ({
    type,
    status: is ? ('True' as const) : ('False' as const),
    message: type,
  }));
  return { metadata, spec, status: { observedGeneration: 2, conditions: all } };
}

/** A restore in this phase, with the status that the operator gives it. */
function restore(phase: 'Pending' | 'Restoring' | 'Completed' | 'Failed'): Watched {
  const object = stored<OpenBaoRestore>('OpenBaoRestore', { cluster: 'bao' }) as Stored<OpenBaoRestore>;
  return { ...object, status: statusAfter(object, { phase, message: phase }, NOW) } as Watched;
}

/** A tenant in the namespace `team` that asks for another one, or not. */
function tenant(spec: object): Watched {
  const object = stored<OpenBaoTenant>('OpenBaoTenant', spec) as Stored<OpenBaoTenant>;
  return {
    ...object,
    status: tenantStatus(object, { operatorNamespace: 'home', audience: '', now: NOW }),
  } as Watched;
}

test.each<[string, Watched, string, string]>([
  ['a new object', { metadata, status: { observedGeneration: -1 } }, 'Progressing', 'InProgress'],
  ['a change that was not seen yet', { metadata, status: { observedGeneration: 1 } }, 'Progressing', 'InProgress'],
  ['a cluster that starts', cluster({ Ready: false, Reconciling: true, Stalled: false }), 'Progressing', 'InProgress'],
  ['a cluster without a leader', cluster({ Ready: false, Reconciling: false }), 'Progressing', 'InProgress'],
  ['a cluster in an upgrade', cluster({ Ready: true, Reconciling: true, Stalled: false }), 'Progressing', 'InProgress'],
  ['a cluster that serves', cluster({ Ready: true, Reconciling: false, Stalled: false }), 'Healthy', 'Current'],
  ['a cluster that waits for a change', cluster({ Ready: true, Stalled: true }), 'Degraded', 'Failed'],
  ['a paused cluster', cluster({ Ready: true, Reconciling: false }, { paused: true }), 'Suspended', 'Current'],
  ['a restore that waits', restore('Pending'), 'Progressing', 'InProgress'],
  ['a restore that replaces data', restore('Restoring'), 'Progressing', 'InProgress'],
  ['a restore that has ended', restore('Completed'), 'Healthy', 'Current'],
  ['a restore that failed', restore('Failed'), 'Degraded', 'Failed'],
  ['a tenant that is served', tenant({}), 'Healthy', 'Current'],
  ['a tenant that asks for too much', tenant({ targetNamespace: 'other' }), 'Degraded', 'Failed'],
])('Argo CD and Flux show the right health for %s', async (_what, object, health, forFlux) => {
  for (const check of HEALTH_CHECKS) expect([check, (await argo(object, check)).status]).toEqual([check, health]);
  expect(kstatus(object)).toBe(forFlux);
});

test.each(HEALTH_CHECKS)('Argo CD shows why with %s', async (check) => {
  const messageOf = async (object: Watched): Promise<string> => (await argo(object, check)).message;
  expect(await messageOf(cluster({ Ready: true, Reconciling: true }))).toBe('Reconciling');
  expect(await messageOf(cluster({ Ready: false, Stalled: true }))).toBe('Stalled');
  expect(await messageOf(restore('Completed'))).toBe('Completed');
});

/** The same cluster with a state of its backups. */
function withBackups({ status, ...rest }: Watched, state: string): Watched {
  return { ...rest, status: { ...status, backup: { summary: { state, message: state } } } } as Watched;
}

const SERVING = cluster({ Ready: true, Reconciling: false, Stalled: false });
const UNREADY = cluster({ Ready: false, Reconciling: false, Stalled: false });

test.each<[string, Watched, string, string]>([
  ['a failed backup', withBackups(SERVING, 'LastRunFailed'), 'Degraded', 'Healthy'],
  ['a first backup that is under way', withBackups(SERVING, 'Pending'), 'Progressing', 'Healthy'],
  ['a cluster that is not ready', withBackups(UNREADY, 'Healthy'), 'Progressing', 'Progressing'],
  ['one that has no backup either', withBackups(UNREADY, 'LastRunFailed'), 'Degraded', 'Progressing'],
  ['one that is stalled too', withBackups(cluster({ Ready: true, Stalled: true }), 'TooOld'), 'Degraded', 'Degraded'],
])('the two health checks differ only in backups: %s', async (_what, object, ...expected) => {
  const found = await Promise.all(HEALTH_CHECKS.map(async (check) => (await argo(object, check)).status));
  expect(found).toEqual(expected);
});

test('without backups in the health, the message still names their problem', async () => {
  const { message } = await argo(withBackups(SERVING, 'CopyFailing'), 'health-without-backups.lua');
  expect(message).toBe('Ready; backups: CopyFailing');
});
