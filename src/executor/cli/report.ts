import { firstLosses } from '../../api/losses.ts';
import {
  type ExecutorReport,
  type ReportedFailure,
  type ReportedResult,
  TOKEN_NOT_REVIEWED,
} from '../../api/report.ts';
import { OWN_VERSION } from '../../api/same-version.ts';
import { MAX_NAMED_AFFECTED, type UpgradeRehearsal } from '../../api/upgrade-rehearsal.ts';
import type { Failure } from '../../base/failure.ts';
import { KUBERNETES, renderAll, type Unworded } from '../../base/words.ts';
import type { CommandResult } from './command.ts';

/**
 * Largest report for a termination message, in bytes. The kubelet divides 12,288 bytes among the containers of a pod,
 * and drops the start of a longer message. This fits a pod with six.
 */
export const MAX_REPORT = 2_048;

/** The limit if long keys alone exceed {@link MAX_REPORT}. This still fits a pod with five containers. */
const MAX_REPORT_WITH_LONG_KEYS = 2_400;

/** The report of a run, for `--output json`, the report file and notifications. */
export function reportOf(
  command: string,
  result: CommandResult | undefined,
  failure: Failure | undefined,
  reader = KUBERNETES,
): ExecutorReport {
  const failed = failure && reportedFailureOf(failure);
  const data = renderAll<ReportedResult>({ ...(failed && { failure: failed }), ...result?.data }, reader);
  return { version: 1, command, ok: failure === undefined, executorVersion: OWN_VERSION, ...data };
}

/** A failure as a report has it. */
export function reportedFailureOf({ code, exitCode, reason, words, hintWords }: Failure): Unworded<ReportedFailure> {
  return {
    code,
    exitCode,
    ...(reason === TOKEN_NOT_REVIEWED && { reason }),
    message: words,
    ...(hintWords !== undefined && { hint: hintWords }),
  };
}

/** Fields that the operator reads, the most important first. All others are for people, and are in the log too. */
const ESSENTIAL = [
  'failedAt',
  'backup',
  'restored',
  'partial',
  'keys',
  'verified',
  'rehearsal',
  'upgradeRehearsal',
  'copy',
  'held',
  'server',
  'inventory',
  'verdict',
  'tokenEnd',
  'keptLosses',
  'recent',
];

/** Bytes for a message, from the usual limit down to the smallest. A hint gets half, but no less than the smallest. */
const TEXT_LIMITS = [1_000, 600, 400, 200, 80] as const;

/**
 * The report as one line of JSON for a termination message. What matters least is dropped first: fields for people,
 * then the older entries of `recent`, then candidates and losses, then the ends of messages. `cut` is set if more than
 * text is missing.
 */
export function fitReport(report: ExecutorReport): string {
  const whole = withTextLimit(report, TEXT_LIMITS[0]);
  if (fits(whole)) return JSON.stringify(whole);
  const { version, command, ok, executorVersion, failure, ...fields } = whole;
  const entries = Object.entries(fields);
  const essential = Object.fromEntries(entries.filter(([name]) => ESSENTIAL.includes(name)));
  const least = { version, command, ok, executorVersion, cut: true };
  let fitted = shrink({ ...least, failure, ...essential }) ?? least;
  for (const [name, value] of entries.filter(([name]) => !ESSENTIAL.includes(name))) {
    if (fits({ ...fitted, [name]: value })) fitted = { ...fitted, [name]: value };
  }
  return JSON.stringify(fitted);
}

const sizeOf = (value: unknown): number => Buffer.byteLength(JSON.stringify(value));
const fits = (report: ExecutorReport): boolean => sizeOf(report) <= MAX_REPORT;

/** The fullest version of a report that fits. */
function shrink(report: ExecutorReport): ExecutorReport | undefined {
  // The operator reads the details of the run's own backup from `backup`.
  const recent = report.recent?.map((each) =>
    each.key === report.backup?.key ? { ...each, source: undefined, leaderSeconds: undefined } : each,
  );
  const fewer =
    recent?.map((_backup, dropped) => ({ ...report, recent: recent.slice(0, recent.length - dropped) })) ?? [];
  const cut = [withFewerCandidates, withFewerLosses].reduce<ExecutorReport[]>(
    (versions, cutFurther) => [...versions, ...cutFurther(versions.at(-1) ?? report)],
    fewer,
  );
  const least = cut.at(-1) ?? report;
  const shorter = TEXT_LIMITS.map((limit) => withTextLimit(least, limit));
  const shortest = shorter.at(-1) ?? least;
  const without = ESSENTIAL.map((_name, index): ExecutorReport => ({
    ...shortest,
    ...Object.fromEntries(ESSENTIAL.slice(-index - 1).map((name) => [name, undefined])),
  }));
  // After a backup, the first entry of `recent` only repeats it.
  const withoutRecent = report.backup === undefined ? [] : without.slice(0, 1);
  return (
    [...cut, ...shorter, ...withoutRecent].find(fits) ??
    [...withoutRecent, shortest, ...without].find((each) => sizeOf(each) <= MAX_REPORT_WITH_LONG_KEYS)
  );
}

