/** The PersistentVolumes that members of a cluster have or had, and which of them may have data that is not served. */
import { parseObjectKey } from '../archive/keys.ts';
import { ageOf } from '../base/age.ts';
import { itemList } from '../base/layout.ts';
import type { PersistentVolume } from '../kube/kinds.ts';
import type { Stored } from '../kube/object.ts';
import { memberNames, memberSets, volumeOf } from './names.ts';

/** Annotation of a PersistentVolume: a person has decided to go on without its data. */
export const SET_ASIDE = 'openbao.org/set-aside';

/** The patch with which a PersistentVolume outlives its claim. */
export const RETAIN_DISK = { spec: { persistentVolumeReclaimPolicy: 'Retain' } };
/** The patch {@link RETAIN_DISK}, plus the annotation {@link SET_ASIDE}. */
export const SET_DISK_ASIDE = { metadata: { annotations: { [SET_ASIDE]: 'true' } }, ...RETAIN_DISK };

/** The disk of a member. The fields are in the JSON output of the plugin. */
export interface Disk {
  /** Name of the PersistentVolume. */
  readonly volume: string;
  readonly member: string;
  /** Name of the member's StatefulSet. */
  readonly set: string;
  readonly created: string;
  /** `released`: its claim is gone. `freed`: the next claim of the member gets it. */
  readonly state: 'bound' | 'released' | 'freed';
  /** When it got that state. Kubernetes records this from version 1.29 on. */
  readonly since?: string | undefined;
  readonly isSetAside?: true | undefined;
  /** What a claim has to ask for to get it. */
  readonly claimSpec: object;
}

/** The disks of both sets of a cluster, the newest first. */
export interface Disks {
  readonly used: readonly Disk[];
  readonly unused: readonly Disk[];
  /** When the OpenBaoCluster was created. Older disks have come from an earlier one. */
  readonly clusterCreated: string;
}

interface OfCluster {
  readonly metadata: { readonly name: string; readonly namespace: string; readonly creationTimestamp: string };
}

/**
 * Finds the disks of a cluster among all PersistentVolumes.
 * @param pods names of the members that have a pod. A set without any does not use its disks, if the other set has one
 */
export function disksOfCluster(
  { metadata: { name, namespace, creationTimestamp } }: OfCluster,
  volumes: readonly Stored<PersistentVolume>[],
  pods: readonly string[] = [],
): Disks {
  const sets = memberSets(name);
  const running = sets.filter((set) => memberNames(set).some((member) => pods.includes(member)));
  const all = sets
    .flatMap((set) => memberNames(set).map((member) => ({ set, member })))
    .flatMap((owner) =>
      volumes
        .filter(({ spec }) => spec?.claimRef?.namespace === namespace && spec.claimRef.name === volumeOf(owner.member))
        .filter((volume) => !isBeingDeleted(volume))
        .map((volume) => diskIn(volume, owner)),
    )
    .sort((a, b) => b.created.localeCompare(a.created));
  const isUsed = ({ state, set }: Disk): boolean =>
    state === 'bound' && (running.length === 0 || running.includes(set));
  return { used: all.filter(isUsed), unused: all.filter((disk) => !isUsed(disk)), clusterCreated: creationTimestamp };
}

function stateOf({ spec, status }: PersistentVolume): Disk['state'] {
  if (spec?.claimRef?.uid === undefined) return 'freed';
  return status?.phase === 'Released' || status?.phase === 'Failed' ? 'released' : 'bound';
}

function isBeingDeleted(volume: PersistentVolume): boolean {
  return stateOf(volume) === 'released' && volume.spec?.persistentVolumeReclaimPolicy !== 'Retain';
}

function diskIn(volume: Stored<PersistentVolume>, owner: Pick<Disk, 'set' | 'member'>): Disk {
  const { metadata, spec = {}, status } = volume;
  // A claim without storageClassName would get the default class.
  const { storageClassName = '', volumeAttributesClassName, accessModes, capacity } = spec;
  return {
    volume: metadata.name,
    ...owner,
    created: metadata.creationTimestamp,
    state: stateOf(volume),
    since: status?.lastPhaseTransitionTime,
    isSetAside: metadata.annotations?.[SET_ASIDE] === 'true' || undefined,
    claimSpec: { storageClassName, volumeAttributesClassName, accessModes, resources: { requests: capacity } },
  };
}

