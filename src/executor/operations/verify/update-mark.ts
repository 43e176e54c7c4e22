import { asFailure } from '../../../base/failure.ts';
import type { Repository } from '../../repository/repository.ts';
import { findingsAt, saysDamaged, type Sidecar, sidecarKey } from '../../repository/sidecars.ts';

/**
 * Marks a backup as damaged. An existing mark is renewed, so that its time is that of the last verification.
 * @throws {Failure} of the store
 */
export async function startMark(
  repository: Repository,
  { key, reason }: { readonly key: string; readonly reason: string },
  signal: AbortSignal,
): Promise<void> {
  const isRenewed = await repository.replaceSidecar({ key, kind: 'damaged' }, reason, signal).then(
    () => true,
    async (error: unknown) => {
      const isThere = await exists(repository, { key, kind: 'damaged' }, signal);
      if (asFailure(error).code !== 'store-forbidden' || !isThere) throw error;
      return false;
    },
  );
  const findings = await readFindings(repository, key, signal);
  const last = findings.flat().at(-1);
  // Without the permission to read, there are no findings.
  if (last === undefined || (isRenewed && findings.length === 1)) return;
  if (saysDamaged(last) && !(await isStoredAfter(repository, last, signal))) return;
  await add(repository, { key, finding: 'damaged', after: findings.length, text: reason }, signal);
}

/**
 * Ends the mark of a backup that has just passed a verification, if it has one. The permission to write is enough.
 * @throws {Failure} of the store
 */
export async function endMark(repository: Repository, key: string, signal: AbortSignal): Promise<void> {
  const findings = await readFindings(repository, key, signal);
  if (!saysDamaged(findings.flat().at(-1))) return;
  const mark = { key, kind: 'damaged' } as const;
  await repository.removeSidecar(mark, signal);
  if (await exists(repository, mark, signal)) {
    const text = 'This backup has passed a verification since it was marked as damaged.';
    return add(repository, { key, finding: 'intact', after: findings.length, text }, signal);
  }
  // From the end, so that an interruption leaves no gap.
  for (const each of findings.slice(1).flat().reverse()) await repository.removeSidecar(each, signal);
}

/** Whether the store received a snapshot after a finding about it. */
async function isStoredAfter(repository: Repository, finding: Sidecar, signal: AbortSignal): Promise<boolean> {
  const snapshot = await repository.storedAt(finding.key, signal);
  return Number(snapshot) > Number(await repository.storedAt(sidecarKey(finding), signal));
}

/** The findings about a backup that exist at this moment, by their numbers. */
async function readFindings(repository: Repository, key: string, signal: AbortSignal): Promise<Sidecar[][]> {
  const findings: Sidecar[][] = [];
  for (;;) {
    const found: Sidecar[] = [];
    for (const each of findingsAt(key, findings.length)) if (await exists(repository, each, signal)) found.push(each);
    if (found.length === 0) return findings;
    findings.push(found);
  }
}

/**
 * Whether a sidecar exists. A refusal counts as no: without the permission to list, S3 refuses a request for a missing
 * object.
 */
function exists(repository: Repository, sidecar: Sidecar, signal: AbortSignal): Promise<boolean> {
  return repository.exists(sidecarKey(sidecar), signal).catch((error: unknown) => {
    if (asFailure(error).code !== 'store-forbidden') throw error;
    return false;
  });
}

interface Added {
  readonly key: string;
  readonly finding: 'damaged' | 'intact';
  /** How many numbers are taken. */
  readonly after: number;
  readonly text: string;
}

function add(repository: Repository, { key, finding, after, text }: Added, signal: AbortSignal): Promise<void> {
  return repository.replaceSidecar({ key, kind: `${finding}-${after}` }, text, signal);
}
