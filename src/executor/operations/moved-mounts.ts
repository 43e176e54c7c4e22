/** Follows moved mounts. A mount keeps its UUID when it is moved, so older backups have its past at another path. */
import { type SecretLocation } from '../../api/recovered.ts';
import { nameOf } from '../../archive/backup-names.ts';
import { type BackupFacts } from '../../archive/facts.ts';
import { type MountTables, type OpenedBackup, type ReadScope } from '../../archive/opened-backup.ts';
import { note, type Words } from '../../base/words.ts';
import { type Place } from '../../recovery/live/server.ts';
import { mountsBelow } from '../inspect/all-mounts.ts';
import { type MountInBackup } from '../inspect/items.ts';
import { findMount } from '../inspect/locate.ts';
import { type WithBackup } from './open-backup.ts';

/**
 * Wraps the opening of backups for one path. An older backup that has nothing at that path is shown as if it had the
 * mount there already. Another mount that had the path is never hidden.
 */
export function followingMoves(withBackup: WithBackup, log: (line: Words) => void): WithBackup {
  let newest: { readonly mount: MountInBackup; readonly started: Date } | undefined;
  const named = new Set<string>();
  return async <T>(facts: BackupFacts, scope: ReadScope, read: (backup: OpenedBackup) => Promise<T>): Promise<T> => {
    if (!('path' in scope)) return withBackup(facts, scope, read);
    const first = await withBackup(facts, scope, async (backup): Promise<{ result: T } | Move> => {
      const within = await findMount(backup, scope.path);
      if ('mount' in within) newest ??= { mount: within.mount, started: facts.started };
      const now = 'miss' in within && newest !== undefined && facts.started < newest.started ? newest.mount : undefined;
      return (now && (await findMove(backup, now))) ?? { result: await read(backup) };
    });
    if ('result' in first) return first.result;
    const from = pathOfMount(first.from);
    const to = pathOfMount(first.to);
    if (!named.has(from)) log(note(`${to} was at ${from} in ${nameOf(facts.key)}, and is followed there`));
    named.add(from);
    const path = (from + `${scope.path}/`.slice(to.length)).slice(0, -1);
    return withBackup(facts, { ...scope, path }, (backup) => read(asIfMoved(backup, first)));
  };
}

/** One mount in an older backup and in a newer one. */
interface Move {
  readonly from: MountInBackup;
  readonly to: MountInBackup;
  /** The namespaces that the older backup has. */
  readonly namespaces: ReadonlySet<string>;
}

function pathOfMount({ namespace, mount }: Place): string {
  return namespace + mount;
}

async function findMove(backup: OpenedBackup, to: MountInBackup): Promise<Move | undefined> {
  const mounts = await mountsBelow(backup);
  const from = mounts.find(({ entry }) => entry.uuid !== undefined && entry.uuid === to.entry.uuid);
  return from && { from, to, namespaces: new Set(mounts.map(({ namespace }) => namespace)) };
}

/** Shows a backup as if its mount had been moved already. Only that mount and the policies beside it can be read. */
function asIfMoved(backup: OpenedBackup, move: Move): OpenedBackup {
  const { from, to } = move;
  const { clusterId, time, maker, sandbox, readApi } = backup;
  const back = (at: SecretLocation): SecretLocation => ({ ...at, namespace: from.namespace, mount: from.mount });
  const apiPathBack = (path: string): string =>
    path.startsWith(pathOfMount(to))
      ? pathOfMount(from) + path.slice(pathOfMount(to).length)
      : from.namespace + path.slice(to.namespace.length);
  return {
    clusterId,
    time,
    maker,
    sandbox,
    ...tablesAfter(backup, move),
    policies: (_namespace, kind) => backup.policies(from.namespace, kind),
    policySettings: (_namespace, name) => backup.policySettings(from.namespace, name),
    list: (folder) => backup.list(back(folder)),
    has: (secret) => backup.has(back(secret)),
    config: (engine) => backup.config(back(engine)),
    metadata: (secret) => backup.metadata(back(secret)),
    readPlain: (secret) => backup.readPlain(back(secret)),
    readVersion: (secret, version, state) => backup.readVersion(back(secret), version, state),
    storage: () => backup.storage(from.namespace, from.table, from.path),
    serverEntries: (_namespace, folder) => backup.serverEntries(from.namespace, folder),
    ...(readApi && { readApi: (path, method) => readApi(apiPathBack(path), method) }),
  };
}

/**
 * The namespaces and mounts of a backup after a move. The mount may have gone into a namespace that was created for it.
 */
function tablesAfter(backup: MountTables, { from, to, namespaces }: Move): MountTables {
  return {
    namespaces: async (parent) => {
      const children = namespaces.has(parent) ? await backup.namespaces(parent) : [];
      const next = to.namespace.startsWith(parent) ? /^[^/]+\//.exec(to.namespace.slice(parent.length)) : undefined;
      return [...new Set([...children, ...(next ?? [])])];
    },
    namespaceState: async (parent, name) =>
      to.namespace.startsWith(parent + name) ? 'open' : backup.namespaceState(parent, name),
    mounts: async (namespace, table) => {
      const stored = namespaces.has(namespace) ? await backup.mounts(namespace, table) : [];
      const others = stored.filter(([, { uuid }]) => uuid !== from.entry.uuid);
      return namespace === to.namespace && table === to.table ? [...others, [to.path, from.entry]] : others;
    },
  };
}
