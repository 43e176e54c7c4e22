/** The flags of a partial restore, which the executor and the plugin both take. */
import type { PartialPlan, PartialSelection } from '../../api/partial-restore.ts';
import { Failure } from '../../base/failure.ts';
import { firstNames } from '../../base/first-names.ts';
import { printable } from '../../base/layout.ts';
import { cleanPath } from './paths.ts';

/** The declarations of the flags of a partial restore. */
export const PARTIAL_FLAGS = [
  {
    flags: '--only <path>',
    description:
      'experimental: restore only this lost engine, auth/METHOD, namespace, sys/policies/acl/NAME or identity; ' +
      'can be repeated',
    isRepeatable: true,
  },
  {
    flags: '--only-missing',
    description: 'experimental: restore only the mounts, namespaces, policies and identities that are gone',
  },
  {
    flags: '--reset <path>',
    description:
      'experimental: put this engine or auth/METHOD back to the backup, and discard its later changes; can be repeated',
    isRepeatable: true,
  },
  { flags: '--except <path>', description: 'leave this out of what is missing; can be repeated', isRepeatable: true },
  { flags: '--allow-lost-writes', description: 'continue a partial restore although clients write meanwhile' },
  {
    flags: '--allow-lost-restrictions',
    description:
      'continue although logins come back without an MFA, a restricting policy or a disabled entity of the backup',
  },
] as const;

/** The values of {@link PARTIAL_FLAGS}. */
export interface PartialFlags {
  readonly only?: readonly string[] | undefined;
  readonly onlyMissing?: boolean | undefined;
  readonly reset?: readonly string[] | undefined;
  readonly except?: readonly string[] | undefined;
  readonly allowLostWrites?: boolean | undefined;
  readonly allowLostRestrictions?: boolean | undefined;
  readonly managed?: readonly string[] | undefined;
  readonly preRestoreBackup?: string | undefined;
  readonly plan?: string | undefined;
}

/** The flags of a whole restore that a partial one refuses, and why. */
const REFUSED = [
  ['force', '--force', 'A partial restore takes only a backup of the same cluster, and waives no check.'],
  ['skipBackup', '--skip-backup', 'A partial restore always backs up the current data first.'],
  ['takeOver', '--take-over', 'A partial restore continues the data that the servers have.'],
] as const;
/**
 * The flags that only a partial restore takes. Without a selection, these would stand beside a restore of everything.
 */
const DEPENDENT = [
  ['except', '--except'],
  ['allowLostWrites', '--allow-lost-writes'],
  ['allowLostRestrictions', '--allow-lost-restrictions'],
  ['managed', '--managed'],
  ['preRestoreBackup', '--pre-restore-backup'],
  ['plan', '--plan'],
] as const;

/**
 * What the flags of `restore` select; undefined for a whole restore.
 * @param namespaceOf gives the user's namespace. Paths are relative to it, and `--only-missing` stays within it.
 * @throws {Failure} `config`
 */
export function partialSelectionOf(
  flags: PartialFlags & Partial<Readonly<Record<(typeof REFUSED)[number][0], unknown>>>,
  namespaceOf: () => string,
): PartialSelection | undefined {
  const isPartial = selectsPart(flags);
  const stray = (isPartial ? REFUSED : DEPENDENT).find(([name]) => Boolean(flags[name]));
  if (stray !== undefined) {
    const [, name, why = 'Without those, restore replaces all data.'] = stray;
    const problem = isPartial ? 'cannot be combined with' : 'needs';
    throw new Failure('config', `${name}: ${problem} --only, --only-missing or --reset`, { hint: why });
  }
  return isPartial ? selectionIn(flags, namespaceOf()) : undefined;
}

/** The path of an ACL policy, also in its older form. Servers store its name in lower case. */
const ACL_POLICY = /(?<=^|\/)sys\/(?:policies\/acl|policy)\/(.+)/;

function selectionIn(flags: PartialFlags, namespace: string): PartialSelection {
  const { only = [], reset = [], except = [], managed = [], onlyMissing = false } = flags;
  const resolve = (name: string, paths: readonly string[]): string[] =>
    paths.map(cleanPath).map((path) => {
      if (path !== '')
        return namespace + path.replace(ACL_POLICY, (_all, own: string) => `sys/policies/acl/${own.toLowerCase()}`);
      throw new Failure('config', `${name}: the path is empty`, { hint: 'Write it as in secret/ or auth/userpass/.' });
    });
  const within = onlyMissing && namespace !== '' ? [cleanPath(namespace)] : [];
  const selection = {
    only: [...new Set([...within, ...resolve('--only', only)])],
    onlyMissing: onlyMissing && namespace === '',
    reset: resolve('--reset', reset),
    except: resolve('--except', except),
    managed,
  };
  const both = selection.except.find((path) => [...selection.only, ...selection.reset].includes(path));
  if (both === undefined) return selection;
  throw new Failure('config', `--except: ${both} is also named to be restored`, { hint: 'Remove one of the two.' });
}

/** Whether flags ask for a partial restore. */
export function selectsPart({ only, onlyMissing, reset }: PartialFlags): boolean {
  return (only ?? reset) !== undefined || onlyMissing === true;
}

/**
 * Refuses a plan that weakens access, unless that is allowed.
 * @throws {Failure} `restore-refused`
 */
export function requireRestrictionsKept({ lostReferences = [] }: PartialPlan, flags: PartialFlags): void {
  const paths = [...new Set(lostReferences.flatMap(({ path, restricts }) => (restricts ? path : [])))];
  if (paths.length === 0 || flags.allowLostRestrictions === true) return;
  const message = `nothing was restored: restrictions of the backup would not hold: ${firstNames(paths, 5)}`;
  throw new Failure('restore-refused', printable(message), {
    hint:
      'Restore what is gone as well, and put back a changed policy with recover and --overwrite. ' +
      'Or add --allow-lost-restrictions (spec.partial.allowLostRestrictions), and correct these right afterwards.',
  });
}
