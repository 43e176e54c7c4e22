import type { ReportedResult } from '../../api/report.ts';
import { newestOf, summarizeBackups } from '../repository/inventory.ts';
import { latestBackup } from '../repository/latest.ts';
import { PERMISSIONS, type Permission } from '../repository/permissions.ts';
import type { Successor } from '../repository/predecessor.ts';
import type { Repository } from '../repository/repository.ts';
import { runCheck, type Finding } from './finding.ts';

/** The findings about the store, and its backups. */
export interface StoreCheck extends Pick<ReportedResult, 'inventory' | 'recent' | 'latest'> {
  readonly findings: readonly Finding[];
}

/** What happens without each permission. */
const CONSEQUENCES: Readonly<Record<Permission, string>> = {
  write: 'there are no backups',
  abort: 'parts of broken uploads stay until a lifecycle rule removes them',
  read: 'no restore, no verify, and no retention',
  list: 'no list, no retention, and no inventory in the status',
  delete: 'no retention: old backups stay until a lifecycle rule removes them',
};

/** Tests each permission on the store, and summarizes the backups in it. */
export async function checkStore(
  open: () => Promise<Repository>,
  viewer: Successor,
  signal: AbortSignal,
): Promise<StoreCheck> {
  let opened: Repository | undefined;
  const settings = await runCheck({ side: 'store', check: 'settings', optional: false }, async () => {
    opened = await open();
    return opened.url;
  });
  if (opened === undefined) return { findings: [settings] };
  await using repository = opened;
  const findings = await checkPermissions(repository, signal);
  const mayList = findings.some(({ check, ok }) => check === 'list' && ok);
  return { findings, ...(mayList && (await summarize(repository, viewer, signal))) };
}

async function checkPermissions(repository: Repository, signal: AbortSignal): Promise<Finding[]> {
  const tests = repository.permissionTests(signal);
  const findings: Finding[] = [];
  for (const check of PERMISSIONS) {
    const finding = await runCheck({ side: 'store', check, optional: check !== 'write' }, tests[check]);
    const consequence = finding.ok ? '' : `; without it: ${CONSEQUENCES[check]}`;
    findings.push({ ...finding, description: finding.description + consequence });
    // The other tests need the object that this one writes.
    if (check === 'write' && !finding.ok) break;
  }
  return findings;
}

/** What `list` reports; nothing if the backups cannot be read. */
async function summarize(
  repository: Repository,
  viewer: Successor,
  signal: AbortSignal,
): Promise<Omit<StoreCheck, 'findings'>> {
  const { now, origin } = viewer;
  try {
    const { backups, unusable } = await repository.list(signal);
    return {
      inventory: summarizeBackups(backups, now, { ...viewer, unusable }),
      latest: latestBackup(backups, now, { origin })?.key,
      recent: newestOf(backups, now, origin),
    };
  } catch {
    signal.throwIfAborted();
    return {};
  }
}
