import type { Backup } from '../model/backups.ts';
import { type WrongChoice, wrongChoice } from '../model/better-backup.ts';
import type { Choice } from '../model/probes.ts';
import type { Scene } from '../model/scene.ts';
import { secretsIn } from '../openbao/kv.ts';
import { KubernetesSite } from '../world/kubernetes-site.ts';
import type { Observed } from '../world/observations.ts';
import { ServerSite } from '../world/server-site.ts';
import { COPY_BUCKET, folderOf, listsAll } from '../world/site.ts';
import type { Checker, Violated } from './checker.ts';

/** `latest` has the live data, or refuses. A warning is not enough, and in ordinary life it does not refuse. */
export const latest: Checker = {
  name: 'latest',
  start(scene, violated) {
    const { site, ask } = scene;
    let hasChanged = false;
    let isCopied = false;
    return {
      observe(observation) {
        if (observation.type === 'restore') checkFirstData(scene, observation, violated);
        if (observation.type === 'object' || observation.type === 'restore') {
          hasChanged = true;
          isCopied = false;
        }
        if (observation.type === 'run' && observation.run.args[0] === 'copy') isCopied = observation.run.exitCode === 0;
      },
      async afterStep() {
        if (!hasChanged) return;
        hasChanged = false;
        await checkStore(scene, violated);
        // A copy knows what its source knew at its last run.
        if (isCopied && site instanceof ServerSite && listsAll(site.bucket))
          judge(
            scene,
            {
              ...(await ask.restoredByExecutor(COPY_BUCKET)),
              who: 'restore from the copy',
              bucket: COPY_BUCKET,
            },
            violated,
          );
      },
    };
  },
};

async function checkStore(scene: Scene, violated: Violated): Promise<void> {
  const { site, model, ask } = scene;
  const isKubernetes = site instanceof KubernetesSite;
  const choice = await (isKubernetes ? ask.restoredByPlugin() : ask.restoredByExecutor());
  if (choice.key === undefined) scene.reached('latest is refused');
  else if (choice.hasDoubt) scene.reached('latest comes with a doubt');
  if (choice.key === undefined && model.isOrdinary && model.backups().some(({ key }) => !key.includes('-pre-restore-')))
    violated('refused', 'restore refuses latest in ordinary life');
  // The plugin has the status, which may be behind what others have done to the bucket.
  if (!isKubernetes || site.hasListedSince(model.changedOutsideAt))
    judge(scene, { ...choice, who: 'restore' }, violated);
}

/** Judges a restore that follows a loss of all data without an order: its data is the choice of `initFrom`. */
function checkFirstData(scene: Scene, { restore }: Observed<'restore'>, violated: Violated): void {
  const { site, model } = scene;
  if (!site.isProduction(restore.leader) || model.isRestoreOrdered || !model.isDataGone) return;
  scene.reached('data is restored by initFrom');
  const secrets = secretsIn(restore.now);
  const taken = model.backups().findLast(({ snapshot }) => snapshot.secrets.symmetricDifference(secrets).size === 0);
  judge(scene, { key: taken?.key, hasDoubt: false, who: 'initFrom' }, violated);
}

function judge(
  scene: Scene,
  choice: Choice & { readonly who: string; readonly bucket?: string },
  violated: Violated,
): void {
  const { key, hasDoubt, who, bucket } = choice;
  const backups = scene.model.backups(bucket);
  const chosen = backups.find((backup) => backup.key === key);
  const wrong =
    chosen &&
    wrongChoice(
      scene.model,
      chosen.snapshot,
      backups.filter((each) => mayBeLatest(scene, each)),
    );
  if (chosen === undefined || wrong === undefined || isUnknowable(scene, chosen, wrong)) return;
  const cause = causeOf(scene, chosen, wrong);
  const warned = hasDoubt && cause === 'discarded-data' ? '-with-warning' : '';
  violated(
    `${cause}${warned}`,
    `${who} takes ${chosen.key} ${hasDoubt ? 'with' : 'without'} a warning, but ${wrong.better.key} has the live data`,
  );
}

/**
 * Whether a backup is a candidate for `latest`. A pre-restore backup need not be taken, unless it was restored. The
 * manual's script for a restore relies on that.
 */
function mayBeLatest({ model }: Scene, { key, snapshot }: Backup): boolean {
  return !key.includes('-pre-restore-') || model.lastRestore?.secrets.symmetricDifference(snapshot.secrets).size === 0;
}

function isUnlisted(site: Scene['site'], { key }: Backup): boolean {
  const listed = site.bucket.listing(folderOf(site.settings));
  const manifest = `${key}.json`;
  return site.bucket.get(manifest) !== undefined && !listed.some((each) => each.key === manifest);
}

function causeOf({ site }: Scene, chosen: Backup, { kind, better }: WrongChoice): string {
  if (isUnlisted(site, better)) return 'unlisted-backup';
  const isOtherOrigin = chosen.snapshot.origin !== better.snapshot.origin && site instanceof ServerSite;
  return isOtherOrigin && kind !== 'discarded-data' ? `${kind}-of-other-origin` : kind;
}

/**
 * Whether a listing shows neither the record of the last restore, nor the mark that a run which is not killed adds to
 * its backup.
 */
function isRestoreUnlisted({ bucket, settings }: Scene['site'], restored: Backup): boolean {
  const record = bucket.objects(folderOf(settings)).findLast(({ key }) => key.endsWith('.started'));
  const evidence = [record?.key, `${restored.key}.restored`];
  return record !== undefined && !bucket.listing(folderOf(settings)).some(({ key }) => evidence.includes(key));
}

/**
 * No program can know of a restore that could not be recorded or is not listed, of an unlisted backup that no run has
 * noticed, or of a clone while a take-over is under way.
 */
function isUnknowable({ model, site }: Scene, chosen: Backup, { kind, better }: WrongChoice): boolean {
  if (site.bucket.listingLag > 0) return true;
  if (isUnlisted(site, better)) return !model.backups().some(({ key }) => key > chosen.key && model.unlisted.has(key));
  if (kind === 'clone-data') return awaitsTakeOver(model);
  return kind === 'discarded-data' && (model.lastRestore?.isRecordable === false || isRestoreUnlisted(site, better));
}

/**
 * Whether production has made no backup since `--take-over`, apart from pre-restore ones. Until then the servers may be
 * any, so the first backups are taken for theirs.
 */
function awaitsTakeOver(model: Scene['model']): boolean {
  const { takenOverAt } = model;
  return (
    takenOverAt !== undefined &&
    !model
      .backups()
      .some(
        ({ key, snapshot }) =>
          snapshot.isOfProduction && snapshot.taken > takenOverAt && !key.includes('-pre-restore-'),
      )
  );
}
