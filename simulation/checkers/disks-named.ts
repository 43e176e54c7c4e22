import { isReleased } from '../kubernetes/objects.ts';
import { volumesOf } from '../people/disks.ts';
import { KubernetesSite } from '../world/kubernetes-site.ts';
import { type Checker, some } from './checker.ts';

/** Reasons of `Stalled` for which `status` prints a command that gives up data. */
const CHOICES = new Set<string | undefined>(['BackupAhead', 'DataMissing', 'QuorumLost', 'OtherData']);

/** While a person has to choose the data of the cluster, `status` names each disk that no claim has. */
export const disksNamed: Checker = {
  name: 'disks-named',
  start(scene, violated) {
    const { site } = scene;
    if (!(site instanceof KubernetesSite)) return {};
    const hasChoice = (): boolean =>
      site.condition('Initialized')?.status !== 'False' &&
      (CHOICES.has(site.condition('Stalled')?.reason) || site.condition('PredecessorBackups')?.status === 'True');
    const unused = (): string[] =>
      volumesOf({ ...scene, site })
        .filter((volume) => isReleased(volume) || volume.status?.phase === 'Available')
        .filter(({ spec }) => spec?.claimRef?.name?.startsWith('data-'))
        .map(({ metadata }) => metadata.name);
    return {
      async afterStep() {
        const before = hasChoice() ? unused() : [];
        if (before.length === 0) return;
        const status = await scene.ask.status();
        // The world moves on while the command runs.
        const passed = unused().filter((name) => before.includes(name) && status?.text.includes(name) === false);
        if (hasChoice() && passed.length > 0) violated('passed-over', `status does not name ${some(passed)}`);
      },
    };
  },
};