/** The report with one candidate less each time. A failure's hint only repeats them, so it is cut first. */
function withFewerCandidates(whole: ExecutorReport): ExecutorReport[] {
  const { verdict, failure } = whole;
  if (verdict?.candidates === undefined) return [];
  const report = failure === undefined ? whole : withTextLimit(whole, TEXT_LIMITS[3]);
  const { candidates } = verdict;
  const cut = candidates.map((_candidate, at) => ({
    ...report,
    verdict: { ...verdict, candidates: candidates.slice(0, -at - 1), moreCandidates: at + 1 },
  }));
  return [report, ...cut];
}

/** Most losses to try in a termination message: more never fit. */
const MAX_LOSSES = 20;

/**
 * The report with one loss less each time, down to one. They matter more than `recent`, which only repeats the backup
 * by then.
 */
function withFewerLosses(whole: ExecutorReport): ExecutorReport[] {
  const { held, keptLosses, backup, recent } = whole;
  const count = Math.min((held ?? keptLosses)?.losses?.length ?? 0, MAX_LOSSES);
  const report = { ...whole, recent: backup === undefined ? recent : undefined };
  return Array.from({ length: count }, (_none, at) => ({
    ...report,
    held: held && firstLosses(held, count - at),
    // A hold lists them too.
    keptLosses: keptLosses && firstLosses(keptLosses, held ? 0 : count - at),
  }));
}

function withTextLimit(report: ExecutorReport, limit: number): ExecutorReport {
  const { failure, held, rehearsal, upgradeRehearsal, inventory } = report;
  const half = Math.max(limit / 2, 80);
  const shortened = (text: string | undefined): string | undefined => text && truncate(text, half);
  return {
    ...report,
    ...(failure && {
      failure: { ...failure, message: truncate(failure.message, limit), hint: shortened(failure.hint) },
    }),
    ...(held && { held: { ...held, message: truncate(held.message, limit) } }),
    ...(inventory?.sealKeys && { inventory: { ...inventory, sealKeys: firstOf(inventory.sealKeys, half) } }),
    ...(upgradeRehearsal && { upgradeRehearsal: withFirstDifferences(upgradeRehearsal, limit) }),
    ...(rehearsal && {
      rehearsal: {
        ...rehearsal,
        why: shortened(rehearsal.why),
        // A part of the audit devices would lead to a wrong verdict.
        auditDevices: sizeOf(rehearsal.auditDevices ?? []) <= half ? rehearsal.auditDevices : undefined,
        faults: firstOf(rehearsal.faults, half),
        damaged: firstOf(rehearsal.damaged, half),
        repaired: firstOf(rehearsal.repaired, limit),
        notTried: firstOf(
          rehearsal.notTried?.map((text) => truncate(text, half)),
          limit,
        ),
      },
    }),
  };
}

/** Most differences to try in a termination message: more never fit. */
const MAX_DIFFERENCES = 20;

/**
 * Shortens the result of an upgrade rehearsal to its first differences. The operator needs the count and the digest.
 * The log has the rest.
 */
function withFirstDifferences(result: UpgradeRehearsal, limit: number): UpgradeRehearsal {
  const short = (text: string): string => truncate(text, Math.max(limit / 4, 80));
  const differences = result.differences.slice(0, MAX_DIFFERENCES).map((each) => ({
    ...each,
    subject: short(each.subject),
    before: each.before && short(each.before),
    after: short(each.after),
    request: each.request && short(each.request),
    policies: firstOf(each.policies?.map(short), limit / 4),
    who: each.who?.slice(0, MAX_NAMED_AFFECTED).map(short),
  }));
  return {
    ...result,
    differences: firstOf(differences, limit) ?? [],
    leftOut: firstOf(result.leftOut?.map(short), limit / 4),
    notes: undefined,
    notAsked: undefined,
  };
}

/** As many items as fit into `limit` bytes, and at least one: a condition depends on whether there is any. */
function firstOf<T>(items: readonly T[] | undefined, limit: number): readonly T[] | undefined {
  let bytes = 0;
  return items?.filter((item, index) => (bytes += sizeOf(item)) <= limit || index === 0);
}

/** Cuts text between characters so that it takes at most `limit` bytes in JSON. */
function truncate(text: string, limit: number): string {
  if (sizeOf(text) <= limit) return text;
  let kept = '';
  let bytes = sizeOf('…');
  for (const character of text) {
    bytes += sizeOf(character) - sizeOf('');
    if (bytes > limit) break;
    kept += character;
  }
  return `${kept}…`;
}
