import { isInitProgressing } from '../api/cluster/init-from.ts';
import type { Condition } from '../api/condition.ts';
import { initRestoreName } from '../model/restores.ts';
import { type Action, action } from './actions.ts';
import type { Advice } from './advice.ts';
import { fixSecrets } from './by-reason.ts';
import { adviceOnInitWait, startWithoutBackup } from './choices.ts';
import { awaitsSealKey, loadKeyFile } from './on-seal-keys.ts';
import { conditionOf, millisecondsSince, type ObservedCluster, type Subject } from './subject.ts';

/** Milliseconds for which a start from a backup that may not be the latest is noted, also without its source. */
const UNCHECKED_NOTE_MS = 30 * 24 * 3_600_000;

/** The condition `Initialized`, while a cluster waits for its first data. */
export function pendingInit(observed: Pick<ObservedCluster, 'cluster'>): Condition<'Initialized'> | undefined {
  return conditionOf(observed, 'Initialized', 'False');
}

/** What a cluster that comes back from a backup waits for. */
export function adviceOnInit(init: Condition<'Initialized'>, subject: Subject): Advice[] {
  const { cluster, names, spec, status } = subject;
  const wait = { ...status.initFrom, cause: status.initFrom?.cause ?? init.message };
  const [first = [], ...others] = adviceOnInitWait(init.reason, wait, { ...cluster.metadata, image: spec.image }).map(
    (advice) =>
      advice.offer === undefined && advice.actions.length === 0
        ? { ...advice, actions: [actionFor(init, subject)].flat() }
        : { ...advice, says: `${advice.says}:` },
  );
  const says = `The Secret ${names.unsealKey} is missing too. Load the saved seal key:`;
  return [first, wait.lacksSealKey === true ? { says, actions: [loadKeyFile(subject)] } : [], others].flat();
}

function actionFor(init: Condition<'Initialized'>, subject: Subject): Action | Action[] {
  const { cluster } = subject.names;
  if (isInitProgressing(init)) return action('waitUntilReady', { cluster });
  if (awaitsSealKey(init)) return loadKeyFile(subject);
  if (init.reason === 'SourceUnusable') return fixSecrets(subject);
  if (init.reason === 'AuditDeviceMisfit') return action('edit', { kind: 'openbaocluster', name: cluster });
  if (init.reason === 'RestoreFailed')
    return action('describe', { kind: 'openbaorestore', name: initRestoreName(cluster) });
  // The other causes are in the store or in the spec, and the message has their fix.
  return action('describe', { kind: 'openbaocluster', name: cluster });
}

/** Where a cluster found no backup, if it has started empty for that reason. */
export function emptyLocation(cluster: ObservedCluster['cluster'] | undefined): string | undefined {
  const isEmpty = cluster && conditionOf({ cluster }, 'Initialized')?.reason === 'StartedEmpty';
  return isEmpty ? cluster.status?.initFrom?.location : undefined;
}

/** What to do if {@link emptyLocation} was the wrong one. */
export const IF_DATA_EXPECTED =
  'If you expected data, check the bucket, pathPrefix, and the names of namespace and cluster, and correct them. ' +
  'Then see "The cluster came back empty" in the manual.';

/**
 * Advice on an empty start: a renamed namespace looks like a first installation. Removing `spec.initFrom.ifNone`
 * acknowledges it.
 */
export function adviceOnEmptyStart({ cluster, spec }: Subject): Advice[] {
  const location = emptyLocation(cluster);
  if (location === undefined || spec.initFrom?.ifNone !== 'Initialize') return [];
  const says =
    `The cluster started EMPTY: there was no backup in ${location}. ` +
    `${IF_DATA_EXPECTED} Otherwise remove spec.initFrom.ifNone.`;
  return [{ says, actions: [] }];
}

/** Advice on data that may not be the latest. Removing `spec.initFrom.source` turns it into {@link hintOnUnchecked}. */
export function adviceOnUnchecked(subject: Subject): Advice[] {
  return hasSource(subject) ? describeUnchecked(subject, ' Then remove spec.initFrom.source.') : [];
}

/** A hint on data that may not be the latest, for a month after the start. */
export function hintOnUnchecked(subject: Subject): Advice[] {
  const age = millisecondsSince(conditionOf(subject, 'Initialized')?.lastTransitionTime, subject);
  return !hasSource(subject) && age < UNCHECKED_NOTE_MS ? describeUnchecked(subject) : [];
}

function hasSource({ spec }: Subject): boolean {
  return Object.keys(spec.initFrom?.source ?? {}).length > 0;
}

function describeUnchecked(subject: Subject, then = ''): Advice[] {
  const { backup = 'a backup', unchecked } = subject.status.initFrom ?? {};
  if (unchecked === undefined || conditionOf(subject, 'Initialized')?.reason !== 'Restored') return [];
  const says =
    `The data may not be the latest: the cluster started with ${backup}, ` +
    `and ${unchecked} could not be checked for later backups. ` +
    `Unless that store is lost, look for one from before this start, and restore it.${then}`;
  return [{ says, actions: [action('listBackups', { cluster: subject.names.cluster })] }];
}

/**
 * A hint that a cluster with kept disks needs no backup. No member starts until a backup is found, so the operator has
 * not seen whether the disks have data.
 */
export function hintOnKeptDisks(subject: Subject): Advice[] {
  const reason = pendingInit(subject)?.reason;
  if ((reason !== 'SourceUnusable' && reason !== 'NoBackup') || subject.status.initFrom?.mayStartEmpty) return [];
  const says =
    'Only if you have kept the disks of the lost cluster, it needs no backup. ' +
    'Without them, do not run this: it starts the cluster empty.';
  return [{ says, actions: [startWithoutBackup(subject.cluster.metadata)], comesLast: true }];
}

/** A hint for a cluster with backups that might come back empty. */
export function hintOnInitFrom(subject: Subject): Advice[] {
  const { spec, status } = subject;
  const { cluster } = subject.names;
  if (spec.external !== undefined || spec.backup === undefined || status.backup?.lastSuccess === undefined) return [];
  if (spec.initFrom?.ifNone !== 'Initialize' || adviceOnEmptyStart(subject).length > 0) return [];
  const says =
    'After a loss, a mistyped pathPrefix or name would start this cluster empty. ' +
    'Remove ifNone from initFrom in its manifest:';
  return [{ says, actions: [action('patchSpec', { cluster, spec: { initFrom: { ifNone: null } } })] }];
}
