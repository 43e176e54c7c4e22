import { isEnd, OpenBaoRestores } from '../../../src/model/restores.ts';
import type { Scene } from '../../model/scene.ts';
import { mountAt } from '../../openbao/mounts.ts';
import { OLDEST } from '../../people/restores.ts';
import { servingLeader, writeSecrets } from '../../people/secrets.ts';
import { KubernetesSite } from '../../world/kubernetes-site.ts';
import { CLUSTER, NAMESPACE, type Site } from '../../world/site.ts';
import { MINUTE } from '../../world/world.ts';
import { counted, oneOf, stepsFor } from '../step.ts';
import { disableEngines } from './data.ts';

const step = stepsFor<Site>();

/** A person brings back only what was lost, while an application goes on writing. */
export const PARTIAL_RESTORE_STEPS = [
  step('restoreOnly', {
    weight: 4,
    parameters: {
      isNamed: oneOf(true, false),
      row: oneOf(undefined, undefined, 1, 2, OLDEST),
      writes: oneOf(0, 3, 4, 99),
      diesAfter: oneOf(0, 0, 0, 0, 0, 4, 6, 7, 8),
    },
    async run(scene, { isNamed, row, writes, diesAfter }) {
      const { world, site, model } = scene;
      // Other steps lose an engine too rarely.
      const cause = model.lost.size === 0 ? disableEngines(scene, ['apps']) : undefined;
      const [lost = ''] = model.lost;
      const backup = backupWith(scene, lost, row);
      if (backup === undefined || servingLeader(scene) === undefined) return cause;
      const flag = selectionFor(scene, backup, isNamed ? lost.replace(/\/.*/, '') : undefined);
      const stopWriter = startWriter(scene, writes);
      const missing = model.lost.size;
      if (site instanceof KubernetesSite) await restoreByManifest(scene, site, backup, flag);
      else
        await world.finish(site.startExecutor(['restore', backup, flag], { diesAfterWrites: diesAfter || undefined }));
      // A server applies a snapshot even if its sender has died.
      await world.clock.run(10_000);
      const back = missing - model.lost.size;
      if (back > 0) scene.reached('an engine is back by a partial restore');
      const told =
        `A person runs restore ${backup} ${flag} beside ${counted(stopWriter(), 'write')}, ` +
        `and gets ${counted(back, 'secret')} back.`;
      return [cause, told].filter(Boolean).join(' ');
    },
  }),
];

/** Creates an OpenBaoRestore, and waits for its end. The plugin needs the log of a pod, which the fake lacks. */
async function restoreByManifest({ world }: Scene, site: KubernetesSite, key: string, flag: string): Promise<void> {
  const { api } = site.kubernetes;
  const [, path] = flag.split('=');
  const partial = { cluster: CLUSTER, ...(path === undefined ? { onlyMissing: true } : { only: [path] }) };
  const metadata = { namespace: NAMESPACE, name: `partial-${world.clock.now()}` };
  api.create(OpenBaoRestores, { metadata, spec: { partial, source: { key } } });
  const isOver = (): boolean => isEnd(api.get(OpenBaoRestores, metadata)?.status?.phase ?? 'Pending');
  await world.clock.run(10 * MINUTE, isOver);
  // One that still waits would restore in the middle of a later step.
  if (!isOver()) api.delete(OpenBaoRestores, metadata);
}

/** The flag that names an engine, unless it is back already: its reset would lose writes with the person's consent. */
function selectionFor({ site, model }: Scene, backup: string, path: string | undefined): string {
  if (path === undefined) return '--only-missing';
  const id =
    model
      .backups()
      .find(({ key }) => key === backup)
      ?.snapshot.engines.get(path) ?? '';
  const live = mountAt(site.leader()?.replica?.entries ?? new Map(), 'mounts', path);
  return live?.uuid.startsWith(id) === true ? '--only-missing' : `--only=${path}/`;
}

/** The key of a backup by its row among those with a secret, counted from the newest. */
function backupWith({ model }: Scene, secret: string, row = 0): string | undefined {
  const having = model.backups().filter(({ snapshot }) => snapshot.secrets.has(secret));
  return having.at(-1 - (row % having.length))?.key;
}

/**
 * Writes right after each of the next snapshots, which is the worst moment that a restore must notice.
 * @returns a function that stops it, and gives the number of its writes
 */
function startWriter(scene: Scene, writes: number): () => number {
  const { world, model } = scene;
  let limit = writes;
  let done = 0;
  world.observe(({ type }) => {
    const leader = type === 'snapshot' && done < limit ? servingLeader(scene) : undefined;
    if (leader === undefined) return;
    model.acknowledge(writeSecrets(scene, leader, 'busy', 1));
    done += 1;
  });
  return () => (limit = done);
}
