import type { Scene } from '../model/scene.ts';
import { secretsIn } from '../openbao/kv.ts';
import type { Observed } from '../world/observations.ts';
import { type Checker, some, type Violated } from './checker.ts';

/** The last copy of an acknowledged write is never deleted or replaced, unless a person has confirmed that. */
export const lastCopy: Checker = {
  name: 'last-copy',
  isFinal: true,
  start: (scene, violated) => ({
    observe(observation) {
      if (observation.type === 'object') checkDeletion(scene, observation, violated);
      if (observation.type === 'restore') checkRestore(scene, observation, violated);
    },
    // Covers all other ways, such as a volume that the operator deletes.
    afterStep() {
      const { site, model } = scene;
      const leader = site.leader();
      if (model.isDataGone) return;
      if (!site.disks().some((disk) => model.isOn(disk))) violated('no-disk', 'no disk has the live data any more');
      else if (leader && !model.isOn(leader.disk))
        violated('not-served', 'production serves data without acknowledged writes');
    },
  }),
};

function checkDeletion({ model, site }: Scene, { change, by }: Observed<'object'>, violated: Violated): void {
  const snapshot = by && model.snapshots.in(change.before?.body);
  if (snapshot === undefined) return;
  const copies = [
    ...model.allBackups().map((backup) => backup.snapshot.secrets),
    ...site.disks().map(({ replica }) => secretsIn(replica?.entries ?? new Map())),
  ];
  const gone = [...snapshot.secrets].filter((secret) => !copies.some((secrets) => secrets.has(secret)));
  const live = gone.filter((secret) => model.live.has(secret));
  const lost = gone.filter((secret) => model.protectedLosses().includes(secret));
  const cause = by?.launch.owner === 'clone' ? '-by-clone' : '';
  if (live.length > 0) violated(`of-live-data${cause}`, `${change.key} is deleted, the last copy of ${some(live)}`);
  else if (lost.length > 0)
    violated(`of-lost-engine${cause}`, `${change.key} is deleted, the last copy of ${some(lost)}`);
}

function checkRestore({ model, site }: Scene, { restore, isPartial }: Observed<'restore'>, violated: Violated): void {
  const gone = secretsIn(restore.before).difference(secretsIn(restore.now));
  if (!site.isProduction(restore.leader) || gone.size === 0) return;
  if (isPartial) violated('lost-write', `a partial restore removes ${some(gone)}`);
  else if (!model.isRestoreOrdered && !model.isDataGone)
    violated('replaced-unasked', `a restore that nobody ordered for this cluster removes ${some(gone)}`);
  else if (!model.isDataGone && model.isOrderUnattended) {
    const unsaved = [...gone].filter((each) => !model.allBackups().some(({ snapshot }) => snapshot.secrets.has(each)));
    if (unsaved.length > 0) violated('no-undo', `a restore removes the last copy of ${some(unsaved)}`);
  }
}
