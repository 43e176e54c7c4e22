import type { ReportedResult, ReportedVerdict } from '../../../api/report.ts';
import type { WouldDelete } from '../../../api/would-delete.ts';
import { parseObjectKey } from '../../../archive/keys.ts';
import { Failure, messageOf } from '../../../base/failure.ts';
import { byKey } from '../../../base/paths.ts';
import { sentences, words } from '../../../base/words.ts';
import type { ListedBackup } from '../../../history/backup.ts';
import type { RetentionPlan, RetentionPolicy } from '../../../history/retention.ts';
import { hasLimit } from '../../../history/retention-limits.ts';
import {
  evaluateLatest,
  type LatestQuery,
  mayBeAccepted,
  messagesBesidesPredecessors,
} from '../../../history/verdict.ts';
import { ObjectProtected } from '../../../stores/failures.ts';
import { previewPlan } from '../../maintenance/plan.ts';
import { ageFailure, pinFailure } from '../../maintenance/refusals.ts';
import type { Catalogue } from '../../repository/catalogue.ts';
import { reportNewestBackups, summarizeBackups } from '../../repository/inventory.ts';
import { type Permission, PERMISSIONS } from '../../repository/permissions.ts';
import { toReportedVerdict } from '../../repository/reported-verdict.ts';
import type { Repository } from '../../repository/repository.ts';
import { type CheckFinding, findingOf, notChecked, runCheck } from './finding.ts';
import { checkNeighbour } from './neighbour.ts';
import { rootKeyFailure } from './root-key.ts';

/** The findings about the store, and its backups. */
export interface StoreCheck extends Pick<
  ReportedResult,
  'inventory' | 'recent' | 'latest' | 'protection' | 'wouldDelete'
> {
  readonly findings: readonly CheckFinding[];
  readonly verdict?: ReportedVerdict | undefined;
  /** Why a restore of `latest` is refused, besides a predecessor. */
  readonly doubts?: readonly string[];
  /** Whether to offer accepting `latest` in place of a predecessor's backups. */
  readonly mayBeAccepted?: boolean;
}

/** The cluster that a check is for. */
export interface CheckedCluster extends LatestQuery {
  readonly policy: RetentionPolicy;
  /** The addresses of its servers. */
  readonly addresses?: readonly string[] | undefined;
}

/** What happens without each permission. */
const CONSEQUENCES: Readonly<Record<Permission, string>> = {
  write: 'there are no backups',
  abort: 'parts of broken uploads stay until a lifecycle rule removes them',
  read: 'no restore, no verify, and no retention',
  list: 'no list, no retention, and no inventory in the status',
  delete: 'retention fails: remove its limits, and run prune elsewhere',
};

/** Tests each permission on the store, and summarizes the backups in it. */
export async function checkStore(
  open: () => Promise<Repository>,
  viewer: CheckedCluster,
  signal: AbortSignal,
): Promise<StoreCheck> {
  let opened: Repository | undefined;
  const settings = await runCheck({ side: 'store', check: 'settings', optional: false }, async () => {
    opened = await open();
    return opened.url;
  });
  if (opened === undefined) return { findings: [settings] };
  await using repository = opened;
  const tested = await checkPermissions(repository, signal);
  const passed = new Set(tested.filter(({ ok }) => ok).map(({ check }) => check));
  // Credentials without delete are recommended, as long as another program can read and prune what they write.
  const mayLackDelete = !hasLimit(viewer.policy) && passed.has('read') && passed.has('list');
  const protection = passed.has('write') && {
    protection: protectionFromFindings(await readProtection(repository, signal), tested),
  };
  const { findings = [], ...summary } = passed.has('list') ? await summarize(repository, viewer, signal) : {};
  const permissions = tested.map(acceptLock).map((each) => (mayLackDelete ? acceptMissingDelete(each) : each));
  const neighbour = passed.has('list') ? await checkNeighbour(repository, viewer.now, signal) : [];
  return { findings: [...permissions, ...neighbour, ...findings], ...protection, ...summary };
}

/**
 * Turns a deletion that a lock has refused into "not checked". Retention deletes a backup once its lock has ended, so a
 * lock is no missing permission.
 */
function acceptLock(finding: CheckFinding): CheckFinding {
  if (finding.check !== 'delete' || !(finding.failure instanceof ObjectProtected)) return finding;
  return notChecked(
    finding,
    "the bucket's lock protects the test object. These credentials may be able to delete what is no longer locked",
  );
}

function acceptMissingDelete(finding: CheckFinding): CheckFinding {
  const { side, check, optional, failure } = finding;
  if (check !== 'delete' || failure?.code !== 'store-forbidden') return finding;
  const description =
    'not permitted, and not needed without retention: run prune elsewhere, with its own bucket credentials';
  return { side, check, optional, ok: true, description };
}

/**
 * Reports the protection as unknown if the store shows none, but has locked the test object. Some stores lock objects
 * by rules that their S3 API does not show, as R2 does.
 */
