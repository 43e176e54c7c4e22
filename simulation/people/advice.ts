import { CronJob, Job, PersistentVolumeClaim, Pod, Secret } from '../../src/kube/kinds.ts';
import { OpenBaoClusters } from '../../src/model/clusters.ts';
import { bestOf } from '../model/better-backup.ts';
import type { InKubernetes } from '../model/scene.ts';
import type { Server } from '../openbao/server.ts';
import { PRODUCTION } from '../world/kubernetes-site.ts';
import { CLUSTER, NAMESPACE } from '../world/site.ts';
import { createAgain } from './deletions.ts';
import { createAgainKeepingDisks, setAside } from './disks.ts';
import { restoreByPlugin } from './restores.ts';
import { noteRecovered, servedSecrets } from './secrets.ts';

/** Runs a command, given its words after the pattern that it begins with. */
type Action = (scene: InKubernetes, words: readonly string[]) => Promise<unknown> | undefined;

/** Whether a command lets a new cluster start without a backup. */
export const startsWithoutBackup = (command = ''): boolean => /init-from-\S+=none\b/.test(command);

/** How the commands begin that create the cluster again. */
const CREATE_AGAIN = 'manifest=MANIFEST';

/** Whether a command leads a person to a fix in this state. */
type Helps = (scene: InKubernetes, command: string) => boolean;

/** The commands that change something. All others, such as `describe`, leave a person to find the way alone. */
const ACTIONS: readonly (readonly [begins: string, Action, Helps?])[] = [
  ['kubectl edit openbaocluster', repairAudit, mayRepairAudit],
  ['kubectl logs', makeRoom, (scene, command) => withFullVolume(scene, command.split(' ')) !== undefined],
  ['kubectl openbao restore', (scene, words) => restoreByPlugin(scene, withSource(scene, words))],
  ['kubectl openbao recover', recoverEngine],
  ['kubectl openbao seal-key load', ({ site }, words) => site.plugin(['seal-key', 'load', ...words])],
  ['kubectl openbao seal-key save', saveSealKey],
  ['kubectl openbao backup', ({ site }) => site.backUp()],
  ['kubectl openbao doctor', ({ site }) => site.plugin(['doctor'])],
  ['kubectl annotate', annotate],
  ['kubectl delete job', deleteJob],
  ['kubectl get secret', restartSealed],
  ['kubectl create job', createJob],
  ['kubectl patch pv', replaceVolumes],
  [CREATE_AGAIN, runCreateAgain, leadsToLiveData],
];

/** The commands of some advice that change something, with the ways back that its `compare` leads to. */
export function actionsIn(scene: InKubernetes, commands: readonly string[]): string[] {
  const hasRestore = commands.some((command) => command.startsWith('kubectl openbao restore'));
  const compared = commands.flatMap((command) => /^kubectl openbao compare (\S+) \S+ \S+$/.exec(command)?.[1] ?? []);
  const recover = compared.map((id) => `kubectl openbao recover PATH/ ${CLUSTER} --recursive --backup=${id}`);
  // No one backup is right for several losses.
  const restore = `kubectl openbao restore ${CLUSTER}${compared.length === 1 ? ` --backup=${compared[0]}` : ''}`;
  const ways = compared.length === 0 ? [] : [...recover, ...(hasRestore ? [] : [restore])];
  return [...ways, ...commands.filter((command) => isAction(scene, command))];
}

function isAction(scene: InKubernetes, command: string): boolean {
  return ACTIONS.some(([begins, , helps]) => command.startsWith(begins) && helps?.(scene, command) !== false);
}

/** Runs a command that `status` has printed, as a person would who fills in FILE and KEY. */
export async function runPrinted(scene: InKubernetes, command: string): Promise<void> {
  const [begins = '', action] = ACTIONS.find(([words]) => command.startsWith(words)) ?? [];
  const filled = command
    .slice(begins.length)
    .replaceAll("'", '')
    .replace(/\bFILE\b/, scene.site.keys.fileAtHand ?? 'FILE')
    .replace(/\bKEY\b/, () => wantedBackup(scene) ?? 'KEY');
  await action?.(scene, filled.split(' ').filter(Boolean));
}

/** The best backup that the key files at hand open. */
export function wantedBackup({ site, model }: InKubernetes): string | undefined {
  const keys = site.keys.atHand();
  return bestOf(
    model,
    model.backups().filter(({ snapshot }) => keys.includes(snapshot.sealKey.digest)),
  )?.key;
}

/**
 * The flag that names the backup to restore. Without a key, the command lists the candidates, and the person runs it
 * again with one.
 */
function withSource(scene: InKubernetes, words: readonly string[]): string[] {
  return [words.find((word) => word.startsWith('--backup=')) ?? `--backup=${wantedBackup(scene) ?? ''}`];
}

/** Saves the seal keys in a new file. */
export async function saveSealKey({ site }: InKubernetes): Promise<void> {
  await site.plugin(['seal-key', 'save', `--file=${site.keys.nextPath()}`]);
  site.keys.collect();
}

