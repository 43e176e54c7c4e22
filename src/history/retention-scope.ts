import { parseObjectKey } from '../archive/keys.ts';
import type { BackupManifest } from '../archive/manifest.ts';
import type { ListedBackup } from './backup.ts';
import { isLegacy } from './earlier-releases.ts';
import type { Candidate } from './retention-limits.ts';
import type { Assessment } from './retention-reasons.ts';
import type { Timed } from './retention-rules.ts';

/** What decides whether the limits apply to a backup. */
export interface Scope {
  readonly verified: BackupManifest;
  /** The backups of its origin, oldest first, up to itself. */
  readonly history: readonly BackupManifest[];
  readonly manifests: readonly ListedBackup[];
  readonly archived: readonly { readonly key: string }[];
  readonly failedChecks: ReadonlyMap<string, string>;
  readonly damaged?: ReadonlySet<string>;
}

type Found = Omit<Candidate, 'mayBeOnlyCopy'>;

/** Separates the backups that the limits apply to, which are the older ones of the verified one's cluster, from all others. */
export function splitByScope(scope: Scope): {
  readonly candidates: Candidate[];
  readonly exempt: Assessment[];
  /** The backups of the cluster in the order in which they were made, whatever their dates. */
  readonly timeline: Timed[];
} {
  const { verified, history, manifests, archived } = scope;
  const candidates: Found[] = [];
  const exempt: Assessment[] = [];
  const older = new Set(history.filter(({ started }) => started <= verified.started).map(({ key }) => key));
  for (const manifest of manifests) {
    const { key } = manifest;
    const exemption = exemptionOf(manifest, scope);
    if (exemption !== undefined) exempt.push(exemption);
    else if (older.has(key)) candidates.push(candidateOf(manifest, scope));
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
  return { candidates: candidates.map(withOnlyCopy), exempt, timeline: timelineOf(candidates, scope) };
}

/** A damaged backup is judged like an archived one: by its date, and it displaces no readable one. */
function candidateOf(manifest: ListedBackup, { damaged }: Scope): Found {
  const { key, kind, started } = manifest;
  return { key, kind, started, ...(damaged?.has(key) !== true && { manifest }) };
}

/** Archived backups have only the time in their keys, which places them among the others. */
function timelineOf(candidates: readonly Found[], scope: Scope): Timed[] {
  const timeline: Timed[] = scope.history.filter((each) => exemptionOf(each, scope) === undefined);
  const archived = candidates.filter(
    ({ key, manifest }) => manifest === undefined && !scope.damaged?.has(key),
  );
  for (const { key, kind, started } of archived) {
    // The verified backup is later, so there is always a place.
    const at = timeline.findIndex((each) => each.started > started);
    timeline.splice(at, 0, { key, kind, started, finished: started });
  }
  return timeline;
}

/**
 * Nothing in the bucket shows reliably which pre-restore backup has data that no other has: records can be missing, and data is written
 * between two restores. So each counts as the only copy. Those of 0.1.0 keep the limit that they were made under.
 */
function withOnlyCopy(found: Found): Candidate {
  const { kind, manifest } = found;
  return {
    ...found,
    mayBeOnlyCopy: kind === 'pre-restore' && (manifest === undefined || !isLegacy(manifest)),
  };
}

const ADVICE = '. Delete it manually if it is no longer needed';

/** A cluster that was rebuilt under its old name, or restored elsewhere, must not delete the other one's backups. */
function exemptionOf(
  { key, cluster, origin }: BackupManifest,
  { verified, failedChecks }: Scope,
): Assessment | undefined {
  if (cluster.id !== verified.cluster.id)
    return { key, reasons: ['OtherCluster'], details: { OtherCluster: ` (${cluster.id})${ADVICE}` } };
  if (origin !== verified.origin) return { key, reasons: ['OtherOrigin'], details: { OtherOrigin: ADVICE } };
  const problem = failedChecks.get(key);
  return problem === undefined
    ? undefined
    : { key, reasons: ['FailedCheck'], details: { FailedCheck: `: ${problem}` } };
}

/** An archived backup, if its key shows that it is an older one of the verified one's cluster. */
function archivedCandidate(key: string, { cluster, started }: BackupManifest): Found | undefined {
  const parts = parseObjectKey(key);
  if (parts === undefined || !cluster.id.startsWith(parts.clusterId) || parts.time >= started)
    return undefined;
  return { key, kind: parts.kind, started: parts.time };
}
