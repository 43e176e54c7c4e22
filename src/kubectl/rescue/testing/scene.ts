import { createHash } from 'node:crypto';
import { ApiFixture } from '../../../../simulation/kubernetes/api-fixture.ts';
import { Refusal } from '../../../../simulation/kubernetes/objects.ts';
import type { OpenBaoCluster } from '../../../api/cluster/resource.ts';
import type { Words } from '../../../base/words.ts';
import { PersistentVolume, PersistentVolumeClaim, Pod, Secret, StatefulSet } from '../../../kube/kinds.ts';
import type { Kind, KubeObject, Stored } from '../../../kube/object.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import { labelsOf, memberNames, volumeOf } from '../../../model/names.ts';
import { digestOf } from '../../../seal-keys/keys.ts';
import { SEALED_BY } from '../../../seal-keys/volume-keys.ts';
import type { ListBucket } from '../bucket.ts';
import type { RescueFlags } from '../plan.ts';
import type { RaftFile } from '../raft-file.ts';
import { rescue, type RescueContext, type Rescued } from '../rescue.ts';
import { type MemberProbe, type RaftPeer, unreachable } from '../servers.ts';

const START = Date.parse('2026-12-18T10:00:00Z');
const KEY = 'the seal key';
/** OpenBao's own ID of the members' data. */
export const CLUSTER_ID = '56153d23-0000-4000-8000-000000000000';

/** How a member differs from a ready standby with all data. */
export interface MemberState extends Partial<MemberProbe> {
  /** Seconds since its pod was last ready. */
  readonly unreadyFor?: number;
  /** Fields of its container's status. */
  readonly container?: object;
}

/** The state in the database of a member whose cluster consists of these voters. */
export function raftFile(term: number, index: number, voters: readonly string[], membersIndex = 20): RaftFile {
  return { term, index, voters, members: voters.map((id) => `${id}@${id}:8201`), membersIndex };
}

/** The cluster `bao` at the simulated API server, with a record of all writes. */
export class Scene {
  readonly writes: string[] = [];
  readonly logged: string[] = [];
  /** The peers.json that each member was restarted with. */
  readonly peers = new Map<string, readonly RaftPeer[]>();
  /** Writes that succeed from now on. */
  writesLeft = Infinity;
  /** Requests that Kubernetes refuses, such as `list PersistentVolume`. */
  forbidden: readonly string[] = [];
  /** Runs while the user is asked. */
  onQuestion = (): void => undefined;
  /** Runs after each write and each wait. */
  onStep: (step: string) => void = () => undefined;
  /** What a listing of the bucket reports. */
  listBucket: ListBucket = () => Promise.resolve({ rows: [] });
  /** How a member without pod and claim starts during a wait; undefined if it does not. */
  startsAs: (name: string) => MemberState | undefined = () => ({ role: 'empty', unreadyFor: 0 });
  readonly cluster: Stored<OpenBaoCluster>;
  readonly kube = new ApiFixture();
  readonly #probes = new Map<string, MemberProbe>();
  readonly #voters: readonly string[];
  #time = START;

  /** @param members the states of `bao-0`, `bao-1` and so on */
  constructor(members: readonly MemberState[], cluster: object = {}) {
    this.kube.beforeRequest = ({ verb, kind }) => {
      if (this.forbidden.includes(`${verb} ${kind}`)) throw new Refusal(403, 'Forbidden', 'is forbidden');
      if (verb !== 'get' && verb !== 'list') this.#count();
    };
    this.kube.afterWrite = ({ verb, name }) => this.#record(`${verb} ${name}`);
    this.#voters = memberNames('bao', members.length);
    this.cluster = this.put(OpenBaoClusters, 'bao', { spec: { replicas: members.length }, ...cluster });
    this.put(Secret, 'bao-unseal-key', { data: { key: Buffer.from(KEY).toString('base64') } });
    this.putSet('bao', members);
  }

  /** Stores a StatefulSet and its members. */
  putSet(set: string, members: readonly MemberState[], turn = 1): void {
    const annotations = { 'openbao.org/turn': String(turn) };
    this.put(StatefulSet, set, { spec: { replicas: members.length } }, { annotations });
    for (const [ordinal, state] of members.entries()) this.putMember(`${set}-${ordinal}`, state);
  }

