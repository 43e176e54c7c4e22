import { parseObjectKey } from './keys.ts';
import type { BackupManifest } from './manifest.ts';
import { isFromElsewhere, type KnownBackup } from './restores.ts';
import type { Candidate } from './retention-limits.ts';
import type { Assessment } from './retention-reasons.ts';

/** What decides whether the limits apply to a backup. */
export interface Scope {
  readonly verified: BackupManifest;
  /** The backups of its origin, oldest first, up to itself. */
  readonly history: readonly BackupManifest[];
  readonly manifests: readonly KnownBackup[];
  readonly archived: readonly { readonly key: string }[];
  readonly failedChecks: ReadonlyMap<string, string>;
}

/** Separates the backups that the limits apply to, which are the older ones of the verified one's cluster, from all others. */
export function splitByScope(scope: Scope): {
  readonly candidates: Candidate[];
  readonly exempt: Assessment[];
} {
  const { verified, history, manifests, archived } = scope;
  const candidates: Candidate[] = [];
  const exempt: Assessment[] = [];
  const older = new Set(history.filter(({ started }) => started <= verified.started).map(({ key }) => key));
  const current = history.findLast(({ kind }) => kind !== 'pre-restore') ?? verified;
  for (const manifest of manifests) {
    const { key, kind, started, replacedBy } = manifest;
    const isOfDrill = replacedBy !== undefined && isFromElsewhere(current, replacedBy.addresses);
    const exemption = exemptionOf(manifest, scope);
    if (exemption !== undefined) exempt.push(exemption);
    else if (older.has(key)) candidates.push({ key, kind, started, manifest, isOfDrill });
    else exempt.push({ key, reasons: ['AfterVerified'] });
  }
  // A key does not name the origin, so it is not enough where two origins share a cluster ID.
  const { id } = verified.cluster;
  const isShared = manifests.some(({ cluster, origin }) => cluster.id === id && origin !== verified.origin);
  for (const { key } of archived) {
    const candidate = isShared ? undefined : archivedCandidate(key, verified);
    if (candidate) candidates.push(candidate);
    else exempt.push({ key, reasons: ['Archived'] });
  }
  return { candidates, exempt };
}

const ADVICE = '. Delete it manually if it is no longer needed';

/** A cluster that was rebuilt under its old name, or restored elsewhere, must not delete the other one's backups. */
function exemptionOf(
  { key, cluster, origin }: BackupManifest,
  { verified, failedChecks }: Scope,
): Assessment | undefined {
  if (cluster.id !== verified.cluster.id)
    return { key, reasons: ['OtherCluster'], detail: ` (${cluster.id})${ADVICE}` };
  if (origin !== verified.origin) return { key, reasons: ['OtherOrigin'], detail: ADVICE };
  const problem = failedChecks.get(key);
  return problem === undefined ? undefined : { key, reasons: ['FailedCheck'], detail: `: ${problem}` };
}

/** An archived backup, if its key shows that it is an older one of the verified one's cluster. */
function archivedCandidate(key: string, { cluster, started }: BackupManifest): Candidate | undefined {
  const parts = parseObjectKey(key);
  if (parts === undefined || !cluster.id.startsWith(parts.clusterId) || parts.time >= started)
    return undefined;
  return { key, kind: parts.kind, started: parts.time };
}