async function recoverEngine(scene: InKubernetes, words: readonly string[]): Promise<void> {
  const [secret = 'secret/'] = scene.model.lost;
  const engine = secret.replace(/\/.*/, '/');
  const before = servedSecrets(scene);
  await scene.site.plugin(['recover', ...words.map((word) => word.replace('PATH/', engine)), '--yes']);
  // The backup may also have secrets that a restore has replaced since.
  const written = [...servedSecrets(scene).difference(before)].filter((one) => one.startsWith(engine));
  noteRecovered(scene, new Set([...scene.model.lost, ...written]));
}

function annotate({ site, model }: InKubernetes, words: readonly string[]): undefined {
  const [name = '', value] = words.at(-1)?.split('=') ?? [];
  site.kubernetes.api.patch(OpenBaoClusters, PRODUCTION, { metadata: { annotations: { [name]: value } } });
  if (name === 'openbao.org/accepted-backup') model.accept();
  else if (name.startsWith('openbao.org/accept-disks')) model.acceptsOldDisk = true;
  else if (name.startsWith('openbao.org/init-from')) model.hasChosenFirstData = value !== 'none';
  return undefined;
}

/** Retains the disks of the claims that the command names, and deletes these and their pods. */
function replaceVolumes(scene: InKubernetes, words: readonly string[]): undefined {
  const { site, model } = scene;
  const { api } = site.kubernetes;
  for (const word of words.filter((one) => one.startsWith('pod/'))) {
    const name = word.slice('pod/'.length);
    const claim = api.get(PersistentVolumeClaim, { namespace: NAMESPACE, name: `data-${name}` });
    const volume = claim?.spec?.volumeName;
    if (claim === undefined || volume === undefined) continue;
    if (site.diskOf(volume) === site.leader()?.disk) model.giveUpServedData(site.diskOf(volume));
    setAside(scene, volume);
    api.delete(PersistentVolumeClaim, claim.metadata);
    api.delete(Pod, { namespace: NAMESPACE, name });
  }
  return undefined;
}

/** The claims that a command creates. */
function claimsIn(command: string): PersistentVolumeClaim[] {
  return (command.match(/\{"apiVersion"[^' ]+/g) ?? []).map((text) => JSON.parse(text) as PersistentVolumeClaim);
}

/** Whether a command claims no unused disks, or only those with the missing data. A person starts from no others. */
function leadsToLiveData({ site, model }: InKubernetes, command: string): boolean {
  const disks = claimsIn(command).map(({ spec }) => site.diskOf(spec?.volumeName ?? ''));
  // Without any secret, a retired disk has all the live data, so that the model does not count it as gone.
  const isMissing = model.isDataGone || !site.attachableDisks().some((disk) => model.isOn(disk));
  return disks.length === 0 || (isMissing && disks.every((disk) => model.isOn(disk)));
}

function runCreateAgain(scene: InKubernetes, words: readonly string[]): Promise<void> {
  return words.includes('pv') ? createAgainKeepingDisks(scene, claimsIn(words.join(' '))) : createAgain(scene);
}

function mayRepairAudit({ site: { cluster } }: InKubernetes): boolean {
  return cluster.auditMistake !== undefined || cluster.auditMove === 'without-volume';
}

/** Undoes a wrong edit of the audit device, and puts its volume back. */
function repairAudit({ site }: InKubernetes): undefined {
  const auditMove = site.cluster.auditMove && 'keeps-volume';
  site.cluster = { ...site.cluster, auditMistake: undefined, auditMove };
  site.apply();
  return undefined;
}

/** The member among these words whose log says that it cannot write its audit log. */
function withFullVolume({ world }: InKubernetes, words: readonly string[]): Server | undefined {
  return world.openbao.raft.servers.find(({ settings, failsAudit }) => failsAudit && words.includes(settings.id));
}

function makeRoom(scene: InKubernetes, words: readonly string[]): undefined {
  const server = withFullVolume(scene, words);
  if (server !== undefined) server.failsAudit = false;
  return undefined;
}

function deleteJob({ site: { kubernetes } }: InKubernetes, [name = '']: readonly string[]): undefined {
  const job = kubernetes.api.get(Job, { namespace: NAMESPACE, name });
  if (job !== undefined) kubernetes.api.delete(Job, job.metadata);
  return undefined;
}

/** Deletes the pods if the Secret exists, given the words `NAME && kubectl delete pod PODS`. */
function restartSealed({ site: { kubernetes } }: InKubernetes, words: readonly string[]): undefined {
  const { api } = kubernetes;
  if (api.get(Secret, { namespace: NAMESPACE, name: words[0] ?? '' }) === undefined) return undefined;
  for (const name of words.slice(words.indexOf('pod') + 1)) {
    const pod = api.get(Pod, { namespace: NAMESPACE, name });
    if (pod !== undefined) api.delete(Pod, pod.metadata);
  }
  return undefined;
}

function createJob({ site: { kubernetes }, world }: InKubernetes, [from = '']: readonly string[]): undefined {
  const cronJob = kubernetes.api.get(CronJob, {
    namespace: NAMESPACE,
    name: from.replace('--from=cronjob/', ''),
  });
  const { metadata, spec } = cronJob?.spec.jobTemplate ?? {};
  const own = { namespace: NAMESPACE, name: `retry-${world.clock.now()}` };
  if (spec !== undefined) kubernetes.api.create(Job, { metadata: { ...metadata, ...own }, spec });
  return undefined;
}
