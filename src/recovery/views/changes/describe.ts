/** How both programs show the result of `changes`. */
import type { ChangesProgress, Ending, Followed, PathChange, PathChanges } from '../../../api/changes.ts';
import { nameOf } from '../../../archive/backup-names.ts';
import { printable } from '../../../base/layout.ts';
import { formatTime } from '../../../base/units.ts';
import { joinWords, note, toned, type Words, words } from '../../../base/words.ts';
import { printableName } from '../../common/names.ts';
import { isFound } from './failures.ts';

/** What a command has to recover. */
export interface Recovery {
  /** From the root namespace. */
  readonly path: string;
  readonly recursive: boolean | undefined;
  /** Set for an item, which `recover` leaves as it is if the live one differs. A KV secret gets a new version. */
  readonly overwrite?: boolean | undefined;
  /** Its object key. */
  readonly backup: string;
  readonly secretVersion: string | undefined;
}

/** A result in which each change has the command that recovers its values. It is the JSON output. */
export interface ShownChanges extends PathChanges {
  readonly changes: readonly (PathChange & { readonly command?: string | undefined })[];
}

/** Adds the commands to a result. */
export function withCommands(
  { result, locations }: Pick<Followed, 'result' | 'locations'>,
  commandFor: (recovery: Recovery) => string,
): ShownChanges {
  const { onlyWithMount, path } = result;
  const what = {
    path: onlyWithMount ?? path,
    recursive: onlyWithMount === undefined ? undefined : true,
    overwrite: locations.length === 0 || undefined,
  };
  const changes = result.changes.map((change) => {
    const { backup, version, path: there = what.path } = change.recoverFrom ?? {};
    if (backup === undefined) return change;
    return { ...change, command: commandFor({ ...what, path: there, backup, secretVersion: version?.toString() }) };
  });
  return { ...result, changes };
}

/** The line that is shown before a backup is read. */
export function describeProgress({ backup, number, total }: ChangesProgress): string {
  return `looking into ${printable(nameOf(backup))} (backup ${number} of ${total})`;
}

/** The changes, each with its command, and the backups that were not read. */
export function describePathChanges(result: ShownChanges): Words {
  const { unread, otherCluster } = result;
  const notRead = unread.map(({ backup, problem }) => words`  ${printable(nameOf(backup))}: ${problem}`);
  const other = otherCluster && nameOf(otherCluster);
  const blocks = [
    isFound(result) ? [toned('heading', heading(result))] : [],
    isFound(result) ? result.changes.flatMap(describeChange) : [],
    unread.length === 0 ? [] : [toned('warning', 'Not read:'), ...notRead],
    other === undefined
      ? []
      : [note(`the backups of another cluster were not read. To follow that one, use --backup=${other}`)],
  ];
  return joinWords(
    blocks.filter(({ length }) => length > 0).map((lines) => joinWords(lines, '\n')),
    '\n\n',
  );
}

function heading({ path, backups }: PathChanges): string {
  const first = backups[0]?.time ?? '';
  const last = backups.at(-1)?.time ?? first;
  if (backups.length === 1) return `${path} in the backup of ${timeOf(last)}`;
  return `${path} in ${backups.length} backups, from ${timeOf(first)} to ${timeOf(last)}`;
}

function describeChange(change: ShownChanges['changes'][number]): Words[] {
  const { command, recoverFrom } = change;
  return [
    words`${toned('heading', describeWhen(change))}: ${describeWhat(change)}`,
    ...(recoverFrom?.isDiscarded === true ? ['  Only backups that a restore has discarded have these values:'] : []),
    ...(command === undefined ? [] : [`  ${command}`]),
  ];
}

const timeOf = (time: string): string => formatTime(new Date(time));

function describeWhen({ time, after, before = '' }: PathChange): string {
  if (time !== undefined) return timeOf(time);
  return after === undefined ? `before ${timeOf(before)}` : `between ${timeOf(after)} and ${timeOf(before)}`;
}

const ENDINGS: Readonly<Record<Ending, string>> = {
  deleted: 'deleted',
  destroyed: 'its latest version was destroyed',
  removed: 'removed',
  unmounted: 'vanished with its mount or namespace',
};

function describeWhat({ change, version, lastVersion, fields, restored = '' }: PathChange): string {
  if (change === 'restore') return `backup ${printable(nameOf(restored))} was restored`;
  if (change in ENDINGS) return ENDINGS[change as Ending];
  const numbers = lastVersion === undefined ? `version ${version}` : `versions ${version} to ${lastVersion}`;
  return `${change}${version === undefined ? '' : ` (${numbers})`}: ${describeFields(fields)}`;
}

function describeFields(fields: PathChange['fields']): string {
  if (fields === undefined) return 'no backup that was read has the values';
  const signed = (sign: string, names: readonly string[]): string[] => names.map((name) => sign + printableName(name));
  const all = [...signed('~', fields.changed), ...signed('+', fields.added), ...signed('-', fields.removed)];
  return all.join(', ') || 'no field differs from the last known values';
}