function protectionFromFindings(
  protection: StoreCheck['protection'],
  findings: readonly CheckFinding[],
): StoreCheck['protection'] {
  const isLocked = findings.some(({ failure }) => failure instanceof ObjectProtected);
  if (!isLocked || protection?.kind !== 'nothing') return protection;
  return { kind: 'unknown', error: 'the store locks objects by rules that it does not show' };
}

function readProtection(repository: Repository, signal: AbortSignal): Promise<StoreCheck['protection']> {
  return repository.protection(signal).catch((error: unknown) => {
    signal.throwIfAborted();
    return { kind: 'unknown', error: messageOf(error) };
  });
}

async function checkPermissions(repository: Repository, signal: AbortSignal): Promise<CheckFinding[]> {
  const tests = repository.permissionTests(signal);
  const findings: CheckFinding[] = [];
  for (const check of PERMISSIONS) {
    const finding = await runCheck({ side: 'store', check, optional: check !== 'write' }, tests[check]);
    const consequence = finding.ok ? '' : `; without it: ${CONSEQUENCES[check]}`;
    findings.push({ ...finding, description: words`${finding.description}${consequence}` });
    // The other tests need the object that this one writes.
    if (check === 'write' && !finding.ok) break;
  }
  return findings;
}

/** What `list` reports; nothing if the backups cannot be read. */
async function summarize(
  repository: Repository,
  viewer: CheckedCluster,
  signal: AbortSignal,
): Promise<Partial<StoreCheck>> {
  const { now, origin, policy } = viewer;
  try {
    const catalogue = await repository.list(signal);
    const { backups, modified } = catalogue;
    const verdict = evaluateLatest(catalogue, viewer);
    const { latest, doubts } = verdict;
    const changes = await repository.readChanges(now, signal);
    const inventory = summarizeBackups(catalogue, viewer, { changes, verdict });
    const planning = { ...viewer, repository, catalogue, signal };
    const plan = hasLimit(policy) ? previewPlan(planning) : undefined;
    const missingPin = pinFailure(policy.pinned ?? [], [...modified.keys()]);
    return {
      inventory,
      latest: latest?.key,
      verdict: toReportedVerdict(catalogue, viewer, verdict),
      doubts: messagesBesidesPredecessors({
        ...verdict,
        doubts: doubts.filter(({ reason }) => reason !== 'OtherCluster'),
      }),
      // Further losses have to be listed with the offer, which `list` does.
      mayBeAccepted: mayBeAccepted(verdict) && verdict.breaks.every(({ kind }) => kind === 'OtherCluster'),
      recent: reportNewestBackups(backups, now, origin),
      wouldDelete: plan && wouldDeleteOf(plan),
      findings: [
        ...latestFindings(catalogue, latest, inventory.unusable),
        ...findingOf({ side: 'store', check: 'pins', optional: false }, missingPin),
        ...findingOf({ side: 'store', check: 'age', optional: false }, ageFailure(plan?.ageInMonths)),
      ],
    };
  } catch {
    signal.throwIfAborted();
    return {};
  }
}

/**
 * What speaks against a restore of `latest`. An archived backup is only a warning, since the store may be that of a
 * copy.
 * @param unusable key of the newest backup that is newer than `latest`, and cannot be used
 */
export function latestFindings(
  catalogue: Pick<Catalogue, 'unusable'>,
  latest: ListedBackup | undefined,
  unusable: string | undefined,
): CheckFinding[] {
  const newer = catalogue.unusable.find(({ key }) => key === unusable);
  const check = { side: 'store', check: 'latest', optional: true } as const;
  if (latest === undefined && newer !== undefined && newer.reason !== 'archived') {
    const failure = new Failure('backup-unusable', words`no backup can be used. The newest: ${newer.failure.words}`, {
      hint: sentences('Make a backup now.', newer.failure.hintWords),
    });
    return findingOf({ ...check, optional: false }, failure);
  }
  return [newer?.failure, latest && archivedFailure(latest), latest && rootKeyFailure(latest)].flatMap((failure) =>
    findingOf(check, failure),
  );
}

function archivedFailure({ key, archived }: ListedBackup): Failure | undefined {
  if (archived !== true) return undefined;
  return new Failure('object-archived', `${key}: is in an archive tier, from which it takes hours to get it back`, {
    hint: 'Unless this store has only copies, exclude the newest backups from its lifecycle rule, and make a backup.',
  });
}

/** Backups that are named at each end of those that would be deleted. */
const EXAMPLES = 3;

/** The summary of a plan. A manifest without its snapshot is no backup. */
function wouldDeleteOf(plan: RetentionPlan): WouldDelete {
  const isBackup = ({ key }: { readonly key: string }): boolean => parseObjectKey(key) !== undefined;
  const deleted = plan.delete.filter(isBackup).toSorted(byKey);
  const kept = plan.keep.filter(isBackup).toSorted(byKey);
  const named = deleted.filter((_each, at) => at < EXAMPLES || at >= deleted.length - EXAMPLES);
  return {
    count: deleted.length,
    kept: kept.length,
    oldestKept: kept[0]?.key,
    examples: named.map(({ key, because }) => ({ key, because })),
  };
}
