/**
 * Small objects next to a backup, named by these suffixes.
 * - `keep`: it has data that newer ones lack. A listing shows this even after a lifecycle rule has archived the manifest.
 * - `replaced`: a restore has replaced its data.
 * - `replacing`: the server has accepted a restore, and the run has not seen the cluster come back.
 * - `revised`: in a copy, which keeps the first record: the one that has since taken its place in the source.
 * - `restored`: it was restored. Only the time at which the store received this mark counts.
 * - `counts`: its contents per engine, which a manifest of an earlier release lacks.
 * - `damaged`: it has failed a verification. Numbered findings may follow: see `damage-marks.ts`.
 */
const SIDECARS = ['keep', 'replaced', 'replacing', 'revised', 'restored', 'counts', 'damaged'] as const;

/** Matches the suffix of any sidecar, without its dot. */
export const SIDECAR_KINDS = `${SIDECARS.join('|')}|(?:intact|damaged)-\\d+`;

/** The records of a restore. The first that exists counts. */
export const RECORDS = ['revised', 'replaced', 'replacing'] as const;

/** One sidecar of the backup with this key. */
export interface Sidecar {
  readonly key: string;
  readonly kind: (typeof SIDECARS)[number] | `${'intact' | 'damaged'}-${number}`;
}

/** The key of a sidecar. */
export const sidecarKey = ({ key, kind }: Sidecar): string => `${key}.${kind}`;
