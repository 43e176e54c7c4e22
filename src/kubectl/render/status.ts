import type { Advice } from '../diagnosis/commands-by-reason.ts';
import type { Backups, Overview } from '../diagnosis/overview.ts';
import { formatBytes } from '../../base/units.ts';
import { flagsTo } from '../state/cluster-state.ts';
import { ageOf, breakCommand, table, wrap } from './text.ts';

/** Columns before what is said about each part. */
const LABEL = 10;

/** All there is to say of a cluster, in lines that fit a terminal. */
export function describeCluster(overview: Overview, now: Date): string {
  const { name, namespace, state, attention, unseen } = overview;
  const part = (label: string, lines: readonly string[]): string[] =>
    lines.map((line, index) => wrap(printable(line), LABEL, index === 0 ? label : ''));
  return [
    `${name} in the namespace ${namespace}: ${state}`,
    '',
    ...(overview.servers
      ? part('Servers', serversIn(overview, overview.servers))
      : [...part('Members', membersIn(overview)), ...part('Seal', [sealIn(overview)])]),
    ...part('TLS', certificateIn(overview, now)),
    ...part('Backups', backupsIn(overview.backups, now)),
    ...part('Rehearsal', rehearsalIn(overview.backups?.rehearsal, now)),
    ...part('Upgrade', upgradeIn(overview, now)),
    ...part('Restore', restoreIn(overview, now)),
    ...(unseen.length === 0 ? [] : part('Not shown', [`you may not list ${unseen.join(' and ')}`])),
    ...(attention.length === 0 ? [] : ['', 'What needs attention', ...attention.map(describeAdvice)]),
  ].join('\n');
}

/** Messages quote servers, whose control characters must not reach the terminal. */
const printable = (text: string): string => text.replace(/\p{Cc}/gu, ' ');

/** One thing to do: what is wrong, then commands that can be copied. */
export function describeAdvice({ says, commands }: Advice, index: number): string {
  const lines = commands.map((command) => breakCommand(command, '     '));
  return ['', wrap(printable(says), 3, `${index + 1}.`), ...lines].join('\n');
}

/** Several clusters, one on each line. `typed` are the flags that led to them. */
export function describeClusters(
  overviews: readonly Overview[],
  now: Date,
  typed: readonly string[] = [],
): string {
  const readyIn = ({ servers, members, wanted, unseen }: Overview): string =>
    servers
      ? (servers.unsealed ?? '?')
      : `${unseen.includes('pods') ? '?' : members.filter(({ ready }) => ready).length}/${Math.max(wanted, members.length)}`;
  const rows = overviews.map((overview) => {
    const { namespace, name, version, backups, state } = overview;
    return [
      namespace,
      name,
      readyIn(overview),
      version ?? '-',
      backups?.latest === undefined ? 'none' : ageOf(backups.latest.time, now),
      state,
    ];
  });
  const heads = ['NAMESPACE', 'NAME', 'READY', 'VERSION', 'BACKUP', 'STATE'];
  const troubled = overviews.find(({ state }) => state === 'needs attention');
  const { name = '', namespace = '' } = troubled ?? {};
  const more =
    troubled && `What to do: kubectl openbao status ${name} ${flagsTo(namespace, typed).join(' ')}`;
  return [table([heads, ...rows]), ...(more === undefined ? [] : ['', more])].join('\n');
}

/** Servers that others run. */
function serversIn(
  { version, leader }: Overview,
  { addresses, unsealed }: NonNullable<Overview['servers']>,
): string[] {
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
  const isPlain = ready === all && members.every((member) => member.version === version);
  return [
    summary.filter(Boolean).join(', '),
    ...(isPlain ? [] : members.map((member) => memberLine(member, version))),
  ];
}

function memberLine(
  { pod, ready, active, sealed, version, trouble }: Overview['members'][number],
  common: string | undefined,
): string {
  const state = sealed === true ? 'sealed' : ready ? 'ready' : 'not ready';
  const reason = trouble?.split(':')[0];
  const parts = [state, active && 'leader', version !== common && version, !ready && reason];
  return `${pod}: ${parts.filter(Boolean).join(', ')}`;
}

