/** Asks the live server what has become of the mount and the namespaces of a backup. */
import * as z from 'zod';
import type { Loss, LostMount, PlaceState } from '../../api/named-loss.ts';
import type { Origin, SecretLocation } from '../../api/recovered.ts';
import type { Servers } from '../../ways-back/choose.ts';
import { identifyServer } from '../live/identity.ts';
import { allMounts, type LiveEngine, liveEngines } from '../live/mounts.ts';
import type { LiveSession } from '../live/permissions.ts';
import { unlessAborted } from '../live/requests.ts';
import type { LiveServer } from '../live/server.ts';
import { lossAt } from './loss-at.ts';

/** A mount of a backup. */
export interface MountOfBackup
  extends Omit<LostMount, 'state'>, Pick<SecretLocation, 'mountId'>, Pick<Origin, 'namespaceIds'> {}

/**
 * The loss of a path, with what is left around it.
 * @param rest as for {@link lossAt}
 * @param ownPaths API paths in the mount that the run needs. A server shows a mount to a token with any right in it
 */
export async function findLoss(
  session: LiveSession,
  mount: MountOfBackup,
  rest: string,
  ownPaths: readonly string[] = [],
): Promise<Loss> {
  const { live, permissions } = session;
  const seen = await liveEngines(live, mount.namespace).catch(unlessAborted(live));
  const table = mount.mount.startsWith('auth/') ? 'auth' : 'mounts';
  const all = await allMounts(live, mount.namespace, table).catch(unlessAborted(live));
  const may = await permissions.readAll(ownPaths);
  const lostNamespace = await findLostNamespace(live, mount);
  const wouldShow = all !== undefined || (seen !== undefined && ownPaths.some((path) => may('read', path)));
  const state = lostNamespace?.state === 'gone' ? 'gone' : stateAmong(all ?? seen, mount, wouldShow);
  return { ...lossAt({ ...mount, state }, rest), lostNamespace };
}

/**
 * What has become of a mount.
 * @param isComplete whether `engines` would have it if it existed
 */
export function stateAmong(
  engines: readonly LiveEngine[] = [],
  { mount, mountId }: Pick<MountOfBackup, 'mount' | 'mountId'>,
  isComplete: boolean,
): PlaceState {
  const there = engines.find(({ path }) => path === mount);
  if (there === undefined) return isComplete ? 'gone' : 'unknown';
  return mountId === undefined || there.uuid === undefined || there.uuid === mountId ? 'exists' : 'replaced';
}

/** Finds the outermost namespace that is gone, or another now. A token cannot tell for those above its own. */
export async function findLostNamespace(
  live: LiveServer,
  { namespace, namespaceIds = {} }: Pick<MountOfBackup, 'namespace' | 'namespaceIds'>,
): Promise<Loss['lostNamespace']> {
  for (const { index } of namespace.matchAll(/\//g)) {
    const path = namespace.slice(0, index + 1);
    const engines = await liveEngines(live, path).catch(unlessAborted(live));
    const id = namespaceIds[path];
    const liveId = engines?.find((each) => each.path === 'cubbyhole/')?.uuid;
    if (id !== undefined && liveId !== undefined && id !== liveId) return { path, state: 'replaced' };
    if (engines === undefined && (await lacksNamespace(live, path))) return { path, state: 'gone' };
  }
  return undefined;
}

/** Whether the parent of a namespace says that it has none of that name. One that is sealed or locked is not gone. */
async function lacksNamespace(live: LiveServer, path: string): Promise<boolean> {
  const entry = path.replace(/([^/]+)\/$/, 'sys/namespaces/$1');
  const { node, token, signal } = live;
  const reading = node.request('GET', entry, { token, signal }).then((response) => response === undefined);
  return (await reading.catch(unlessAborted(live))) === true;
}

const sealSchema = z.object({ type: z.string() });

/** What the ways back need to know of the live servers. @param clusterId that of the backup */
export async function readServers(live: LiveServer, clusterId: string | undefined): Promise<Servers> {
  const { node, signal, product, cluster } = live;
  const seal = await node.request('GET', 'sys/seal-status', { signal }).catch(unlessAborted(live));
  return {
    product,
    isShamir: sealSchema.safeParse(seal).data?.type === 'shamir',
    isExternal: cluster?.isExternal,
    isForeignBackup: (await identifyServer(live, clusterId)).isOther,
  };
}
