/** What a restore would change in the live data. It has names, and never a value. */
import * as z from 'zod';
import { Failure } from '../base/failure.ts';
import { lossesSchema } from './named-loss.ts';

/** The argument of `compare` that means the running servers. */
export const LIVE = 'live';

/** What a restore does to a name, with the losses first. */
export const EFFECTS = ['disappears', 'changes', 'comesBack'] as const;
/** One of {@link EFFECTS}. */
export type Effect = (typeof EFFECTS)[number];

const names = z.array(z.string());

/** See {@link Preview}. */
export const previewSchema = z.object({
  /** Key of the backup. */
  backup: z.string(),
  /** The cluster IDs, if they differ. */
  clusters: z.object({ backup: z.string(), live: z.string() }).optional(),
  /** By the categories of `parts` and `items` in `difference.ts`. */
  parts: z.record(z.string(), z.object({ disappears: names, changes: names, comesBack: names })),
  /** Namespaces that are `sealed` or `locked` on either side. */
  skipped: z.array(z.object({ namespace: z.string(), reason: z.string() })),
  /** Secrets and folders that either side lists but cannot return. */
  unreadable: names,
  /** KV engines in which a stored version differs, although the metadata of its secret does not. */
  unfinished: names,
  /** What the live data lacks. */
  losses: lossesSchema,
  /** What the restore does in other systems, in sentences. */
  outside: z.array(z.string()).optional(),
  /** Set if the live servers have an earlier version than those that made the backup. */
  isOfLaterVersion: z.boolean().optional(),
});

/** What a restore of a backup would change. */
export type Preview = z.output<typeof previewSchema>;

/**
 * The backup that the arguments of `compare` hold against the live data; undefined if they name two backups.
 * @throws {Failure} `config` if they name none, or with `--sandbox`
 */
export function backupAgainstLive(
  operands: readonly string[],
  { sandbox }: { readonly sandbox?: boolean | undefined },
): string | undefined {
  if (!operands.includes(LIVE)) return undefined;
  const backup = operands.find((operand) => operand !== LIVE);
  if (backup === undefined) {
    throw new Failure('config', `${LIVE} is named twice, and means the running servers`, {
      hint: 'Replace one with the ID of a backup, or with latest.',
    });
  }
  if (sandbox !== true) return backup;
  throw new Failure('config', `--sandbox: would write the ${LIVE} data to disk`, {
    hint: `Remove --sandbox. ${VIA_BACKUP}`,
  });
}

/** The way around whatever stops a comparison with the live data. */
export const VIA_BACKUP = 'You can also make a backup now, and compare the two backups.';

/**
 * How the plugin passes the live data to an executor, whose pod cannot reach OpenBao. With `flag`, the first line of
 * standard input has the unseal keys in hex, separated by spaces. The snapshot follows once the executor has printed
 * `cue`, before its report.
 */
export const LIVE_INPUT = { flag: '--live-from-stdin', cue: 'ready for the snapshot\n' } as const;
