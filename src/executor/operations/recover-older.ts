import type { FolderSecret, OlderBackup, RecoveredFolder } from '../../api/recovered-folder.ts';
import type { Miss } from '../../api/recovered.ts';
import { asFailure } from '../../base/failure.ts';
import type { BackupFacts } from '../../snapshot/facts.ts';
import {
  readFolder,
  type FolderChanges,
  type FolderInBackup,
  type FolderPast,
} from '../inspect/read-folder.ts';
import { listsEngine } from './recover-history.ts';
import type { SearchInput } from './recover-search.ts';

/** Older backups that are opened to see whether they have more of a folder. */
const OLDER_TRIES = 3;

/** What older backups have of a folder. */
export interface More extends Pick<RecoveredFolder, 'older' | 'unchecked'> {
  /** The latest version of each secret in `older`. */
  readonly further: readonly FolderSecret[];
  readonly pasts: ReadonlyMap<BackupFacts, FolderPast>;
}

/**
 * Opens the backups from before losses. Each can show earlier losses: secrets that were deleted first, and removed later.
 * @param beforeLosses the backups to open for these changes, the most likely first
 */
export async function findMore(
  { withSandbox, findRolledBack, log }: SearchInput,
  path: string,
  { folder: { secrets, unreadable, mountId }, changes }: FolderInBackup,
  beforeLosses: (changes: FolderChanges) => BackupFacts[],
): Promise<More> {
  const opened = new Set<BackupFacts>();
  const pasts = new Map<BackupFacts, FolderPast>();
  const folders = new Map<BackupFacts, readonly FolderSecret[]>();
  const failed: BackupFacts[] = [];
  const suspects = (): BackupFacts[] =>
    beforeLosses([...pasts.values()].reduce(withChanges, changes)).filter((each) => !opened.has(each));
  for (let [next] = suspects(); next !== undefined && opened.size < OLDER_TRIES; [next] = suspects()) {
    opened.add(next);
    log(`checking whether the older ${next.key} has more`);
    // An older backup that cannot be opened must not keep the newer one from being used.
    const found = await withSandbox(next, (sandbox) => readFolder(sandbox, path)).catch(unlessInterrupted);
    if (found === undefined || 'closed' in found) {
      failed.unshift(next);
      continue;
    }
    if (hadOtherPath(next, engineIn(found), mountId)) failed.unshift(next);
    if ('changes' in found) pasts.set(next, found);
    if ('folder' in found) folders.set(next, found.folder.secrets);
  }
  const known = new Set([...secrets.map(({ name }) => name), ...unreadable]);
  const unchecked = [...failed, ...suspects()].map(({ key }) => key);
  return { ...(await beyond(known, folders, findRolledBack)), pasts, unchecked };
}

/** The ID of the KV engine that serves the path in a backup. */
function engineIn(found: FolderInBackup | { readonly miss: Partial<Miss> }): string | undefined {
  return 'folder' in found ? found.folder.mountId : found.miss.location?.mountId;
}

function unlessInterrupted(error: unknown): undefined {
  const failure = asFailure(error);
  if (failure.code === 'interrupted') throw failure;
  return undefined;
}

/** Adds the changes that only an older backup records. */
function withChanges(known: FolderChanges, { changes }: FolderPast): FolderChanges {
  const merged = (kind: keyof FolderChanges): number[] => {
    const seen = new Set(known[kind]);
    return [...known[kind], ...changes[kind].filter((time) => !seen.has(time))];
  };
  return { created: merged('created'), deleted: merged('deleted'), destroyed: merged('destroyed') };
}

/** The secrets of older backups that are not among the known ones. */
async function beyond(
  known: ReadonlySet<string>,
  folders: ReadonlyMap<BackupFacts, readonly FolderSecret[]>,
  findRolledBack: SearchInput['findRolledBack'],
): Promise<Pick<More, 'older' | 'further'>> {
  const isMore = ({ name }: FolderSecret): boolean => !known.has(name);
  const older: OlderBackup[] = [];
  for (const [backup, secrets] of folders) {
    const names = secrets.filter(isMore).map(({ name }) => name);
    if (names.length === 0) continue;
    const rollback = await findRolledBack?.(backup);
    const made = backup.started.toISOString();
    older.push({ backup: backup.key, made, names, ...(rollback && { rolledBackTo: rollback.key }) });
  }
  const byAge = [...folders.values()]
    .flat()
    .filter(isMore)
    .toSorted((one, other) => (one.time ?? '').localeCompare(other.time ?? ''));
  return { older, further: [...new Map(byAge.map((each) => [each.name, each])).values()] };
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
