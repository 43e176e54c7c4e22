import { isInitProgressing } from '../../api/cluster/init-from.ts';
import type { Condition } from '../../api/condition.ts';
import { withoutCommands } from '../../model/backup-login.ts';
import { initRestoreName } from '../../model/restores.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import { awaitsKey, loadKeyCommand } from './advice-on-data.ts';
import type { Advice, Subject } from './subject.ts';

/** Milliseconds for which a start from a backup that may not be the latest is noted, also without its source. */
const UNCHECKED_NOTE = 30 * 24 * 3_600_000;

type Cluster = ClusterState['cluster'] | undefined;

function initCondition(cluster: Cluster): Condition | undefined {
  return cluster?.status?.conditions?.find(({ type }) => type === 'Initialized');
}

/** The condition `Initialized`, while a cluster waits for the data of `spec.initFrom`. */
export function pendingInit({ cluster }: Pick<ClusterState, 'cluster'>): Condition | undefined {
  const init = initCondition(cluster);
  return init?.status === 'False' ? init : undefined;
}

/** What a cluster that comes back from a backup waits for. */
export function adviceOnInit(init: Condition, subject: Subject): Advice {
  return { says: withoutCommands(init.message), commands: [commandFor(init, subject)] };
}

function commandFor(init: Condition, subject: Subject): string {
  const { kubectl, names, choice } = subject;
  if (isInitProgressing(init))
    return kubectl(`wait --for=condition=Ready openbaocluster/${names.cluster} --timeout=15m`);
  if (awaitsKey(init)) return loadKeyCommand(subject, 'FILE');
  if (init.reason === 'RestoreFailed')
    return kubectl(`describe openbaorestore ${initRestoreName(names.cluster)}`);
  if (init.message.includes(`${choice}=`))
    return kubectl(`annotate openbaocluster ${names.cluster} --overwrite ${choice}=KEY`);
  // The other causes are in the store or in the spec, and the message has their fix.
  return kubectl(`describe openbaocluster ${names.cluster}`);
}

/** Where a cluster found no backup, if it has started empty for that reason. */
export function emptyLocation(cluster: Cluster): string | undefined {
  return initCondition(cluster)?.reason === 'StartedEmpty' ? cluster?.status?.initFrom?.location : undefined;
}

/** What to do if {@link emptyLocation} was the wrong one. */
export const IF_DATA_EXPECTED =
  'If you expected data, check the bucket, pathPrefix, and the names of namespace and cluster, and correct them. Then see "The cluster came back empty" in the manual.';

/** Advice on data that may not be the latest. Removing `spec.initFrom.source` acknowledges it. */
export function adviceOnUnchecked(state: ClusterState, subject: Subject): Advice[] {
  return hasSource(subject) ? describeUnchecked(state, subject, ' Then remove spec.initFrom.source.') : [];
}

/** Advice on an empty start: a renamed namespace looks like a first installation. Removing `spec.initFrom.ifNone` acknowledges it. */
export function adviceOnEmptyStart({ cluster }: ClusterState, { spec }: Subject): Advice[] {
  const location = emptyLocation(cluster);
  if (location === undefined || spec.initFrom?.ifNone !== 'Initialize') return [];
  const says = `The cluster started EMPTY: there was no backup in ${location}. ${IF_DATA_EXPECTED} Otherwise remove spec.initFrom.ifNone.`;
  return [{ says, commands: [] }];
}

/** No member starts until a backup is found, so the operator has not seen whether its disk has data. */
export function hintOnKeptDisks(init: Condition | undefined, { kubectl, names }: Subject): Advice[] {
  if (init === undefined || !['SourceUnusable', 'NoBackup'].includes(init.reason)) return [];
  const says =
    'If you have kept the disks of the lost cluster, it needs no backup. Without them, this starts it empty:';
  return [
    {
      says,
      commands: [
        kubectl(`patch openbaocluster ${names.cluster} --type=merge --patch='{"spec":{"initFrom":null}}'`),
      ],
    },
  ];
}

/** A hint for a cluster with backups that would come back empty. */
export function hintOnInitFrom({ cluster }: ClusterState, { spec, kubectl, names }: Subject): Advice[] {
  if ((spec.initFrom ?? spec.external) !== undefined || spec.backup === undefined) return [];
  if (cluster.status?.backup?.lastSuccess === undefined) return [];
  const says =
    'After a loss, this cluster would come back empty. Add initFrom: {} to the spec of its manifest, and it starts with its latest backup:';
  return [
    {
      says,
      commands: [
        kubectl(`patch openbaocluster ${names.cluster} --type=merge --patch='{"spec":{"initFrom":{}}}'`),
      ],
    },
  ];
}

/** Hints on a cluster that may have started with other data than expected. */
export function hintsOnStart(state: ClusterState, subject: Subject): Advice[] {
  const age = state.now.getTime() - Date.parse(initCondition(state.cluster)?.lastTransitionTime ?? '');
  return !hasSource(subject) && age < UNCHECKED_NOTE ? describeUnchecked(state, subject) : [];
}

function hasSource({ spec }: Subject): boolean {
  return Object.keys(spec.initFrom?.source ?? {}).length > 0;
}

function describeUnchecked({ cluster }: ClusterState, { kubectl, names }: Subject, then = ''): Advice[] {
  const { backup = 'a backup', unchecked } = cluster.status?.initFrom ?? {};
  if (unchecked === undefined || initCondition(cluster)?.reason !== 'Restored') return [];
  const says =
    `The data may not be the latest: the cluster started with ${backup}, and ${unchecked} could not be checked for later backups. ` +
    `Unless that store is lost, look for one from before this start, and restore it.${then}`;
  return [{ says, commands: [kubectl(`openbao list ${names.cluster}`)] }];
}
