/**
 * Why the values that a search has found may not be the last ones that the server had. Nothing is written then, until
 * the user chooses.
 */
import type { Origin, RecoveredSecret } from '../../api/recovered.ts';
import type { RecoveredFolder } from '../../api/recovered-folder.ts';
import type { RecoveredItems } from '../../api/recovered-items.ts';
import { Failure } from '../../base/failure.ts';
import { shellWord } from '../../base/shell.ts';
import { countSecrets, leadingNames, type MaySee } from './names.ts';

/** A way to run the command that leaves no doubt. */
export interface CommandChoice {
  readonly backup: string;
  readonly version?: number | undefined;
  /** From the root namespace; the default is the path that was given. */
  readonly path?: string | undefined;
  /** The engine of `path`, if that is gone. A write needs it back first. */
  readonly goneEngine?: string | undefined;
}

/** The user's command with a choice. */
export type CommandFor = (choice: CommandChoice) => string;

/** What the user has named, as the flags have it. */
export interface Named {
  readonly backup?: unknown;
  readonly secretVersion?: unknown;
}

interface Doubt {
  readonly reason: string;
  /** What else could be meant, and how to get it. */
  readonly other?: readonly [about: string, how: CommandChoice | string] | undefined;
}

/** Describes a choice by its flags, for a caller that does not know the user's command. */
export const flagsFor: CommandFor = ({ backup, version, path }) =>
  [
    `the same command${path === undefined ? '' : ` for ${shellWord(path)}`}, without --before, ` +
      `with --backup=${shellWord(backup)}`,
    ...(version === undefined ? [] : [`--secret-version=${version}`]),
  ].join(' ');

/** Refuses a secret whose value is in doubt. */
export function doubtAboutSecret(secret: RecoveredSecret, named: Named, commandFor: CommandFor): Failure | undefined {
  if (named.backup !== undefined) return undefined;
  const isLatest = named.secretVersion === undefined;
  const doubts = [
    ...(isLatest ? [...ofLostVersion(secret), ...ofNewerBackups(secret)] : []),
    ...ofClone(secret),
    // After a restore, one number can stand for two versions.
    ...(secret.isUndisputed === true ? [] : ofRestore(secret, 'this value')),
  ];
  const version = isLatest ? secret.versions[0]?.version : Number(named.secretVersion);
  return refusal(secret, doubts, version, commandFor);
}

/**
 * Refuses a folder whose values are in doubt. A named backup has no such doubts.
 * @param names the secrets that would be written
 */
export function doubtAboutFolder(
  folder: RecoveredFolder,
  names: readonly string[],
  maySee: MaySee,
  commandFor: CommandFor,
): Failure | undefined {
  const wanted = new Set(names);
  const some = (found: readonly string[]): string => `${countSecrets(found.length)}${leadingNames(found, maySee)}`;
  const discarded = (folder.discarded ?? []).filter((name) => wanted.has(name));
  const outdated = folder.outdated.filter(({ name }) => wanted.has(name));
  const doubts = [
    ...ofNewerBackups(folder),
    ...(names.length === 0 ? [] : ofClone(folder)),
    ...(discarded.length === 0 ? [] : ofRestore(folder, `the values of ${some(discarded)}`)),
    ...[...Map.groupBy(outdated, ({ backup }) => backup)].map(([backup, group]): Doubt => ({
      reason: `a newer backup has a later, deleted version of ${some(group.map(({ name }) => name))}`,
      other: [
        'the deleted versions',
        `first recover each of them without --recursive, with --backup=${shellWord(backup)}`,
      ],
    })),
  ];
  return refusal(folder, doubts, undefined, commandFor);
}

/** Refuses items whose contents are in doubt. They have no times that would show whether a restore has kept them. */
export function doubtAboutItems(found: RecoveredItems, commandFor: CommandFor): Failure | undefined {
  if (found.isNamed) return undefined;
  return refusal(
    found,
    [...ofNewerBackups(found), ...ofClone(found), ...ofRestore(found, 'the backup that has it')],
    undefined,
    commandFor,
  );
}

function ofLostVersion(secret: RecoveredSecret): Doubt[] {
  const lost = lostLatest(secret);
  if (lost === undefined) return [];
  if (secret.lostIn !== undefined) return [{ reason: `${lost}, and no backup that could be read has it` }];
  return [{ reason: lost, other: ['that version', `search older backups with --before=${secret.made}`] }];
}

function ofNewerBackups({ damaged, moved = [], movedTo, goneEngine }: Origin): Doubt[] {
  const ofDamaged: Doubt = {
    reason: `a newer backup is damaged or unreadable, and may have later values: ${damaged.join(', ')}`,
    other: ['the later values', 'try a copy of that backup in another store, if you have one'],
  };
  const ofMoved = (backup: string): Doubt => ({
    reason: `the newer backup ${backup} has this engine at another path`,
    other: [
      'the later values',
      movedTo === undefined ? "use the engine's new path" : { backup, path: movedTo, goneEngine },
    ],
  });
  return [...(damaged.length === 0 ? [] : [ofDamaged]), ...moved.slice(0, 1).map(ofMoved)];
}

function ofClone({ ofOtherServers: backup }: Origin): Doubt[] {
  if (backup === undefined) return [];
  const reason = `the backup that has it may be of a clone: ${backup} is of other servers`;
  return [{ reason, other: ['what those servers had', { backup }] }];
}

function ofRestore({ rolledBackTo, isRestoredSearched }: Origin, what: string): Doubt[] {
  if (rolledBackTo === undefined) return [];
  const other = ['what that restore brought back', { backup: rolledBackTo }] as const;
  const reason = `a restore of ${rolledBackTo} has discarded ${what}`;
  return [{ reason, other: isRestoredSearched === true ? undefined : other }];
}

function refusal(
  { path, backup, made }: Origin & { readonly path: string },
  doubts: readonly Doubt[],
  version: number | undefined,
  commandFor: CommandFor,
): Failure | undefined {
  if (doubts.length === 0) return undefined;
  const found = `${version === undefined ? 'what is' : `version ${version}`} in the backup of ${made}`;
  const choices = [...doubts.map(({ other }) => other), [found, { backup, version }] as const]
    .filter((each) => each !== undefined)
    .map(([about, how]) => `For ${about}:\n  ${typeof how === 'string' ? how : commandFor(how)}`);
  const reasons = doubts.map(({ reason }) => reason).join('. Also, ');
  return new Failure('object-missing', `${path}: nothing was written, because ${reasons}`, {
    hint: choices.join('\n'),
  });
}

/** Says why the latest version of a secret has no values; undefined if it has some. */
export function lostLatest({
  destroyedVersion,
  unreadableVersions: [unreadable = 0] = [],
  versions,
}: RecoveredSecret): string | undefined {
  if (destroyedVersion !== undefined) return `its latest version, ${destroyedVersion}, was destroyed`;
  return unreadable > (versions[0]?.version ?? 0) ? `its latest version, ${unreadable}, is damaged` : undefined;
}