  /** Stores the pod, claim and disk of a member. */
  putMember(name: string, { unreadyFor, container, ...probe }: MemberState, prefix = ''): void {
    const claim = volumeOf(name);
    const volumeName = `${prefix}disk-${name}`;
    const lastTransitionTime = new Date(START - (unreadyFor ?? 3_600) * 1_000).toISOString();
    const ready = unreadyFor === undefined;
    const status = {
      conditions: [{ type: 'Ready', status: ready ? 'True' : 'False', lastTransitionTime }],
      containerStatuses: [{ name: 'openbao', ready, state: { running: {} }, ...container }],
    };
    this.put(Pod, name, { spec: { nodeName: 'node' }, status }, { uid: prefix + name });
    const annotations = { [SEALED_BY]: digestOf(KEY) };
    const { uid } = this.put(
      PersistentVolumeClaim,
      claim,
      { spec: { volumeName } },
      { annotations, uid: prefix + claim },
    ).metadata;
    const claimRef = { namespace: 'team', name: claim, uid };
    this.put(PersistentVolume, volumeName, { spec: { claimRef, persistentVolumeReclaimPolicy: 'Delete' } });
    const { role = 'standby', index = 100 } = probe;
    const data = role === 'standby' && {
      index,
      clusterId: CLUSTER_ID,
      file: raftFile(5, index, this.#voters),
    };
    const keys = { key: createHash('sha256').update(KEY).digest('hex') };
    this.#probes.set(name, {
      ...unreachable('no route'),
      role,
      dataBytes: 1e8,
      freeBytes: 1e9,
      keys,
      ...data,
      ...probe,
    });
  }

  /** Stores an object. */
  put<T extends KubeObject>(kind: Kind<T>, name: string, fields: object, more: object = {}): Stored<T> {
    return this.kube.put(kind, {
      ...fields,
      metadata: { name, uid: name, labels: labelsOf('bao', 'server'), ...more },
    });
  }

  /** An object as it is now. */
  get<T extends KubeObject>(kind: Kind<T>, name: string): Stored<T> | undefined {
    return this.kube.get(kind, name);
  }

  /** Removes an object. */
  delete(kind: Kind<KubeObject>, name: string): void {
    this.kube.delete(kind, name);
  }

  /** Runs a rescue up to the restart. */
  rescue(flags: RescueFlags = {}): Promise<Rescued> {
    return rescue(this.context(), this.cluster, flags);
  }

  /** A context whose clock advances only by waiting. */
  context(): RescueContext {
    return {
      client: this.kube.client,
      namespace: 'team',
      servers: {
        probe: (pod) => Promise.resolve(this.#probes.get(pod) as MemberProbe),
        copy: (pod, folder) => this.#write(`copy ${pod} ${folder}`),
        restartWithPeers: (pod, _index, peers) => this.#write(`restart ${pod}`, () => this.peers.set(pod, peers)),
        disablePeers: (pod) => this.#write(`disable peers.json of ${pod}`),
      },
      listBucket: (signal) => this.listBucket(signal),
      commands: {
        rescueWith: (flag) => `rescue ${flag}`,
        restore: (key) => `restore ${key}`,
        startFrom: (disks) => `start from ${disks.map(({ volume }) => volume).join()}`,
      },
      confirm: () => Promise.resolve().then(this.onQuestion),
      log: (line: Words) => this.logged.push(String(line)),
      now: () => new Date(this.#time),
      sleep: (milliseconds) => Promise.resolve((this.#time += milliseconds)).then(() => this.#afterWait()),
      signal: new AbortController().signal,
    };
  }

  /** Does the work of the StatefulSet. */
  #afterWait(): void {
    for (const name of this.#voters) {
      const isGone = (this.get(Pod, name) ?? this.get(PersistentVolumeClaim, volumeOf(name))) === undefined;
      const state = isGone ? this.startsAs(name) : undefined;
      if (state !== undefined) this.putMember(name, state, 'new-');
    }
    this.onStep('wait');
  }

  /** A write to a member. */
  async #write(write: string, apply?: () => unknown): Promise<void> {
    await Promise.resolve();
    this.#count();
    apply?.();
    this.#record(write);
  }

  #count(): void {
    this.writesLeft -= 1;
    if (this.writesLeft < 0) throw new Refusal(422, '', 'the terminal was closed');
  }

  #record(write: string): void {
    this.writes.push(write);
    this.onStep(write);
  }
}
