import { lossItems } from '../../advice/advice.ts';
import { firstLosses } from '../../api/losses.ts';
import { shortId } from '../../archive/short-id.ts';
import { ageOf } from '../../base/age.ts';
import { printable, wrap } from '../../base/layout.ts';
import { formatBytes } from '../../base/units.ts';
import { joinWords, type Words } from '../../base/words.ts';
import { type CopyStatus, isFailing } from '../../health/copies.ts';
import { describeEarlierTarget } from '../../health/earlier-targets.ts';
import { absenceOf } from '../../model/members.ts';
import { describeSealKeys } from '../../seal-keys/needed.ts';
import type { Backups, Overview, ShownMember } from '../diagnosis/overview.ts';
import { describeAttention, describeHints, describeUnchecked } from './attention.ts';

/** Width of the label column. */
const LABEL = 10;

const DISASTERS = 'Lost secrets, a leaked seal key and other disasters: docs/outage/disasters.md';

const STALE: Readonly<Record<NonNullable<Overview['stale']>, string>> = {
  OperatorDown: 'stale: the operator is down',
  OperatorAbsent: 'stale: no operator is installed for this namespace',
  GenerationNotObserved: 'stale: the operator has not processed the current spec yet',
  NotUpdated: 'stale: the operator has stopped updating it',
};

/** Formats the status of a cluster for a terminal. */
export function describeCluster(overview: Overview, now: Date): Words {
  const { name, namespace, state, attention, unseen, unchecked, stale } = overview;
  const { notes = [], lastNotes = [] } = Object.groupBy(overview.hints, ({ comesLast }) =>
    comesLast ? 'lastNotes' : 'notes',
  );
  const part = (label: string, lines: readonly string[]): string[] =>
    lines.map((line, index) => wrap(printable(line), LABEL, index === 0 ? label : ''));
  return joinWords(
    [
      `${name} in the namespace ${namespace}: ${state}`,
      '',
      ...part('Status', stale === undefined ? [] : [STALE[stale]]),
      ...(overview.servers
        ? part('Servers', serversIn(overview, overview.servers))
        : [...part('Members', membersIn(overview)), ...part('Seal', [sealIn(overview)])]),
      ...part('TLS', certificateIn(overview, now)),
      ...part('Backups', backupsIn(overview.backups, now)),
      ...part('Removed', removedIn(overview.backups)),
      ...part('Copies', copiesIn(overview.backups?.copies ?? [], now)),
      ...part('Rehearsal', [...keyRehearsalIn(overview.backups, now), ...rehearsalIn(overview.backups, now)]),
      ...part('Upgrade', upgradeIn(overview, now)),
      ...part('Restore', restoreIn(overview, now)),
      ...(unseen.length === 0 ? [] : part('Not shown', [`you may not list ${unseen.join(' and ')}`])),
      ...part('Unchecked', unchecked.map(describeUnchecked)),
      ...describeHints(notes, LABEL, now),
      ...describeAttention(attention, now),
      ...lastNotes.flatMap((hint) => ['', ...describeHints([hint], LABEL, now)]),
      ...(attention.length === 0 ? [] : ['', DISASTERS]),
    ],
    '\n',
  );
}

function serversIn({ version, leader }: Overview, { addresses, unsealed }: NonNullable<Overview['servers']>): string[] {
  const state = [
    unsealed === undefined ? 'not reached by the operator' : `${unsealed} unsealed`,
    version && `version ${version}`,
    leader === undefined ? 'no leader known' : `leader ${leader}`,
  ];
  return [state.filter(Boolean).join(', '), `run by others at ${addresses.join(', ')}`];
}

function membersIn({ members, wanted, version, leader, unseen }: Overview): string[] {
  if (unseen.includes('pods')) return [`${wanted}${version === undefined ? '' : `, OpenBao ${version}`}`];
  const ready = members.filter((member) => member.ready).length;
  const all = Math.max(wanted, members.length);
  const summary = [
    `${ready} of ${all} ready`,
    version && `OpenBao ${version}`,
    leader === undefined ? 'no leader' : `leader ${leader}`,
  ];
  const isPlain = ready === all && members.every((member) => member.version === version && !member.leaving);
  return [summary.filter(Boolean).join(', '), ...(isPlain ? [] : members.map((member) => memberLine(member, version)))];
}

