import { OpenBaoRestores } from '../../src/model/restores.ts';
import type { Launch } from '../machine/process.ts';
import type { Scene } from '../model/scene.ts';
import type { KubernetesSite } from '../world/kubernetes-site.ts';
import type { Run } from '../world/observations.ts';
import { CLUSTER, COPY_BUCKET } from '../world/site.ts';
import { MINUTE } from '../world/world.ts';

/** What a person types at the questions of `backup-executor restore`. */
export const CONSENT = ['restore', 'no undo'];

/** Restores with the executor on the administrator's machine. The order lasts as long as the command. */
export async function restoreByExecutor(scene: Scene, backup: string, launch: Partial<Launch> = {}): Promise<Run> {
  const { world, site, model } = scene;
  const others = model.orders;
  model.orders = [backup];
  model.isOrderFromCopy = launch.env?.BACKUP_BUCKET === COPY_BUCKET;
  model.isOrderUnattended = launch.answers === undefined;
  const run = await world.finish(site.startExecutor(['restore', backup], launch));
  // A server applies a snapshot even if its sender has died.
  await world.clock.run(10_000);
  if (model.orders.length === 0) scene.reached('data is restored by an order');
  model.orders = others;
  model.isOrderUnattended = false;
  return run;
}

/**
 * Runs `kubectl openbao restore --wait`. The order lasts as long as its OpenBaoRestore and its cluster.
 * @param patience milliseconds after which the person presses Ctrl-C
 */
export async function restoreByPlugin(
  scene: Scene<KubernetesSite>,
  flags: readonly string[],
  patience = 2 * MINUTE,
): Promise<Run> {
  const { site, model } = scene;
  const stop = site.kubernetes.api.onChange(({ kind, before, manager }) => {
    if (kind !== OpenBaoRestores.kind || before !== undefined || manager !== 'kubectl-openbao') return;
    model.orders.push(flags.join(' '));
    model.isOrderFromCopy = flags.includes(`--copy=${COPY_BUCKET}`);
  });
  const run = await site.plugin(['restore', CLUSTER, ...flags, '--wait'], {}, patience);
  stop();
  if (run.exitCode === 0) scene.reached('data is restored by an order');
  else if (model.orders.length > 0) scene.reached('a restore is given up');
  return run;
}

/** The row of the oldest backup. */
export const OLDEST = -1;

/** The key of a backup by its row in a list, counted from the newest. */
export function keyInRow({ model }: Scene, row: number, bucket?: string): string | undefined {
  const keys = model.backups(bucket).map(({ key }) => key);
  return keys.at(-1 - (row % keys.length));
}
