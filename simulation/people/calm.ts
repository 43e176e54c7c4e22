import type { Condition } from '../../src/api/condition.ts';
import type { ConditionType } from '../../src/api/reasons.ts';
import { bestOf } from '../model/better-backup.ts';
import type { Status } from '../model/probes.ts';
import type { CalmEnd, Scene } from '../model/scene.ts';
import type { Replica } from '../openbao/disk.ts';
import { rootKeyIn } from '../openbao/seal.ts';
import { KubernetesSite } from '../world/kubernetes-site.ts';
import type { ServerSite } from '../world/server-site.ts';
import { DAY, HOUR, MINUTE } from '../world/world.ts';
import { actionsIn, runPrinted, startsWithoutBackup, wantedBackup } from './advice.ts';
import { claimsOf } from './deletions.ts';
import { CONSENT, restoreByExecutor } from './restores.ts';

/** Begins the next sentence of the story. */
type Tell = (sentence: string) => void;

/**
 * Milliseconds that a person waits after each look at `status`. Vanished backups are reported for a day, whatever is
 * done.
 */
const PAUSES_MS = [MINUTE, MINUTE, 15 * MINUTE, DAY + HOUR, DAY + HOUR];
/** How often a person looks, and acts on what is printed. */
const ROUNDS = PAUSES_MS.length;
/** The conditions that can keep a cluster from being healthy, causes first, with the status that is bad. */
const OBSTACLES: readonly (readonly [ConditionType, Condition['status']])[] = [
  ['Initialized', 'False'],
  ['Stalled', 'True'],
  ['Ready', 'False'],
  ['OperatorAccess', 'False'],
  ['PredecessorBackups', 'True'],
  ['RetentionHeld', 'True'],
  ['BackupReady', 'False'],
  ['BackupHealthy', 'False'],
  ['BackupRestorable', 'False'],
  ['BackupsIntact', 'False'],
];

/** Ends every fault of the store, and takes back what people have switched off or pinned. */
export function endFaults({ world, site }: Scene): void {
  for (const bucket of world.buckets.values())
    Object.assign(bucket, { isDown: false, isFull: false, listingLag: 0, listingEndsAfter: Infinity });
  world.rights.set('backups', world.rights.get('administrator') ?? []);
  site.nextTrouble = undefined;
  if (site.settings.pinned) site.configure({ pinned: undefined });
  if (!(site instanceof KubernetesSite)) return;
  site.kubernetes.watches.lag.clear();
  site.keys.mislaid.clear();
  site.operator?.dieAfter(Infinity);
  if (site.operator === undefined) site.startOperator();
}

/** A person follows `status` until it is healthy. */
export async function calmInKubernetes(scene: Scene<KubernetesSite>, tell: Tell): Promise<CalmEnd> {
  const { world, site, ask } = scene;
  for (let round = 0; ; round += 1) {
    await site.settle();
    ask.forget();
    const status = await ask.status();
    if (status?.state === 'healthy' && !site.isRotating) return { outcome: 'healthy' };
    if (isHopeless(scene)) return { outcome: 'hopeless' };
    if (round === ROUNDS) return { outcome: 'stuck', at: causeOfStall(scene) };
    for (const command of nextCommands(scene, status)) {
      tell(`A person runs: ${command}`);
      await runPrinted(scene, command);
    }
    await world.pass(PAUSES_MS[round] ?? 0);
  }
}

function nextCommands(scene: Scene<KubernetesSite>, status: Status | undefined): readonly string[] {
  return forKeptDisks(scene, status) ?? forLostKey(scene, status) ?? chooseAmong(scene, status);
}

function isHopeless(scene: Scene<KubernetesSite>): boolean {
  const { site, model } = scene;
  const isRescueDue = site.condition('Stalled')?.reason === 'QuorumLost' && isQuorumLost(scene);
  const isGone =
    model.isDataGone &&
    site.leader() === undefined &&
    !site.attachableDisks().some((disk) => model.isOn(disk)) &&
    wantedBackup(scene) === undefined;
  if (isRescueDue) scene.reached('the quorum needs a rescue');
  if (isGone) scene.reached('all data is gone for good');
  return isRescueDue || isGone;
}

/**
 * Whether disks have the data of a Raft log, but too few of its voters have one. Retired disks know only the members
 * that took over.
 */
function isQuorumLost(scene: Scene<KubernetesSite>): boolean {
  const { site } = scene;
  const replicas = site.attachableDisks().flatMap(({ replica }) => replica ?? []);
  const lacksMajority = ({ log, peers }: Replica): boolean => {
    const voters = peers.filter(({ isVoter }) => isVoter);
    const present = voters.filter(({ id }) => claimsOf(scene).includes(`data-${id}`));
    return Math.min(present.length, replicas.filter((one) => one.log === log).length) * 2 <= voters.length;
  };
  return site.leader() === undefined && replicas.some(lacksMajority);
}

