/** What a restore, whole or partial, does in other systems, such as a database. Every plan takes it from here. */
import type { PartialItem } from '../../api/partial-restore.ts';
import { WITH_STATIC_ROLES } from '../../archive/engine-storage.ts';
import type { StateSummary } from '../../archive/state.ts';

/** The effects, each as a sentence about the engines that have it. */
const EFFECTS = {
  leases: (engines: string): string =>
    `The leases of ${engines} end when the backup says, even if they were renewed since. ` +
    'Their users are then dropped, while applications use them. Later leases are forgotten, and cannot be renewed.',
  passwords: (engines: string): string =>
    `The passwords of ${engines} are those of the backup. ` +
    'A password that was rotated since, for example by rotate-root, no longer works.',
  rotation: (engines: string): string =>
    `The static roles of ${engines} rotate their passwords again, at once if that is overdue.`,
};

const NO_UNDO = 'The undo does not reach other systems: a user who was dropped, or a password that was set, stays so.';

/** The engines that have each effect, as a sentence names them. */
type Affected = Partial<Record<keyof typeof EFFECTS, string | false | undefined>>;

/** The built-in types of mounts that keep passwords of other systems, and may have changed them. */
const ROTATING: ReadonlySet<string | undefined> = new Set([...WITH_STATIC_ROLES, 'aws', 'azure', 'gcp']);
/** Without keys, a backup does not show the paths of its engines. */
const UNNAMED = 'engines for databases and other systems';

function describe(affected: Affected): string[] {
  const sentences = Object.entries(EFFECTS).flatMap(([effect, sentence]) => {
    const engines = affected[effect as keyof Affected];
    return engines ? sentence(engines) : [];
  });
  return sentences.length === 0 ? [] : [...sentences, NO_UNDO];
}

/** The effects of a whole restore of a backup, in sentences. */
export function outsideOfWhole({ reachesOutside, hasStaticRoles }: StateSummary): string[] {
  if (reachesOutside !== true) return [];
  return describe({ leases: UNNAMED, passwords: 'those engines', rotation: hasStaticRoles && 'those engines' });
}

/** The effects of a whole restore of a backup that nobody has read yet, in sentences. */
export function outsideOfUnread(): string[] {
  return describe({ leases: `any ${UNNAMED}`, passwords: 'those engines' });
}

/** The effects of a partial restore, in sentences. It leaves all leases as they are. */
export function outsideOfPartial(items: readonly PartialItem[]): string[] {
  const engines = items.filter(({ kind, type }) => kind === 'engine' && ROTATING.has(type));
  const paths = (some: readonly PartialItem[]): string => some.map(({ path }) => path).join(', ');
  return describe({ passwords: paths(engines), rotation: paths(engines.filter(({ staticRoles }) => staticRoles)) });
}