/**
 * The state shown for a member that is sealed and reports no data. OpenBao gives the same labels to a member without
 * data and to one that has not unsealed its data since it started.
 */
const UNOPENED = 'empty or cannot unseal';

function sealStateOf({ initialized, sealed }: ShownMember): typeof UNOPENED | 'sealed' | 'unsealed' | 'not known yet' {
  if (sealed === undefined) return 'not known yet';
  if (!sealed) return 'unsealed';
  return initialized === false ? UNOPENED : 'sealed';
}

function memberLine(member: ShownMember, common: string | undefined): string {
  const { pod, ready, active, sealed, version, waitingReason } = member;
  const state = absenceOf(member) ?? (sealed === true ? sealStateOf(member) : ready ? 'ready' : 'not ready');
  const parts = [state, active && 'leader', version !== common && version, !ready && waitingReason];
  return `${pod}: ${parts.filter(Boolean).join(', ')}`;
}

function sealIn({ seal, members, unseen }: Overview): string {
  if (unseen.includes('pods')) return seal;
  // A member seals itself when it stops.
  const staying = members.filter(({ leaving }) => !leaving);
  if (staying.length === 0) return `${seal}; no member runs`;
  const exceptions = (['sealed', UNOPENED, 'not known yet'] as const).flatMap((state) => {
    const pods = staying.filter((member) => sealStateOf(member) === state).map(({ pod }) => pod);
    return pods.length === 0 ? [] : [`${state}: ${pods.join(', ')}`];
  });
  return exceptions.length === 0 ? `${seal}, unsealed` : [seal, ...exceptions].join('; ');
}

function certificateIn({ certificateExpiry: time }: Overview, now: Date): string[] {
  if (time === undefined) return [];
  const expiry = new Date(time);
  return expiry > now
    ? [`certificates expire in ${ageOf(now.toISOString(), expiry)} (${time.slice(0, 10)})`]
    : [`a certificate expired ${ageOf(time, now)} ago`];
}

/** Milliseconds for which vanished backups are mentioned. */
const LOSS_SHOWN_MS = 7 * 24 * 3_600_000;

function describeLoss({ count, overwritten }: NonNullable<Backups['lastLoss']>): string {
  const vanished = count > 0 ? [`${count} vanished from the bucket`] : [];
  return [...vanished, ...(overwritten === undefined ? [] : [`${overwritten} overwritten`])].join(', ');
}

function lossesIn({ unusable, lastLoss }: Backups, now: Date): string[] {
  const isRecent = lastLoss !== undefined && now.getTime() - Date.parse(lastLoss.time) < LOSS_SHOWN_MS;
  return [
    ...(unusable === undefined
      ? []
      : [`${unusable.reason === 'BackupMissing' ? 'missing' : 'damaged'}: ${unusable.backup}`]),
    ...(isRecent ? [`${describeLoss(lastLoss)}, noticed ${ageOf(lastLoss.time, now)} ago`] : []),
  ];
}

/**
 * What is shown in place of the latest backup if there is none. Stored backups may be of an earlier cluster, or of data
 * that has no leader yet.
 */
function withoutLatest({ unusable, count = 0, isAhead }: Backups): string {
  if (unusable) return 'no verified backup';
  return count > 0 || isAhead ? 'none is known to have the present data' : 'no verified backup yet';
}

function backupsIn(backups: Backups | undefined, now: Date): string[] {
  if (backups === undefined) return ['none are made: spec.backup is not set'];
  const { latest, failure, count, bytes, target, earlierTargets = [] } = backups;
  return [
    ...lossesIn(backups, now),
    ...(latest === undefined
      ? [withoutLatest(backups)]
      : [
          `latest ${ageOf(latest.time, now)} ago: verified, ${latest.kind}, ${formatBytes(latest.bytes)}, ` +
            `ID ${shortId(latest.key)}`,
          latest.key,
        ]),
    scheduleIn(backups, now),
    ...(failure === undefined
      ? []
      : [`last run failed ${ageOf(failure.time, now)} ago (${failure.code}): ${failure.message}`]),
    ...(!count || target === undefined
      ? []
      : [`${count} stored${bytes === undefined ? '' : ` (${formatBytes(bytes)})`} in ${target}`]),
    ...(backups.sealKeys === undefined ? [] : [`seal keys needed: ${describeSealKeys(backups)}`]),
    ...earlierTargets.map(describeEarlierTarget),
  ];
}

