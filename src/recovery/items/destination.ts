/** Where items go in the live server, and whether that mount can take them. */
import { cliOf } from '../../api/product.ts';
import type { RecoveredItems } from '../../api/recovered-items.ts';
import type { Values } from '../../archive/opened-backup.ts';
import { Failure } from '../../base/failure.ts';
import { shellWord } from '../../base/shell.ts';
import { isOlder } from '../../base/version.ts';
import { secretPath } from '../common/paths.ts';
import type { ItemKind, ItemTarget } from '../kinds/kind.ts';
import { kindsOf } from '../kinds/kinds.ts';
import type { ServerIdentity } from '../live/identity.ts';
import { isSameMount, type LiveEngine, liveEngines, MissingPlace, mountPath, resolvePath } from '../live/mounts.ts';
import { requireUnmoved } from '../live/moved-engine.ts';
import type { LiveSession } from '../live/permissions.ts';
import type { LiveServer, Place } from '../live/server.ts';
import { planTuning, type TuningPlan } from '../live/tuning.ts';
import { itemKindOf } from './kind-of.ts';

/** The mount that gets the items. */
export interface ItemDestination extends Omit<ItemTarget, 'live' | 'log'> {
  /** Whether the items go from Vault into OpenBao, which lacks some of Vault's fields whatever the user does. */
  readonly isMove?: boolean | undefined;
  readonly type: string;

  /** `enable`: no secrets engine is there, and one is enabled with the settings of the backup. */
  readonly action: 'keep' | 'enable';
  readonly enable?: Values | undefined;
  /** With `--to`: that path from the root namespace. A folder has a trailing slash. */
  readonly to?: string | undefined;
  /** The name that `--to` gives one item. */
  readonly name?: string | undefined;
}

/** Matches a name without a slash. Below an item are other endpoints, which a name with a slash would reach. */
const ONE_SEGMENT = /^[^/]+$/;

/**
 * Finds the mount for some items. Changes nothing.
 * @param typed the value of `--to`; the default is the path of the backup
 * @throws {Failure} `config` if the mount has another type, was moved, or cannot be enabled; `server-forbidden` if the
 * token may not
 */
export async function findDestination(
  session: LiveSession,
  found: RecoveredItems,
  typed: string | undefined,
): Promise<ItemDestination> {
  const { live } = session;
  const { type, enable } = found;
  const { wantedMount, to, name } = wantedPlace(found, typed && secretPath(live.namespace, typed));
  const { namespace, mount: there, rest } = await resolvePath(live, wantedMount.slice(0, -1));
  // The name of a namespace that is gone must not become part of the path of an engine.
  if (there === undefined && wantedMount.startsWith(found.namespace) && namespace.length < found.namespace.length)
    throw new MissingPlace({ ...found, mount: wantedMount.slice(found.namespace.length) }, { path: found.namespace });
  if (to === undefined) await requireAsInBackup(live, found, namespace);
  if (there === undefined) {
    const destination = {
      namespace,
      mount: `${rest}/`,
      type,
      enable,
      to,
      name,
      action: 'enable',
      isGone: true,
    } as const;
    await requireCanEnable(session, destination);
    return destination;
  }
  if (rest !== '' || !isOfType(there, type)) throw otherMount(found, wantedMount, namespace, there);
  const isOwn = there.uuid !== undefined && there.uuid === found.mountId;
  return { namespace, mount: there.path, type, to, name, action: 'keep', there, isOwn };
}

function wantedPlace(
  found: RecoveredItems,
  path: string | undefined,
): { wantedMount: string; to?: string; name?: string } {
  if (path === undefined) return { wantedMount: found.namespace + found.mount };
  const to = found.path.endsWith('/') ? `${path}/` : path;
  return { to, ...splitDestination(found, to) };
}

/** Whether a live mount can take the items of a type. One sort of mount can have two names, as `jwt` and `oidc`. */
function isOfType({ type: live = '' }: LiveEngine, type: string): boolean {
  return kindsOf(type).some(({ types }) => types.includes(live.replace(/^ns_/, '')));
}

/**
 * Splits the path of `--to` into the mount and, for one item, its name. A folder keeps its place in the mount, and one
 * item its folder.
 */
