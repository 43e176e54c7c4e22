import { ConfigMap } from '../../src/kube/kinds.ts';
import type { InKubernetes } from '../model/scene.ts';
import { CLUSTER } from '../world/site.ts';
import { MINUTE } from '../world/world.ts';

/** What disturbs a roll-back. */
export interface RollBackTrouble {
  /** The command is stopped after this many writes, counted from its record on; 0 for never. */
  readonly stopsAfter: number;
  readonly how: 'kill' | 'Ctrl-C';
  /** Whether the manifest is applied every {@link SYNC_INTERVAL_MS}. */
  readonly isSynced: boolean;
}

const SYNC_INTERVAL_MS = 2_000;
const PATIENCE_MS = 30 * MINUTE;
/** How often the person runs what `status` prints. Other faults of the history may stop the command again. */
const ROUNDS = 3;

/** Sets the version back, and runs the `roll-back` that `status` prints until it prints none. */
export async function rollBack(scene: InKubernetes, version: string, trouble: RollBackTrouble): Promise<void> {
  const { world, site, model } = scene;
  const upgraded = site.cluster.version;
  const before = site.resource?.metadata.uid;
  site.cluster = { ...site.cluster, version };
  site.apply();
  await site.settle();
  let stopSync = (): void => undefined;
  const sync = (): void => {
    site.apply();
    stopSync = world.clock.after(SYNC_INTERVAL_MS, sync);
  };
  if (trouble.isSynced) sync();
  model.hasChosenFirstData = true;
  for (let round = 0; round < ROUNDS; round += 1) {
    const args = await printedRollBack(scene);
    if (args === undefined) break;
    await runStopped(scene, args, round === 0 ? trouble : { ...trouble, stopsAfter: 0 });
    await site.settle();
  }
  stopSync();
  model.hasChosenFirstData = false;
  if (site.resource?.metadata.uid !== before) {
    scene.reached('a roll-back replaces the cluster');
    return;
  }
  scene.reached('a roll-back is given up');
  site.cluster = { ...site.cluster, version: upgraded };
  site.apply();
}

async function printedRollBack({ site }: InKubernetes): Promise<string[] | undefined> {
  const { stdout, stderr } = (await site.plugin(['status', CLUSTER])).process;
  return /kubectl openbao (roll-back .*)/.exec(stderr + stdout)?.[1]?.split(' ');
}

async function runStopped(
  { world, site }: InKubernetes,
  args: readonly string[],
  { stopsAfter, how }: RollBackTrouble,
): Promise<void> {
  const process = site.startPlugin(args);
  const stop = site.kubernetes.api.onChange(({ kind, manager }) => {
    if (kind !== ConfigMap.kind || manager !== 'kubectl-openbao') return;
    stop();
    if (stopsAfter > 0) process.dieAfter(stopsAfter, how === 'kill' ? undefined : 'SIGINT');
  });
  await world.finish(process, PATIENCE_MS);
  stop();
}
