/** What the live server still lacks of a backup. A user reads it before being offered to accept the loss. */
import type { Loss } from '../../api/named-loss.ts';
import type { ListedMount } from '../../api/recovered.ts';
import type { RecoveredItems } from '../../api/recovered-items.ts';
import type { TableName } from '../../archive/opened-backup.ts';
import { forEachConcurrently } from '../../base/concurrently.ts';
import type { Words } from '../../base/words.ts';
import { printableName } from '../common/names.ts';
import { allMounts, isSameMount, type LiveEngine } from '../live/mounts.ts';
import type { LiveServer, Place } from '../live/server.ts';
import { findLostNamespace, stateAmong } from '../ways/live-state.ts';
import { lossAt } from '../ways/loss-at.ts';
import { offerCommands, type SourcedFlags } from '../ways/offers.ts';

/** What a run has recovered. */
export interface RecoveredPart extends Pick<RecoveredItems, 'mounts' | 'backup' | 'clusterId'>, Place {
  readonly path: string;
  /** See `RecoveredItems.others`. Absent for a KV engine, whose further secrets are not counted. */
  readonly others?: number;
}

/**
 * Holds the mounts of the backup against the live ones. Never rejects: the recovery itself is done.
 * @returns no line if all are there
 */
export async function findStillMissing(
  live: LiveServer,
  recovered: RecoveredPart,
  flags: SourcedFlags,
): Promise<Words[]> {
  const { path, mounts, others } = recovered;
  const whole = recovered.namespace + recovered.mount;
  const isPart = path !== whole && others !== 0;
  const rest = isPart ? [`This run was about ${path} only, and has not compared the rest of ${whole}.`] : [];
  if (mounts === undefined) return [...rest, 'Not checked whether other engines or auth methods are missing.'];
  const {
    missing = [],
    enabledAgain,
    unknown,
  } = await groupMounts(
    live,
    mounts.filter((each) => !isSameMount(each, recovered)),
  );
  const paths = (losses: readonly Loss[]): string => losses.map((each) => printableName(each.path)).join(', ');
  const ways = await offerCommands(live, missing, recovered, flags);
  return [
    ...rest,
    missing.length > 0 ? `Still missing of this backup: ${paths(missing)}` : undefined,
    ...ways,
    enabledAgain && `Enabled again, and not compared by this run: ${paths(enabledAgain)}`,
    unknown &&
      `Not checked whether ${unknown.length} of its other mounts are missing: ` +
        'that needs read on sys/mounts and sys/auth.',
  ].filter((line) => line !== undefined);
}

/** The mounts of a backup that the live server does not have with their UUIDs. */
type Groups = Partial<Record<'missing' | 'enabledAgain' | 'unknown', Loss[]>>;

async function groupMounts(live: LiveServer, mounts: readonly ListedMount[]): Promise<Groups> {
  const tables = await readTables(live, mounts);
  const ids = new Set([...tables.values()].flatMap((table) => table?.map(({ uuid }) => uuid) ?? []));
  const losses: Loss[] = [];
  for (const each of mounts.filter(({ mountId }) => !ids.has(mountId))) {
    const table = tables.get(tablePath(each));
    const lostNamespace = await findLostNamespace(live, each).catch(() => undefined);
    const state = stateAmong(table, each, table !== undefined || lostNamespace !== undefined);
    losses.push({ ...lossAt({ ...each, state }, ''), lostNamespace });
  }
  return Object.groupBy(losses, ({ kind, within }) => {
    if (within?.state === 'unknown') return 'unknown';
    return kind === 'folder' && within?.state === 'replaced' ? 'enabledAgain' : 'missing';
  });
}

function tableOf({ mount }: Place): TableName {
  return mount.startsWith('auth/') ? 'auth' : 'mounts';
}

function tablePath(place: Place): string {
  return `${place.namespace}sys/${tableOf(place)}`;
}

/**
 * Reads the live tables of some mounts, by their API paths. A table that the token may not read is undefined, so the
 * names in it are not shown.
 */
async function readTables(live: LiveServer, mounts: readonly Place[]): Promise<Map<string, LiveEngine[] | undefined>> {
  const tables = new Map<string, LiveEngine[] | undefined>();
  await forEachConcurrently(new Map(mounts.map((each) => [tablePath(each), each])), async ([path, place]) => {
    tables.set(path, await allMounts(live, place.namespace, tableOf(place)).catch(() => undefined));
  });
  return tables;
}
