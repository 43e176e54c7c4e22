import { action, commandOf } from '../../advice/actions.ts';
import { ageOf } from '../../base/age.ts';
import { listing, table, WIDTH, wrap } from '../../base/layout.ts';
import { joinWords, toned, type Words } from '../../base/words.ts';
import { flagsTo } from '../connection/access.ts';
import type { Overview } from '../diagnosis/overview.ts';
import { noteUnchecked } from './attention.ts';

const HEADING = ['NAMESPACE', 'NAME', 'READY', 'VERSION', 'BACKUP', 'STATE'];

type Row = readonly [namespace: string, name: string, ready: string, version: string, backup: string, state: string];

/**
 * Formats clusters as a table. On a terminal, names that are too long for it get lines of their own.
 * @param typed the flags for a suggested command
 */
export function describeClusters(
  overviews: readonly Overview[],
  now: Date,
  typed: readonly string[] = [],
  isTerminal = false,
): Words {
  const rows = overviews.map((overview) => rowOf(overview, now));
  const isTooWide = table([HEADING, ...rows])
    .split('\n')
    .some(({ length }) => length > WIDTH);
  const unhealthy = overviews.find(({ state }) => state === 'needs attention');
  const notes = [
    ...[...new Set(overviews.flatMap(({ unchecked }) => unchecked))].map(noteUnchecked),
    ...(unhealthy
      ? [`What to do: ${commandOf(action('status', { cluster: unhealthy.name }), flagsTo(unhealthy.namespace, typed))}`]
      : []),
  ];
  const lines = isTerminal && isTooWide ? rows.flatMap(linesOf) : [listing([HEADING, ...rows], isTerminal)];
  return joinWords([...lines, ...(notes.length === 0 ? [] : ['', ...notes])], '\n');
}

function rowOf(overview: Overview, now: Date): Row {
  const { namespace, name, version = '-', backups, state } = overview;
  const backup = backups?.latest === undefined ? 'none' : ageOf(backups.latest.time, now);
  return [namespace, name, readyIn(overview), version, backup, state];
}

function readyIn({ servers, members, wanted, unseen }: Overview): string {
  if (servers) return servers.unsealed ?? '?';
  const ready = unseen.includes('pods') ? '?' : members.filter((member) => member.ready).length;
  return `${ready}/${Math.max(wanted, members.length)}`;
}

function linesOf([namespace, name, ready, version, backup, state]: Row): Words[] {
  return [
    toned('heading', wrap(`${name} in the namespace ${namespace}`, 0)),
    wrap(`${state}; ready: ${ready}, version: ${version}, backup: ${backup}`, 2),
  ];
}