/** Kept losses that are named for one store. Teams with `keepLostFor` may have one for each day. */
const LOSSES_SHOWN = 5;

function removedIn({ keptLosses = {} }: Pick<Backups, 'keptLosses'> = {}): string[] {
  const items = lossItems(firstLosses(keptLosses, LOSSES_SHOWN)).map((item) => `- ${item}`);
  return items.length === 0 ? [] : ['no longer in the latest backup, but kept for a time:', ...items];
}

function keyRehearsalIn({ openedWithKeys: last }: Pick<Backups, 'openedWithKeys'> = {}, now: Date): string[] {
  if (last === undefined) return [];
  return [`with unseal keys: level ${last.level} of 4, ${ageOf(last.time, now)} ago, ID ${shortId(last.backup)}`];
}

function rehearsalIn({ rehearsal, openedWithKeys }: Partial<Backups> = {}, now: Date): string[] {
  if (rehearsal === undefined) return [];
  const { time, level = 0, message = '', lastFailure, notTried = [], older } = rehearsal;
  const never = openedWithKeys === undefined ? ['no restore has been rehearsed yet'] : [];
  return [
    ...(lastFailure === undefined ? [] : [`last run failed ${ageOf(lastFailure.time, now)} ago (${lastFailure.code})`]),
    ...(time === undefined ? never : [`level ${level} of 4, ${ageOf(time, now)} ago: ${message}`]),
    ...(older === undefined ? [] : [`older backup ${older.result}: ${older.backup}`]),
    ...notTried.map((what) => `not tried: ${what}`),
  ];
}

function scheduleIn({ schedule, suspended, nextRun, dueSince }: Backups, now: Date): string {
  if (schedule === undefined) return 'no schedule: made on demand only';
  if (suspended) return 'the schedule is suspended';
  const due = dueSince === undefined ? '' : `; one is due since ${ageOf(dueSince, now)}`;
  return nextRun === undefined
    ? `schedule ${schedule}${due}`
    : `next in ${ageOf(now.toISOString(), new Date(nextRun))} (${nextRun.slice(0, 16).replace('T', ' ')} UTC)${due}`;
}

function upgradeIn({ upgrade }: Overview, now: Date): string[] {
  if (upgrade === undefined || upgrade.phase === 'Complete') return [];
  const { phase, from, to, members = [], failure, started } = upgrade;
  const versions = `${from === undefined ? '' : `from ${from} `}to ${to}`;
  if (phase === 'RolledBack') return [`${versions} was rolled back: ${failure?.message ?? 'new members failed'}`];
  const done = members.filter(({ version, ready }) => ready && version === to).length;
  const state = {
    Waiting: upgrade.rehearsal && upgrade.rehearsal.count === undefined ? 'waits for its rehearsal' : 'waits',
    Snapshot: 'backs up first',
    Members: `${done} of ${members.length} members run it`,
  }[phase];
  return [`${versions}: ${state}, for ${ageOf(started, now)}`];
}

function restoreIn({ restore }: Overview, now: Date): string[] {
  if (restore === undefined) return [];
  const { phase = 'Pending', phaseTime, key, message, cause = message } = restore;
  const since = phaseTime === undefined ? '' : ` for ${ageOf(phaseTime, now)}`;
  // A failed restore is not listed under "What needs attention", so its cause is shown here.
  const lines = [`${restore.name}: ${phase}${since}`, key, phase === 'Failed' ? cause : undefined];
  return lines.filter((line) => line !== undefined);
}

function copiesIn(copies: readonly CopyStatus[], now: Date): string[] {
  return copies.flatMap(({ name, target, reason, latest, count, bytes = 0, dueSince, keptLosses }) => {
    const has = latest === undefined ? 'no backup yet' : `latest backup is ${ageOf(latest.time, now)} old`;
    const state = isFailing(reason) ? reason : dueSince && 'copying';
    return [
      `${name}: ${[has, state].filter(Boolean).join(', ')}`,
      count ? `${count} stored (${formatBytes(bytes)}) in ${target}` : `in ${target}`,
      ...removedIn({ keptLosses }),
    ];
  });
}
