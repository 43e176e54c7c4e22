import { engineOf, isKv } from '../../api/kv-engine.ts';
import { cliOf } from '../../api/product.ts';
import type { SecretLocation } from '../../api/recovered.ts';
import type { RecoveredFolder } from '../../api/recovered-folder.ts';
import { asFailure, Failure } from '../../base/failure.ts';
import { isSameJson } from '../../base/json.ts';
import { warning, type Words } from '../../base/words.ts';
import { BAO } from '../../printed/bao.ts';
import { ELSEWHERE } from '../common/flags.ts';
import { asFolder, folderPath, type KvPath, toFlag } from '../common/paths.ts';
import { NOT_CHECKED, writeAndCheck } from '../live/checked-write.ts';
import { enableEngine } from '../live/enable.ts';
import { engineAt, type LiveEngine, liveEngines, MissingPlace, mountPath } from '../live/mounts.ts';
import { type MovedEngine, requireUnmoved } from '../live/moved-engine.ts';
import { ignoreForbidden, type LiveSession, type Permissions } from '../live/permissions.ts';
import { isEmptyFolder, requestServer } from '../live/requests.ts';
import type { LiveServer } from '../live/server.ts';
import { hasSettings, lackingSettings, readLiveSettings } from './settings.ts';

/**
 * What happens to the secrets engine of a folder before its secrets are written.
 * - `enable`: it is gone, and is enabled as it was.
 * - `configure`: it was enabled again, is empty and has the default configuration, so it gets that of the backup.
 * - `differs`: it was enabled again and has another configuration, which stays.
 * - `keep`: nothing.
 */
export type EngineAction = 'enable' | 'configure' | 'differs' | 'keep';

/** The engine that a folder needs on the live server. */
type WantedEngine = SecretLocation & Pick<RecoveredFolder, 'settings'>;

/**
 * Compares the secrets engine of a folder with the live one. Changes nothing.
 * @throws {Failure} `config` if it was moved, has another version, another engine is in its place, or its namespace is
 * gone; `server-forbidden` if it is gone and the token may not enable it
 */
export async function planEngine(
  live: LiveServer,
  permissions: Permissions,
  folder: WantedEngine,
): Promise<EngineAction> {
  const { namespace, mount, mountId } = folder;
  const engines = await liveEngines(live, namespace);
  await requireUnmoved(live, folder, engines, (moved) => hintForMoved(live, folder, moved, engines));
  await requireSameNamespace(live, folder);
  const found = (await engineAt(live, folder)) ?? engines?.find(({ path }) => path.startsWith(mount));
  if (found === undefined) {
    if (namespace !== '' && engines === undefined) throw new MissingPlace(folder, { path: namespace });
    await requireRightToEnable(permissions, folder);
    return 'enable';
  }
  requireSameKind(live, folder, found);
  return found.uuid === mountId || folder.engine === 1 ? 'keep' : planConfig(live, permissions, folder);
}

function hintForMoved(
  live: LiveServer,
  folder: WantedEngine,
  moved: MovedEngine,
  engines: readonly LiveEngine[] = [],
): string {
  const { namespace, mount } = folder;
  const { path } = moved;
  const isTaken = engines.some((other) => other.path.startsWith(mount) || mount.startsWith(other.path));
  const move = BAO.moveEngine({ program: cliOf(live.product), namespace, from: path, to: mount });
  const moveBack =
    isTaken || moved.namespace !== namespace || engineOf(moved) !== folder.engine
      ? ''
      : `, or move the engine back: ${move}`;
  const to = toFlag(live.namespace, asFolder({ ...folder, namespace: moved.namespace, mount: path }));
  return `Use the new path if a backup since then has the secrets. Otherwise write them there with ${to}${moveBack}`;
}

