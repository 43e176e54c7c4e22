import { isExternal, type OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { OpenBaoRestore } from '../../api/restore.ts';
import { Failure } from '../../base/failure.ts';
import { PersistentVolume, PersistentVolumeClaim, Pod, Secret, StatefulSet } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { auditVolumeOf } from '../../model/audit-volume.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { type Disk, type Disks, disksOfCluster, isOfEarlierData } from '../../model/disks.ts';
import { type Member, observeMembers, serverContainerStatus } from '../../model/members.ts';
import { memberNames, memberSets, namesOf, volumeOf } from '../../model/names.ts';
import { rescueRecordOf } from '../../model/old-volumes.ts';
import { clusterNameIn, hasEnded, OpenBaoRestores } from '../../model/restores.ts';
import { turnOf } from '../../model/server-pod.ts';
import type { ReadOnlyClient } from '../connection/access.ts';
import { listIfAllowed } from '../state/if-allowed.ts';
import { type MemberProbe, type ServerReader, unreachable } from './servers.ts';

/** A member that should exist, or has left a pod or a volume. */
export interface SurveyedMember {
  readonly name: string;
  /** False for the incoming or outgoing members of a blue/green upgrade. */
  readonly isInActiveSet: boolean;
  readonly pod: Member | undefined;
  readonly node: string | undefined;
  /** Whether OpenBao has started and failed since the pod was last ready. */
  readonly crashes: boolean;
  /** Whether its node reports that OpenBao runs and is not ready. A dead node keeps reporting the last state. */
  readonly runsUnready: boolean;
  readonly claim: Stored<PersistentVolumeClaim> | undefined;
  readonly auditClaim: Stored<PersistentVolumeClaim> | undefined;
  /** Names of retained PersistentVolumes of earlier claims of this member, which may have its latest data. */
  readonly earlierVolumes: readonly string[];
  readonly probe: MemberProbe;
}

/** All that a rescue depends on, at one moment. */
export interface Survey {
  readonly cluster: Stored<OpenBaoCluster>;
  readonly members: readonly SurveyedMember[];
  /** The Secret of a static seal, if it exists. */
  readonly sealKey: Stored<Secret> | undefined;
  /** The cluster's restores that have not ended. */
  readonly restores: readonly Stored<OpenBaoRestore>[];
  /** The cluster's disks. Those that an earlier rescue has left behind count as set aside: they must not come back. */
  readonly disks: Disks;
  readonly mayListVolumes: boolean;
  readonly now: Date;
}

/** What a survey reads from. */
export interface Sources {
  readonly client: ReadOnlyClient;
  readonly servers: ServerReader;
  readonly now: () => Date;
}

/**
 * Reads a cluster again, and asks each member itself: labels and conditions may be stale.
 * @throws {Failure} `config` if the cluster is external, or was deleted
 */
export async function surveyCluster(sources: Sources, { metadata }: Stored<OpenBaoCluster>): Promise<Survey> {
  const { client } = sources;
  const { name, namespace } = metadata;
  const cluster = await client.get(OpenBaoClusters, { name, namespace });
  if (cluster?.metadata.uid !== metadata.uid || cluster.metadata.deletionTimestamp !== undefined)
    throw new Failure('config', `the cluster ${name} was deleted or replaced`, { hint: 'Keep its volumes.' });
  if (isExternal(cluster)) {
    throw new Failure('config', `the servers of ${name} are external`, {
      hint: 'Follow the manual under "Servers without the operator".',
    });
  }
  const unseen: string[] = [];
  const volumes = await listIfAllowed({ client, namespace: undefined }, PersistentVolume, unseen);
  const [found, restores, sealKey] = await Promise.all([
    surveyMembers(sources, cluster, volumes),
    client.list(OpenBaoRestores, { namespace }),
    client.get(Secret, { namespace, name: namesOf(cluster).unsealKey }),
  ]);
  return {
    cluster,
    ...found,
    sealKey,
    restores: restores.filter((restore) => clusterNameIn(restore) === name && !hasEnded(restore)),
    mayListVolumes: unseen.length === 0,
    now: sources.now(),
  };
}

async function surveyMembers(
  { client, servers, now }: Sources,
  cluster: Stored<OpenBaoCluster>,
  volumes: readonly Stored<PersistentVolume>[],
): Promise<Pick<Survey, 'members' | 'disks'>> {
  const { namespace, name: instance } = cluster.metadata;
  const selection = {
    namespace,
    labels: `app.kubernetes.io/name=openbao,app.kubernetes.io/instance=${instance}`,
  };
  const [sets, pods, claims] = await Promise.all([
    client.list(StatefulSet, selection),
    client.list(Pod, selection),
    client.list(PersistentVolumeClaim, selection),
  ]);
  const active = sets.toSorted((a, b) => turnOf(b) - turnOf(a))[0]?.metadata.name;
  const members = memberSets(instance).flatMap((set) => {
    const replicas = sets.find(({ metadata }) => metadata.name === set)?.spec?.replicas ?? 0;
    const observed = observeMembers(namesOf(cluster, set), pods, { updateRevision: undefined, now: now() });
    return memberNames(set)
      .map((name) => ({
        name,
        isInActiveSet: set === active,
        pod: observed.find(({ pod }) => pod === name),
        claim: claims.find(({ metadata }) => metadata.name === volumeOf(name)),
        auditClaim: claims.find(({ metadata }) => metadata.name === auditVolumeOf(name)),
      }))
      .filter(({ pod, claim }, ordinal) => ordinal < replicas || pod !== undefined || claim !== undefined);
  });
  const outdated = rescueRecordOf(claims)?.volumes ?? [];
  const disks = disksOfCluster(
    cluster,
    volumes,
    pods.map(({ metadata }) => metadata.name),
  );
  const unused = disks.unused.map((disk): Disk =>
    outdated.includes(disk.volume) ? { ...disk, isSetAside: true } : disk,
  );
  const leftBehind = unused.filter((disk) => isOfEarlierData(disk, disks)).map(({ volume }) => volume);
  const candidates = volumes.filter(({ metadata }) => ![...outdated, ...leftBehind].includes(metadata.name));
  const surveyed = await Promise.all(
    members.map(async (member) => {
      const pod = pods.find(({ metadata }) => metadata.name === member.name);
      const server = pod && serverContainerStatus(pod);
      return {
        ...member,
        node: pod?.spec?.nodeName,
        crashes: hasFailedSince(server, member.pod?.since),
        runsUnready: runsUnready(server),
        earlierVolumes: retainedVolumesOf(candidates, namespace, member),
        probe: server?.state?.running ? await servers.probe(member.name) : unreachable(whyDown(member.pod)),
      };
    }),
  );
  return { members: surveyed, disks: { ...disks, unused } };
}

function whyDown(pod: Member | undefined): string {
  return pod === undefined ? 'it has no pod' : (pod.problem ?? 'it does not run');
}

function runsUnready(server: ReturnType<typeof serverContainerStatus>): boolean {
  return server?.state?.running !== undefined && !server.ready;
}

function hasFailedSince(server: ReturnType<typeof serverContainerStatus>, since: Date | undefined): boolean {
  const { exitCode = 0, startedAt = '' } = server?.lastState?.terminated ?? {};
  return exitCode !== 0 && since !== undefined && new Date(startedAt) >= since;
}

/** Names of the retained PersistentVolumes that were bound to an earlier claim of a member. */
function retainedVolumesOf(
  volumes: readonly Stored<PersistentVolume>[],
  namespace: string,
  { name, claim }: Pick<SurveyedMember, 'name' | 'claim'>,
): string[] {
  return volumes
    .filter(({ spec }) => spec?.claimRef?.namespace === namespace && spec.claimRef.name === volumeOf(name))
    .filter(({ spec }) => spec?.persistentVolumeReclaimPolicy === 'Retain')
    .filter(({ spec }) => spec?.claimRef?.uid !== claim?.metadata.uid || claim === undefined)
    .map(({ metadata }) => metadata.name);
}
