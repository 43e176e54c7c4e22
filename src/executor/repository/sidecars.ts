/**
 * Small objects next to a backup, named by these suffixes.
 * - `keep`: it is the last good one before a break. A listing shows this even after a lifecycle rule has archived the manifest.
 * - `replaced`, `replacing`, `revised`: 0.2.0 has recorded a restore that followed it.
 * - `restored`: it was restored. Only the time at which the store received this mark counts.
 * - `counts`: its contents per engine, which a manifest of an earlier release lacks.
 * - `damaged`: it has failed a verification. Numbered findings may follow: see `damage-marks.ts`.
 */
const SIDECARS = ['keep', 'replaced', 'replacing', 'revised', 'restored', 'counts', 'damaged'] as const;

/** Matches the suffix of any sidecar, without its dot. */
export const SIDECAR_KINDS = `${SIDECARS.join('|')}|(?:intact|damaged)-\\d+`;

/** The marks by which 0.2.0 records a restore. */
export const RECORDS = ['revised', 'replaced', 'replacing'] as const;

/** One sidecar of the backup with this key. */
export interface Sidecar {
  readonly key: string;
  readonly kind: (typeof SIDECARS)[number] | `${'intact' | 'damaged'}-${number}`;
}

/** The key of a sidecar. */
export const sidecarKey = ({ key, kind }: Sidecar): string => `${key}.${kind}`;
