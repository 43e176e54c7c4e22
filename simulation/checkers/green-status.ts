import type { Scene } from '../model/scene.ts';
import { rootKeyIn } from '../openbao/seal.ts';
import { KubernetesSite } from '../world/kubernetes-site.ts';
import { MINUTE } from '../world/world.ts';
import { type Checker, some, type Violated } from './checker.ts';

/**
 * How long a new operator may take to notice that there is no backup. It knows nothing yet, so it has to look at once.
 */
const START_DELAY_MS = 5 * MINUTE;

/** While `status` is healthy, somebody could restore: a backup exists, its key is there, and no loss is hidden. */
export const greenStatus: Checker = {
  name: 'green-status',
  start(scene, violated) {
    const { site, ask } = scene;
    if (!(site instanceof KubernetesSite)) return {};
    return {
      async afterStep() {
        const { state } = (await ask.status()) ?? {};
        if (state === 'needs attention') scene.reached('status needs attention');
        if (state !== 'healthy') return;
        for (const check of [checkBackups, checkEmpty, checkData, checkKey, checkLeak])
          check({ ...scene, site }, violated);
      },
    };
  },
};

function checkBackups({ world, site, model }: Scene<KubernetesSite>, violated: Violated): void {
  if (model.backups().length > 0 || model.unnoticedDamage > 0 || site.operator === undefined) return;
  const now = world.clock.now();
  const emptied = model.changedOutsideAt;
  const started = site.operator.started;
  if (site.hasListedSince(emptied)) violated('no-backup', 'status is healthy, but the bucket has no backup');
  else if (started > emptied && now - started > START_DELAY_MS)
    violated(
      'no-backup-after-start',
      'status is healthy minutes after the operator has started, but the bucket has no backup',
    );
}

function checkEmpty({ site, model }: Scene<KubernetesSite>, violated: Violated): void {
  // Kept disks serve while the bucket cannot be read, and `status` says so in a hint.
  if (!model.isDataGone || site.resource?.status?.diskCheck?.result === 'NotCompared') return;
  if (model.backups().some(({ snapshot }) => !snapshot.secrets.isDisjointFrom(model.live)))
    violated('empty-cluster', 'status is healthy, but the cluster is empty, and its data is in the bucket');
}

function checkData({ site, model }: Scene<KubernetesSite>, violated: Violated): void {
  const backups = model.backups().map(({ snapshot }) => snapshot);
  const isBackedUp = (secret: string): boolean => backups.some(({ secrets }) => secrets.has(secret));
  const missed = model.alarmingLosses().filter((secret) => isBackedUp(secret) && showsLoss(model, secret));
  if (missed.length === 0) return;
  const isNew =
    model.lastRestore !== undefined &&
    model.lastRestore.time > (backups.findLast(({ secrets }) => secrets.has(missed[0] ?? ''))?.taken ?? 0);
  const cause =
    Object.keys(site.settings.retention).length === 0 ? '-without-retention' : isNew ? '-in-new-cluster' : '';
  violated(`lost-engine${cause}`, `status is healthy, but the newest backup lacks the engine of ${some(missed)}`);
}

/**
 * Whether the newest backups lack a secret. A pre-restore backup alone raises no alarm, and a backup from
 * before the restore that brought the secret cannot show that it was lost since.
 */
function showsLoss(model: Scene['model'], secret: string): boolean {
  const backups = model.backups().sort((a, b) => a.snapshot.taken - b.snapshot.taken);
  const last = backups.findLastIndex((each) => each.snapshot.secrets.has(secret));
  const { snapshot } = backups.slice(last + 1).findLast(({ key }) => !key.includes('-pre-restore-')) ?? {};
  if (snapshot === undefined) return false;
  const { time = 0, secrets } = model.lastRestore ?? {};
  return !(snapshot.taken < time && secrets?.has(secret) === true);
}

function checkKey({ site, model }: Scene<KubernetesSite>, violated: Violated): void {
  const needed = model.newestBackup()?.snapshot.sealKey;
  if (needed && !model.isDataGone && !site.keys.inSecrets().includes(needed.digest))
    violated('no-key', `status is healthy, but no Secret has the seal key ${needed.id} of the newest backup`);
}

function checkLeak({ site, model: { leakedKeys } }: Scene<KubernetesSite>, violated: Violated): void {
  const entries = site.leader()?.replica?.entries;
  if (entries === undefined || site.isRotating) return;
  const { id } = rootKeyIn(entries);
  // A key that the operator has generated for an empty cluster is in no file, and succeeds none.
  const successors = site.keys.inFiles().filter((key) => !leakedKeys.has(key));
  if (leakedKeys.has(id) && site.keys.inSecrets().some((key) => successors.includes(key)))
    violated(
      'leaked-key',
      `status is healthy, but the data stays under the leaked key ${id}, although its successor is loaded`,
    );
}
