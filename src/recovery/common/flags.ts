/** The flags that `recover` has in both programs. */
import { Failure } from '../../base/failure.ts';
import { requireNewFile } from '../../base/new-file.ts';
import { requirePlainPath, trimSlashes } from '../../base/paths.ts';
import type { CommandChoice } from './doubts.ts';
import { printableName } from './names.ts';
import { UNPRINTABLE } from './paths.ts';

/** The flags that replace the confirmation prompt. */
export interface Consent {
  readonly yes?: boolean | undefined;
  readonly otherCluster?: boolean | undefined;
  readonly allowLostRestrictions?: boolean | undefined;
}

/** The values of {@link RECOVER_FLAGS}. */
export interface RecoverFlags extends Consent {
  readonly recursive?: boolean | undefined;
  /** The destination as the user wrote it, relative to the user's namespace. */
  readonly to?: string | undefined;
  readonly overwrite?: boolean | undefined;
  readonly before?: string | undefined;
  readonly backup?: string | undefined;
  readonly secretVersion?: string | undefined;
  readonly file?: string | undefined;
}

/** The declaration of a flag. */
interface RecoverFlag {
  /** As commander writes it. */
  readonly flags: string;
  readonly description: string;
  /** Whether it decides what is read from the backups, so that the plugin passes it on to the executor. */
  readonly isForSearch?: true;
}

/** The flags of `recover`, in the order of the help. */
export const RECOVER_FLAGS = {
  recursive: {
    flags: '--recursive',
    description: 'recover everything below the path, and enable its engine if that is gone',
    isForSearch: true,
  },
  to: { flags: '--to <path>', description: 'write to this path of OpenBao' },
  overwrite: { flags: '--overwrite', description: 'also replace secrets, policies and roles that differ; never a key' },
  before: {
    flags: '--before <time>',
    description: 'only backups that were finished before a time, such as 2026-12-18T09:30:00Z',
    isForSearch: true,
  },
  backup: {
    flags: '--backup <backup>',
    description: 'only this backup, by its ID or name; default: the latest that has the path',
    isForSearch: true,
  },
  secretVersion: {
    flags: '--secret-version <number>',
    description: 'version to recover, also from an older backup; default: the latest',
    isForSearch: true,
  },
  file: { flags: '--file <path>', description: 'write the values to a new JSON file instead of OpenBao' },
  yes: { flags: '--yes', description: 'do not ask before writing to OpenBao' },
  otherCluster: {
    flags: '--other-cluster',
    description: 'allow a backup of another cluster: for private keys, and to overwrite with --yes',
  },
  allowLostRestrictions: {
    flags: '--allow-lost-restrictions',
    description: 'write even if a restriction would end',
  },
} as const satisfies Record<keyof RecoverFlags, RecoverFlag>;

/** The given flags that the executor needs for its search, as its arguments. */
export function searchArguments(given: RecoverFlags): string[] {
  return Object.entries<RecoverFlag>(RECOVER_FLAGS).flatMap(([name, { flags, isForSearch }]) => {
    const [flag = ''] = flags.split(' ');
    const value = given[name as keyof RecoverFlags];
    if (isForSearch !== true || value === undefined || value === false) return [];
    return value === true ? flag : `${flag}=${value}`;
  });
}

/**
 * What changes in the user's command to make a choice.
 * @param namespace the user's, which `path` is relative to
 */
export function applyChoice(
  choice: CommandChoice,
  typed: RecoverFlags & { readonly path: string },
  namespace: string,
): Pick<RecoverFlags, 'backup' | 'before' | 'secretVersion' | 'to' | 'recursive'> & { readonly path: string } {
  const { backup, version, goneEngine } = choice;
  const path = choice.path?.slice(namespace.length) ?? typed.path;
  const secretVersion = version?.toString() ?? typed.secretVersion;
  const chosen = { path, backup, before: undefined, secretVersion };
  if (choice.path === undefined || !writesInPlace(typed)) return chosen;
  // The destination moves with the engine, and only the recovery of a folder enables one that is gone.
  if (goneEngine === undefined) return { ...chosen, to: typed.to && path };
  return {
    ...chosen,
    path: goneEngine.slice(namespace.length),
    to: undefined,
    recursive: true,
    secretVersion: undefined,
  };
}

function writesInPlace({ path, to = path, file }: RecoverFlags & { readonly path: string }): boolean {
  return file === undefined && to === path;
}

/**
 * Refuses flags that do not go together, and a file that cannot be written, before a search takes its time.
 * @param mayBeItem whether the path may be that of an item. If a secret is found there, call this again.
 * @throws {Failure} `config`
 */
export function requireRecoverFlags(
  { recursive, overwrite, secretVersion, file, to }: RecoverFlags,
  { mayBeItem }: { readonly mayBeItem: boolean },
): void {
  if (to !== undefined) requireValidTo(to, { recursive, file });
  if (recursive === true && secretVersion !== undefined) {
    throw new Failure('config', '--secret-version: works only for one secret', {
      hint: 'Remove it, or --recursive. For a folder as it was earlier, use --before.',
    });
  }
  const hasPlan = recursive === true || to !== undefined || mayBeItem;
  if (overwrite === true && (!hasPlan || file !== undefined)) {
    throw new Failure('config', '--overwrite: works only with --recursive or --to, and without --file', {
      hint: 'Remove it. One secret is overwritten after you confirm, and a file never is.',
    });
  }
  if (file !== undefined) requireNewFile(file);
}

/** Refuses a `--to` that is wrong on any server. */
function requireValidTo(to: string, { recursive, file }: RecoverFlags): void {
  if (file !== undefined)
    throw invalidTo('does not work with --file', 'Use --to to write to the server, or --file for a file.');
  if (trimSlashes(to) === '')
    throw invalidTo('needs a path', 'Write it as for bao kv put, such as secret/app/db-recovered.');
  if (UNPRINTABLE.test(to)) {
    throw invalidTo(
      `${printableName(to)} has a character that is not printable`,
      'Remove line breaks, tabs and invisible characters.',
    );
  }
  requirePlainPath(to);
  if (to.endsWith('/') && recursive !== true)
    throw invalidTo(`${to} is a folder`, 'Add the name of the secret, or --recursive to recover a folder.');
}

/** The failure for a value of `--to`. */
export function invalidTo(problem: string, hint: string): Failure {
  return new Failure('config', `--to: ${problem}`, { hint });
}

/** The end of a hint, for what cannot go back to its own path. */
export const ELSEWHERE = 'For another path, use --to=PATH, or for only the values, --file=NEW-FILE.';
