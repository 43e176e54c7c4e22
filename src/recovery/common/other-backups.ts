/** What a result says about the backups that it is not from. */
import type { Origin } from '../../api/recovered.ts';
import { shellWord } from '../../base/shell.ts';

/** Why other backups may have later values. */
export function warningsAboutBackup({
  damaged,
  moved = [],
  rolledBackTo,
  passedOver,
}: Pick<Origin, 'damaged' | 'moved' | 'rolledBackTo' | 'passedOver'>): string[] {
  return [
    ...(rolledBackTo === undefined
      ? []
      : [
          'a restore of another backup has discarded the data of this one. ' +
            `For the restored values, use --backup=${shellWord(rolledBackTo)}`,
        ]),
    ...(passedOver === undefined
      ? []
      : [
          'a restore has discarded the data of a newer backup. ' +
            `For the values from before that restore, use --backup=${shellWord(passedOver)}`,
        ]),
    ...moved
      .slice(0, 1)
      .map((key) => `${key} is newer, and has this engine at another path: for a later value, use that path`),
    ...damaged.map((key) => `${key} is newer, but damaged or unreadable: it may have had a later value`),
  ];
}

/** Names the backups that a search has left out. @param keys at least one, in the order of the search */
export function describeUnread(keys: readonly string[]): string {
  const which = keys.length === 1 ? `1 other backup was` : `${keys.length} other backups were`;
  return `${which} not read, from ${keys[0]} back. To search there, add --before or --backup.`;
}
