import type { Backup } from '../model/backups.ts';
import { type WrongChoice, wrongChoice } from '../model/better-backup.ts';
import type { Choice } from '../model/probes.ts';
import type { Scene } from '../model/scene.ts';
import { secretsIn } from '../openbao/kv.ts';
import { KubernetesSite } from '../world/kubernetes-site.ts';
import { ServerSite } from '../world/server-site.ts';
import { folderOf } from '../world/site.ts';
import type { Checker, Violated } from './checker.ts';

/** `latest` has the live data, or refuses. A warning is not enough. */
export const latest: Checker = {
  name: 'latest',
  start(scene, violated) {
    const { site, model, ask } = scene;
    let hasChanged = false;
    return {
      observe(observation) {
        hasChanged ||= observation.type === 'object' || observation.type === 'restore';
        if (observation.type !== 'restore' || !site.isProduction(observation.restore.leader)) return;
        if (model.orders.length > 0 || !model.isDataGone) return;
        scene.reached('data is restored by initFrom');
        const secrets = secretsIn(observation.restore.now);
        const isTaken = ({ snapshot }: Backup): boolean =>
          snapshot.secrets.symmetricDifference(secrets).size === 0;
        judge(scene, { key: model.backups().findLast(isTaken)?.key, hasDoubt: false }, 'initFrom', violated);
      },
      async afterStep() {
        if (!hasChanged) return;
        hasChanged = false;
        const isKubernetes = site instanceof KubernetesSite;
        const choice = await (isKubernetes ? ask.restoredByPlugin() : ask.restoredByExecutor());
        if (choice.key === undefined) scene.reached('latest is refused');
        else if (choice.hasDoubt) scene.reached('latest comes with a doubt');
        // The plugin has the status, which may be behind what others have done to the bucket.
        if (!isKubernetes || site.hasListedSince(model.changedOutsideAt))
          judge(scene, choice, 'restore', violated);
      },
    };
  },
};

function judge(scene: Scene, { key, hasDoubt }: Choice, who: string, violated: Violated): void {
  const { model } = scene;
  const backups = model.backups();
  const chosen = backups.find((backup) => backup.key === key);
  const wrong = chosen && wrongChoice(model, chosen.snapshot, backups);
  if (chosen === undefined || wrong === undefined || isUnknowable(scene, wrong)) return;
  const cause = causeOf(scene, chosen, wrong);
  const warned = hasDoubt && cause === 'discarded-data' ? '-with-warning' : '';
  violated(
    `${who === 'initFrom' ? 'first-' : ''}${cause}${warned}`,
    `${who} takes ${chosen.key} ${hasDoubt ? 'with' : 'without'} a warning, but ${wrong.better.key} has the live data`,
  );
}

function causeOf({ site }: Scene, chosen: Backup, { kind, better }: WrongChoice): string {
  const listed = site.bucket.listing(folderOf(site.settings));
  if (!listed.some(({ key }) => key === `${better.key}.json`)) return 'unlisted-backup';
  const isOtherOrigin = chosen.snapshot.origin !== better.snapshot.origin && site instanceof ServerSite;
  return isOtherOrigin && kind !== 'discarded-data' ? `${kind}-of-other-origin` : kind;
}

/** No program can know of a restore that could not be recorded, nor of a backup that a lagging listing lacks. */
function isUnknowable({ model, site }: Scene, { kind }: WrongChoice): boolean {
  return (
    site.bucket.listingLag > 0 || (kind === 'discarded-data' && model.lastRestore?.isRecordable === false)
  );
}
