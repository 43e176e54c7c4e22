import type { FolderSecret, OlderBackup, RecoveredFolder } from '../../../api/recovered-folder.ts';
import type { Miss } from '../../../api/recovered.ts';
import { asFailure } from '../../../base/failure.ts';
import { isSameJson } from '../../../recovery/kv-settings.ts';
import type { BackupFacts } from '../../../archive/facts.ts';
import {
  readFolder,
  type FolderChanges,
  type FolderInBackup,
  type FolderPast,
} from '../../inspect/read-folder.ts';
import { listsEngine } from './history.ts';
import type { SearchInput } from './search.ts';
import { nameOf } from '../../../archive/backup-names.ts';

/** Older backups that are opened to see whether they have more of a folder. */
const OLDER_TRIES = 3;

type Folder = FolderInBackup['folder'];

/** What older backups have of a folder. */
export interface More extends Pick<RecoveredFolder, 'older' | 'recreated' | 'unchecked'> {
  /** The latest version of each secret in `older`. */
  readonly further: readonly FolderSecret[];
  readonly pasts: ReadonlyMap<BackupFacts, FolderPast>;
}

/**
 * Opens the backups from before losses. Each can show earlier losses: secrets that were deleted first, and removed later.
 * @param beforeLosses the backups to open for these changes, the most likely first
 */
export async function findMore(
  { withBackup, findRolledBack, log }: SearchInput,
  path: string,
  { folder, changes }: FolderInBackup,
  beforeLosses: (changes: FolderChanges) => BackupFacts[],
): Promise<More> {
  const { secrets, unreadable, mountId } = folder;
  const opened = new Set<BackupFacts>();
  const pasts = new Map<BackupFacts, FolderPast>();
  const folders = new Map<BackupFacts, Folder>();
  const failed: BackupFacts[] = [];
  const suspects = (): BackupFacts[] =>
    beforeLosses([...pasts.values()].reduce(mergeChanges, changes)).filter((each) => !opened.has(each));
  for (let [next] = suspects(); next !== undefined && opened.size < OLDER_TRIES; [next] = suspects()) {
    opened.add(next);
    log(`checking whether the older backup ${nameOf(next.key)} has more`);
    const found = await withBackup(next, { kind: 'folder', path }, (backup) =>
      readFolder(backup, path),
    ).catch(unlessInterrupted);
    if (found === undefined || 'closed' in found) {
      failed.unshift(next);
      continue;
    }
    if (hadOtherPath(next, engineIn(found), mountId)) failed.unshift(next);
    if ('changes' in found) pasts.set(next, found);
    if ('folder' in found) folders.set(next, found.folder);
  }
  const known = new Set([...secrets.map(({ name }) => name), ...unreadable]);
  const unchecked = [...failed, ...suspects()].map(({ key }) => key);
  const isMore = ({ name }: FolderSecret): boolean => !known.has(name);
  return {
    older: await backupsWith(isMore, folders, findRolledBack),
    recreated: await backupsWith(wasReplacedIn(folder), folders),
    further: latestOf([...folders.values()].flatMap((each) => each.secrets.filter(isMore))),
    pasts,
    unchecked,
  };
}

/** The ID of the KV engine that serves the path in a backup. */
function engineIn(found: FolderInBackup | { readonly miss: Partial<Miss> }): string | undefined {
  return 'folder' in found ? found.folder.mountId : found.miss.location?.mountId;
}

/** For `catch`: an older backup that cannot be opened must not keep the newer one from being used. */
export function unlessInterrupted(error: unknown): undefined {
  const failure = asFailure(error);
  if (failure.code === 'interrupted') throw failure;
  return undefined;
}

/** Adds the changes that only an older backup records. */
function mergeChanges(known: FolderChanges, { changes }: FolderPast): FolderChanges {
  const merged = (kind: keyof FolderChanges): number[] => {
    const seen = new Set(known[kind]);
    return [...known[kind], ...changes[kind].filter((time) => !seen.has(time))];
  };
  return { created: merged('created'), deleted: merged('deleted'), destroyed: merged('destroyed') };
}

/** Whether a secret of an older backup has given way to one with its name and other values, which was created later or in another engine. */
function wasReplacedIn({ secrets, mountId }: Folder): (secret: FolderSecret, of: Folder) => boolean {
  const byName = new Map(secrets.map((each) => [each.name, each]));
  return ({ name, created, data }, of) => {
    const now = byName.get(name);
    if (now === undefined || isSameJson(now.data, data)) return false;
    return of.mountId !== mountId || (created !== undefined && created !== now.created);
  };
}

/** The older backups that have some of the wanted secrets. */
async function backupsWith(
  isWanted: (secret: FolderSecret, of: Folder) => boolean,
  folders: ReadonlyMap<BackupFacts, Folder>,
  findRolledBack?: SearchInput['findRolledBack'],
): Promise<OlderBackup[]> {
  const older: OlderBackup[] = [];
  for (const [backup, folder] of folders) {
    const names = folder.secrets.filter((each) => isWanted(each, folder)).map(({ name }) => name);
    if (names.length === 0) continue;
    const rollback = await findRolledBack?.(backup);
    const made = backup.started.toISOString();
    older.push({ backup: backup.key, made, names, ...(rollback && { rolledBackTo: rollback.key }) });
  }
  return older;
}

/** The one of each name that was written last. */
function latestOf(secrets: readonly FolderSecret[]): FolderSecret[] {
  const byAge = secrets.toSorted((one, other) => (one.time ?? '').localeCompare(other.time ?? ''));
  return [...new Map(byAge.map((each) => [each.name, each])).values()];
}

/**
 * Whether an engine has another path in a backup.
 * @param atPath the engine that serves the path in that backup
 */
export function hadOtherPath(
  manifest: BackupFacts,
  atPath: string | undefined,
  mountId: string | undefined,
): boolean {
  return atPath !== mountId && listsEngine(manifest, mountId);
}
