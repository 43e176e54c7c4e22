/** What the live server still lacks of a backup. A user reads it before being offered to accept the loss. */
import { isKv } from '../../api/kv-engine.ts';
import type { ListedMount } from '../../api/recovered.ts';
import type { RecoveredItems } from '../../api/recovered-items.ts';
import type { TableName } from '../../archive/opened-backup.ts';
import { forEachConcurrently } from '../../base/concurrently.ts';
import { type Words, words } from '../../base/words.ts';
import { printableName } from '../common/names.ts';
import { kindsOf } from '../kinds/kinds.ts';
import { onlyRestored } from '../kinds/only-restored.ts';
import { restoreFromSameBackup, type SourcedFlags } from '../live/exact-way.ts';
import { allMounts, isSameMount, type LiveEngine } from '../live/mounts.ts';
import type { LiveServer, Place } from '../live/server.ts';

/** What a run has recovered. */
export interface RecoveredPart extends Pick<RecoveredItems, 'mounts' | 'others' | 'backup'>, Place {
  readonly path: string;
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
  const groups = await groupMounts(
    live,
    mounts.filter((each) => !isSameMount(each, recovered)),
  );
  return [...rest, ...describeGroups(groups, restoreFromSameBackup(recovered.backup, 'PATH/', flags))];
}

/** The mounts of a backup that the live server does not have with their UUIDs. */
type Groups = Partial<Record<'missing' | 'enabledAgain' | 'unknown', ListedMount[]>>;

async function groupMounts(live: LiveServer, mounts: readonly ListedMount[]): Promise<Groups> {
  const tables = await readTables(live, mounts);
  const ids = new Set([...tables.values()].flatMap((table) => table?.map(({ uuid }) => uuid) ?? []));
  return Object.groupBy(
    mounts.filter(({ mountId }) => !ids.has(mountId)),
    (each) => {
      const table = tables.get(tablePath(each));
      if (table === undefined) return 'unknown';
      return canRecover(each.type) && table.some(({ path }) => path === each.mount) ? 'enabledAgain' : 'missing';
    },
  );
}

function describeGroups({ missing, enabledAgain, unknown }: Groups, command: Words): Words[] {
  const paths = enabledAgain?.map(({ namespace, mount }) => printableName(namespace + mount));
  return [
    missing && ['Still missing of this backup:', ...missing.map(describeMissing)].join('\n'),
    missing && words`To get one back as it was, and keep all other data:\n  ${command}`,
    paths && `Enabled again, and not compared by this run: ${paths.join(', ')}`,
    unknown &&
      `Not checked whether ${unknown.length} of its other mounts are missing: ` +
        'that needs read on sys/mounts and sys/auth.',
  ].filter((line) => line !== undefined);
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

function canRecover(type: string): boolean {
  return isKv({ type }) || kindsOf(type).length > 0;
}

function describeMissing({ namespace, mount, type }: ListedMount): string {
  const recoverable = mount.startsWith('auth/') ? 'recover brings back only its roles' : 'recover brings it back';
  const how = canRecover(type) ? recoverable : `only a restore brings back ${onlyRestored(type) ?? 'its data'}`;
  return printableName(`  ${namespace}${mount} (${type.replace(/^auth\//, '')}): ${how}`);
}
