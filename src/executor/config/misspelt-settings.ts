import { RETENTION_SETTINGS } from '../../api/retention-settings.ts';
import { type Setting, SETTINGS } from '../../api/settings.ts';
import { lettersOf, likeness, weakensGuard } from '../../base/likeness.ts';

/** Our settings, each with what restic, kopia and the snapshot agents call it. */
const OF_PEERS: Readonly<Record<string, readonly string[]>> = {
  [SETTINGS.maxCount.flag]: ['keep-last', 'keep-latest', 'keep', 'retain'],
  [SETTINGS.maxAge.flag]: ['keep-within'],
  [SETTINGS.keepYearly.flag]: ['keep-annual'],
  [SETTINGS.pinned.flag]: ['keep-tag', 'add-pin'],
  [SETTINGS.bucket.flag]: ['repo', 'repository'],
  [SETTINGS.pathPrefix.flag]: ['prefix'],
  [SETTINGS.cluster.flag]: ['host', 'hostname', 'override-hostname'],
  [SETTINGS.workDir.flag]: ['cache-dir', 'cache-directory'],
  [SETTINGS.output.flag]: ['json'],
};

/** Our setting for a name that another backup tool has for it. */
export function ofPeers(given: string): string | undefined {
  const isGiven = (name: string): boolean => lettersOf(name) === lettersOf(given);
  return Object.keys(OF_PEERS).find((ours) => OF_PEERS[ours]?.some(isGiven));
}

/**
 * Whether a flag or a key of the configuration file is a retention rule, or was meant as one.
 * @param key without dashes in front
 */
export function isMeantAsRule(key: string): boolean {
  const nearest = ofPeers(key) ?? mostAlike(key)?.key;
  return (
    /^(keep|pin(s|ned)?|max|min|retain|retention)([-_A-Z]|$)/.test(key) ||
    Object.values(RETENTION_SETTINGS).some(({ flag }) => flag === nearest)
  );
}

/** Similarity, from 0 to 1, from which a key counts as a typo of another. */
const MIN_SIMILARITY = 0.5;

/** The known key that an unknown one may mean. One that weakens a guard is named only if all its letters match. */
export function nearestTo(given: string): string | undefined {
  const best = mostAlike(given);
  return ofPeers(given) ?? (best && (best.score === 1 || !weakensGuard(best.key)) ? best.key : undefined);
}

/** The known key that is most similar to an unknown one, by its own name or that of its variable. */
function mostAlike(given: string): { readonly key: string; readonly score: number } | undefined {
  const scores = Object.values<Setting<unknown>>(SETTINGS)
    .filter((setting) => setting !== SETTINGS.config)
    .map(({ flag, env }) => ({ key: flag, score: Math.max(likeness(given, flag), likeness(given, env)) }));
  return scores.sort((a, b) => b.score - a.score).find(({ score }) => score >= MIN_SIMILARITY);
}