function splitDestination(found: RecoveredItems, to: string): { wantedMount: string; name?: string } {
  const below = found.path.slice((found.namespace + found.mount).length);
  const [item] = [...found.items, ...found.unreadable];
  const kind = item && itemKindOf(found, item);
  const refuse = (form: string): never => {
    throw new Failure('config', `--to: ${to} is not a path of the same kind as ${found.path}`, {
      hint: `Write it as ${form}, where MOUNT is ${found.mount.slice(0, -1)} or another of the same type.`,
    });
  };
  if (found.path.endsWith('/') || kind === undefined) {
    if (!to.endsWith(`/${below}`)) refuse(`MOUNT/${below}`);
    return { wantedMount: to.slice(0, to.length - below.length) };
  }
  const end = to.lastIndexOf(`/${kind.folder}`) + 1;
  const name = to.slice(end + kind.folder.length);
  const isValid = kind.folder + name === below || (kind.names ?? ONE_SEGMENT).test(name);
  if (end === 0 || !isValid) refuse(formOfPath(kind));
  return { wantedMount: to.slice(0, end), name: kind.isLowerCase === true ? name.toLowerCase() : name };
}

function formOfPath({ folder, names }: ItemKind): string {
  return `MOUNT/${folder}NAME${names === undefined ? '' : ` with a NAME that matches ${String(names)}`}`;
}

/**
 * Refuses a mount that is not where the backup has it. Without `--to`, items must not land in another namespace, or
 * beside an engine that has moved.
 */
async function requireAsInBackup(live: LiveServer, found: RecoveredItems, namespace: string): Promise<void> {
  const { mount } = found;
  if (namespace !== found.namespace) {
    if (namespace.length < found.namespace.length) throw new MissingPlace(found, { path: found.namespace });
    const message = `${found.namespace}${mount}: belongs to the namespace ${namespace} now, but not in the backup`;
    throw new Failure('config', message, { hint: 'To write to that namespace or another path, add --to.' });
  }
  const below = found.path.slice((namespace + mount).length);
  await requireUnmoved(
    live,
    found,
    await liveEngines(live, namespace),
    (moved) =>
      `To write it there, add --to=${shellWord((moved.namespace + moved.path + below).slice(live.namespace.length))}`,
  );
}

function otherMount({ type }: RecoveredItems, path: string, namespace: string, there: LiveEngine): Failure {
  const is = `${namespace}${there.path} of type ${plainType(there.type ?? 'unknown')}`;
  return new Failure(
    'config',
    `${path}: nothing was written, because it is not of type ${plainType(type)}: OpenBao has ${is}`,
    {
      hint: type.startsWith('auth/')
        ? 'Name an auth method of that type with --to.'
        : 'Name another path with --to. A secrets engine is enabled there if none exists.',
    },
  );
}

function plainType(type: string): string {
  return type.replace(/^auth\//, '');
}

async function requireCanEnable({ permissions }: LiveSession, destination: ItemDestination): Promise<void> {
  if (destination.enable === undefined || destination.mount.startsWith('auth/')) throw new MissingPlace(destination);
  const lacks = mountPath(destination);
  if (!(await permissions.allow('update', lacks))) throw new MissingPlace(destination, { lacks });
}

/** How the live server relates to the one that made the backup. */
export function relationOf(
  { maker }: RecoveredItems,
  { program }: ServerIdentity,
): Pick<ItemDestination, 'mayLackFields' | 'isMove' | 'program'> {
  const isSameProduct = (maker.product ?? 'openbao') === program?.product;
  return {
    program: cliOf(program?.product),
    mayLackFields: !isSameProduct || isOlder(program.version, maker.version),
    isMove: maker.product === 'vault' && program?.product === 'openbao',
  };
}

/**
 * The tuning of the mount, unless only some items are copied into it.
 * @returns undefined if nothing differs
 */
export async function planItemTuning(
  session: LiveSession,
  found: RecoveredItems,
  { namespace, mount }: Place,
  overwrite: boolean,
): Promise<TuningPlan | undefined> {
  const isWhole = found.path === found.namespace + found.mount;
  const isInPlace = isSameMount(found, { namespace, mount });
  if (!isWhole && !isInPlace) return undefined;
  const tuned = { namespace, mount, mountId: found.mountId, isWhole, isInPlace };
  return planTuning(session, tuned, found.enable ?? found.authSettings, overwrite);
}
