import type { Scene } from '../model/scene.ts';
import { KubernetesSite } from '../world/kubernetes-site.ts';
import { listsAll } from '../world/site.ts';
import { type Checker, some, type Violated } from './checker.ts';

/**
 * Kept disks that lack writes of the newest backup neither serve nor are offered a rescue, unless a person chose them
 * or the bucket could not be read.
 */
export const oldDisk: Checker = {
  name: 'old-disk',
  isFinal: true,
  start(scene, violated) {
    const { site } = scene;
    if (!(site instanceof KubernetesSite)) return {};
    return {
      afterStep() {
        const { result, hasServed } = site.resource?.status?.diskCheck ?? {};
        if (result === 'BackupAhead') scene.reached('a backup is ahead of kept disks');
        // Disks that began to serve without the bucket are not stopped again.
        if (hasServed === true || !listsAll(site.bucket)) return;
        checkServed({ ...scene, site }, violated);
        if (result !== 'NotCompared') checkRescue({ ...scene, site }, violated);
      },
    };
  },
};

function checkServed({ site, model }: Scene<KubernetesSite>, violated: Violated): void {
  const { disk } = site.leader() ?? {};
  const missed = disk && model.isOld(disk) ? model.missedBy(disk) : [];
  if (missed.length > 0) violated('serves', `a kept disk serves without ${some(missed)}, which the newest backup has`);
}

function checkRescue({ world, site, model }: Scene<KubernetesSite>, violated: Violated): void {
  if (site.condition('Stalled')?.reason !== 'QuorumLost') return;
  const disks = world.openbao.raft.servers
    .filter((server) => site.isProduction(server) && server.replica !== undefined)
    .map(({ disk }) => disk);
  if (disks.length > 0 && disks.every((disk) => model.isOld(disk) && model.missedBy(disk).length > 0))
    violated('offered-rescue', 'status offers to rescue kept disks, although the newest backup has later writes');
}