function sealIn({ seal, members, unseen }: Overview): string {
  if (unseen.includes('pods')) return seal;
  const namesOf = (state: boolean | undefined): string =>
    members
      .filter(({ sealed }) => sealed === state)
      .map(({ pod }) => pod)
      .join(', ');
  const [sealed, unknown] = [namesOf(true), namesOf(undefined)];
  if (members.length === 0) return `${seal}; no member runs`;
  if (sealed !== '') return `${seal}; sealed: ${sealed}`;
  return unknown === '' ? `${seal}, unsealed` : `${seal}; not known yet: ${unknown}`;
}

function certificateIn({ certificateExpiry: time }: Overview, now: Date): string[] {
  if (time === undefined) return [];
  const expiry = new Date(time);
  return expiry > now
    ? [`certificates expire in ${ageOf(now.toISOString(), expiry)} (${time.slice(0, 10)})`]
    : [`a certificate expired ${ageOf(time, now)} ago`];
}

/** Milliseconds for which vanished backups are mentioned. */
const LOSS_SHOWN = 7 * 24 * 3_600_000;

function lossesIn({ unusable, lastLoss }: Backups, now: Date): string[] {
  const isRecent = lastLoss !== undefined && now.getTime() - Date.parse(lastLoss.time) < LOSS_SHOWN;
  return [
    ...(unusable === undefined
      ? []
      : [`${unusable.reason === 'BackupMissing' ? 'missing' : 'damaged'}: ${unusable.backup}`]),
    ...(isRecent
      ? [`${lastLoss.count} vanished from the bucket, noticed ${ageOf(lastLoss.time, now)} ago`]
      : []),
  ];
}

function backupsIn(backups: Backups | undefined, now: Date): string[] {
  if (backups === undefined) return ['none are made: spec.backup is not set'];
  const { latest, failure, count, bytes, target } = backups;
  return [
    ...lossesIn(backups, now),
    ...(latest === undefined
      ? [backups.unusable ? 'no verified backup' : 'no verified backup yet']
      : [
          `latest ${ageOf(latest.time, now)} ago: verified, ${latest.kind}, ${formatBytes(latest.bytes)}`,
          latest.key,
        ]),
    scheduleIn(backups, now),
    ...(failure === undefined
      ? []
      : [`last run failed ${ageOf(failure.time, now)} ago (${failure.code}): ${failure.message}`]),
    ...(!count || target === undefined
      ? []
      : [`${count} stored${bytes === undefined ? '' : ` (${formatBytes(bytes)})`} in ${target}`]),
  ];
}

function rehearsalIn(rehearsal: Backups['rehearsal'], now: Date): string[] {
  if (rehearsal === undefined) return [];
  const { time, level = 0, message = '', lastFailure, notTried = [] } = rehearsal;
  return [
    ...(lastFailure === undefined
      ? []
      : [`last run failed ${ageOf(lastFailure.time, now)} ago (${lastFailure.code})`]),
    time === undefined
      ? 'no restore has been rehearsed yet'
      : `level ${level} of 4, ${ageOf(time, now)} ago: ${message}`,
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
  const way = `${from === undefined ? '' : `from ${from} `}to ${to}`;
  if (phase === 'RolledBack') return [`${way} was rolled back: ${failure?.message ?? 'new members failed'}`];
  const done = members.filter(({ version, ready }) => ready && version === to).length;
  const state = {
    Waiting: 'waits',
    Snapshot: 'backs up first',
    Members: `${done} of ${members.length} members run it`,
  }[phase];
  return [`${way}: ${state}, for ${ageOf(started, now)}`];
}

function restoreIn({ restore }: Overview, now: Date): string[] {
  if (restore === undefined) return [];
  const { phase = 'Pending', phaseTime, key } = restore;
  const since = phaseTime === undefined ? '' : ` for ${ageOf(phaseTime, now)}`;
  return [`${restore.name}: ${phase}${since}`, ...(key === undefined ? [] : [key])];
}