/** The lines of a list of disks with their ages; empty without any. */
export function describeUnusedDisks(disks: readonly Disk[], indent: number, now: Date): string[] {
  const items = disks.map((disk) => describeDisk(disk, now));
  return items.length === 0 ? [] : itemList('Unused disks of this cluster:', items, indent);
}

/** Such as `pvc-1 of bao-0: created 3 d ago, released 5 min ago`. */
function describeDisk({ volume, member, created, state, since, isSetAside }: Disk, now: Date): string {
  const when = since === undefined ? '' : ` ${ageOf(since, now)} ago`;
  const what = state === 'bound' ? 'its claim has no member' : state + when;
  const decided = isSetAside ? ', set aside by an earlier choice' : '';
  return `${volume} of ${member}: created ${ageOf(created, now)} ago, ${what}${decided}`;
}

/** The data that unused disks are compared with. */
export interface Alternative {
  /** Key of the backup, if there is one. */
  readonly backup?: string | undefined;
  /** `lacking`: the used disks are known to be empty, or behind that backup. `surviving`: too few of them are left. */
  readonly usedData?: 'lacking' | 'surviving' | undefined;
}

/**
 * The unused disks that may have later writes than the alternative. Only a server can read a disk, so this leaves out
 * just those that times rule out.
 */
export function laterDisks(disks: Disks, alternative: Alternative): Disk[] {
  const { unused, clusterCreated } = disks;
  const backupTime = Number(parseObjectKey(alternative.backup ?? '')?.time);
  const kept = keptDisks(disks, alternative);
  // Survivors that have served in this cluster have later writes than any disk of an earlier one.
  if (alternative.usedData === 'surviving' && (kept.length === 0 || backupTime > Date.parse(clusterCreated))) return [];
  // A cluster leaves disks of its own behind, as in an upgrade. They count only if it has lost the data that it had.
  const countsOwn = alternative.usedData === 'lacking' && !(backupTime < Date.parse(clusterCreated));
  const leftBeforeBackup = ({ state, since = '' }: Disk): boolean =>
    state === 'released' && Date.parse(since) < backupTime;
  const hasSuccessor = ({ created, member, set }: Disk): boolean =>
    kept.some((other) => other.created > created && (other.member === member || other.set !== set));
  return unused.filter(
    (disk) => (countsOwn || disk.created < clusterCreated) && !leftBeforeBackup(disk) && !hasSuccessor(disk),
  );
}

/**
 * Whether an unused disk cannot be the one that its member has lost: a person has gone on without it, or the cluster
 * was created after its release, and started from other data.
 */
export function isOfEarlierData(disk: Disk, disks: Disks): boolean {
  const { isSetAside, state, since } = disk;
  const wasLeft = state === 'released' && since !== undefined && since < disks.clusterCreated;
  return isSetAside === true || (wasLeft && keptDisks(disks).length === 0);
}

/** The used disks that have come with data from an earlier cluster. */
export function keptDisks({ used, clusterCreated }: Disks, { usedData }: Alternative = {}): Disk[] {
  return usedData === 'lacking' ? [] : used.filter(({ created }) => created < clusterCreated);
}

/**
 * The disks that the cluster could start from instead of the alternative: for each set the newest disk of each member.
 * The set with the newest disk comes first. One without its first member is left out, since it cannot start.
 */
export function startableDisks(disks: Disks, alternative: Alternative): Disk[][] {
  const later = laterDisks(disks, alternative).filter(({ isSetAside }) => !isSetAside);
  const candidates = [...later, ...keptDisks(disks, alternative)];
  return [...new Set(later.map(({ set }) => set))]
    .map((set) => memberNames(set).flatMap((name) => candidates.find(({ member }) => member === name) ?? []))
    .filter(([first]) => first?.member === `${first?.set ?? ''}-0`);
}
