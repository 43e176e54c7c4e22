import { flagsTo } from '../connection/access.ts';
import type { Overview } from '../diagnosis/overview.ts';
import { describeUnchecked } from './attention.ts';
import { ageOf, table, wrap } from './text.ts';

/** Formats clusters as a table. `typed` are the flags for a suggested command. */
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
  const unhealthy = overviews.find(({ state }) => state === 'needs attention');
  const { name = '', namespace = '' } = unhealthy ?? {};
  const more =
    unhealthy && `What to do: kubectl openbao status ${name} ${flagsTo(namespace, typed).join(' ')}`;
  const unchecked = [...new Set(overviews.flatMap((overview) => overview.unchecked))];
  const notes = [
    ...unchecked.map((what) => wrap(describeUnchecked(what), 11, 'Unchecked:')),
    ...(more === undefined ? [] : [more]),
  ];
  return [table([heads, ...rows]), ...(notes.length === 0 ? [] : ['', ...notes])].join('\n');
}