function requireSameKind(live: LiveServer, folder: WantedEngine, found: LiveEngine): void {
  const { namespace, mount, mountId, engine } = folder;
  const { path, type = 'kv' } = found;
  const move = BAO.moveEngine({ program: cliOf(live.product), namespace, from: path, to: 'NEW-PATH' });
  const moveAway = `move that engine away first: ${move}`;
  if (path !== mount || !isKv({ type })) {
    const message = `${namespace}${mount}: another secrets engine is in its place: ${namespace}${path} of type ${type}`;
    throw new Failure('config', message, { hint: `To recover into this path, ${moveAway}. ${ELSEWHERE}` });
  }
  if (engineOf(found) === engine) return;
  const message = `${namespace}${mount}: is KV version ${engineOf(found)} now, but version ${engine} in the backup`;
  const to = toFlag(live.namespace, asFolder(folder));
  // Moving an upgraded engine takes its secrets from the applications, and the next run refuses a moved engine.
  const isUpgraded = found.uuid !== undefined && found.uuid === mountId;
  throw new Failure('config', message, {
    hint: isUpgraded
      ? `The engine was upgraded. Use a backup since then if one has the secrets. Otherwise write them there with ${to}`
      : `To write the secrets into that engine, use ${to}. For an engine as in the backup, ${moveAway}`,
  });
}

async function requireRightToEnable(permissions: Permissions, folder: WantedEngine): Promise<void> {
  const { settings } = folder;
  const paths = [mountPath(folder)];
  // A later run would fill an engine that was left with the defaults.
  if (hasSettings(settings.config)) paths.push(configPath(folder));
  for (const lacks of paths) if (!(await permissions.allow('update', lacks))) throw new MissingPlace(folder, { lacks });
}

async function planConfig(live: LiveServer, permissions: Permissions, folder: WantedEngine): Promise<EngineAction> {
  const wanted = folder.settings.config;
  const stored = await readLiveSettings(live, configPath(folder)).catch(ignoreForbidden);
  if (isSameJson(stored ?? {}, wanted)) return 'keep';
  if (!isSameJson(stored, {}) || !(await permissions.allow('update', configPath(folder)))) return 'differs';
  // max_versions and delete_version_after would remove versions of the secrets that are there.
  const isEmpty = await isEmptyFolder(live, folderPath({ ...folder, name: '' })).catch(ignoreForbidden);
  return isEmpty === true ? 'configure' : 'differs';
}

function configPath({ namespace, mount }: WantedEngine): string {
  return `${namespace}${mount}config`;
}

/**
 * Does what {@link planEngine} has planned, if that still applies. OpenBao refuses to enable an engine at a path that
 * is in use.
 * @throws {Failure} `config` if the engine has changed since the plan
 */
export async function applyEngine(
  { live, permissions }: LiveSession,
  folder: WantedEngine,
  planned: EngineAction,
  log: (line: Words) => void,
): Promise<void> {
  const { namespace, mount, settings } = folder;
  if ((await planEngine(live, permissions, folder)) !== planned) {
    throw new Failure(
      'config',
      `${namespace}${mount}: the secrets engine was changed in the meantime, and nothing was written`,
      {
        hint: 'Run the command again to see what it is now.',
      },
    );
  }
  if (planned !== 'enable' && planned !== 'configure') return;
  if (planned === 'enable') await enableEngine(live, folder, settings.enable, log);
  if (folder.engine === 1 || !hasSettings(settings.config)) return;
  await writeAndCheck(live, {
    path: configPath(folder),
    send: () => requestServer(live, 'POST', configPath(folder), { body: settings.config }),
    findDifference: async () => lackingSettings(await readLiveSettings(live, configPath(folder)), settings.config),
  }).catch((error: unknown) => {
    const { code, reason } = asFailure(error);
    // The secrets do not depend on the right to read it.
    if (code !== 'server-forbidden' || reason !== NOT_CHECKED) throw error;
    log(warning(`${configPath(folder)}: was sent, but not checked: your token may not read it`));
  });
}

/**
 * Refuses an engine whose path now leads into a namespace. A namespace `team/` with an engine `kv/` serves the same
 * paths as an engine `team/kv/`, but has other administrators.
 * @throws {Failure} `config` if a namespace has taken the beginning of the engine's path
 */
export async function requireSameNamespace(live: LiveServer, location: KvPath): Promise<void> {
  const { namespace, mount } = location;
  const first = mount.slice(0, mount.indexOf('/') + 1);
  if (first === mount || (await liveEngines(live, namespace + first)) === undefined) return;
  throw new Failure(
    'config',
    `${namespace}${mount}: belongs to the namespace ${namespace}${first} now, but not in the backup`,
    {
      hint: `To write to that namespace, use ${toFlag(live.namespace, location)}. ${ELSEWHERE}`,
    },
  );
}