/** Names what keeps a cluster from being healthy. Kept disks get one name, since they show under many reasons. */
function causeOfStall({ site, model }: Scene<KubernetesSite>): string {
  return model.hasKeptDisks && site.leader() === undefined ? 'kept-disks' : obstacleIn(site);
}

function obstacleIn(site: KubernetesSite): string {
  const bad = OBSTACLES.map(([type, status]) => [site.condition(type), status] as const);
  return (
    bad.find(([condition, status]) => condition?.status === status)?.[0]?.reason ??
    (site.isRotating ? 'rotation' : 'no-condition')
  );
}

/** The commands of the note about kept disks, which a person follows if those disks have the live data. */
function forKeptDisks(
  { site, model }: Scene<KubernetesSite>,
  status: Status | undefined,
): readonly string[] | undefined {
  if (!model.hasKeptDisks || !site.attachableDisks().some((disk) => model.isOn(disk))) return undefined;
  const advice = [...(status?.attention ?? []), ...(status?.hints ?? [])];
  return advice.find(({ commands }) => startsWithoutBackup(commands[0]))?.commands;
}

/** The command that goes on without the disks, which a person takes if the keys at hand do not open them. */
function forLostKey({ site }: Scene<KubernetesSite>, status: Status | undefined): readonly string[] | undefined {
  const keys = site.keys.atHand();
  const needed = site.attachableDisks().flatMap(({ replica }) => (replica ? rootKeyIn(replica.entries).digest : []));
  if (site.leader() !== undefined || needed.every((key) => keys.includes(key))) return undefined;
  const leavesDisks = (command = ''): boolean =>
    command.includes('kubectl patch pv') && !command.includes('kubectl create');
  return status?.attention.find(({ commands }) => leavesDisks(commands[0]))?.commands.slice(0, 1);
}

/**
 * The commands of the first advice that has any. Where it offers a restore or an acceptance, the person knows which is
 * right.
 */
function chooseAmong(scene: Scene<KubernetesSite>, status: Status | undefined): readonly string[] {
  const commands =
    status?.attention.map((advice) => actionsIn(scene, advice.commands)).find(({ length }) => length > 0) ?? [];
  const firstData = commands.filter((command) => command.includes('openbao.org/init-from'));
  if (firstData.length > 0) return chooseFirstData(scene, firstData);
  // Of two kinds of disks, the person keeps those with the live data.
  if (commands[0]?.startsWith('kubectl patch pv'))
    return scene.model.isDataGone ? commands.slice(0, 1) : commands.slice(-1);
  const restore = commands.findIndex((command) => command.startsWith('kubectl openbao restore'));
  if (restore < 0) return commands;
  if (!scene.model.isDataGone || !opensLostData(scene)) return commands.slice(-1);
  return commands.slice(0, restore + 1).filter((command) => !command.startsWith('kubectl openbao recover'));
}

/** Of the candidates of `initFrom`, the person takes one. If the right backup is not among them, they name it. */
function chooseFirstData(scene: Scene<KubernetesSite>, commands: readonly string[]): string[] {
  const wanted = wantedBackup(scene) ?? 'KEY';
  const own = commands.find((command) => command.includes(wanted));
  return own === undefined ? commands.slice(0, 1).map((command) => command.replace(/=\S+\.snap/, '=KEY')) : [own];
}

/** Whether the keys at hand open a backup from before the loss. */
function opensLostData(scene: Scene<KubernetesSite>): boolean {
  const wanted = wantedBackup(scene);
  return scene.model.backups().some(({ key, snapshot }) => key === wanted && !snapshot.isOfEmptySuccessor);
}

/** A person restores lost data, and then backs up and accepts what the report names, until a backup reports success. */
export async function calmOnServers(scene: Scene<ServerSite>, tell: Tell): Promise<CalmEnd> {
  const { site, model } = scene;
  await restoreIfLost(scene, tell);
  for (let round = 0; ; round += 1) {
    const { exitCode, notified, report } = await site.backUp();
    if (exitCode === 0 && notified.includes('success')) return { outcome: 'healthy' };
    if (round === ROUNDS) return { outcome: 'stuck', at: report?.failure?.code ?? 'failure-url' };
    const key = site.keyToAccept;
    if (key === undefined) continue;
    tell(`A person accepts ${key}.`);
    site.accepted = key;
    model.accept();
  }
}

async function restoreIfLost(scene: Scene, tell: Tell): Promise<void> {
  const { model } = scene;
  const wanted = model.isDataGone ? bestOf(model, model.backups()) : undefined;
  if (wanted === undefined) return;
  tell(`A person restores ${wanted.key}.`);
  await restoreByExecutor(scene, wanted.key, { answers: CONSENT });
}
