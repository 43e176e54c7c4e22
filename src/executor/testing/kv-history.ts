/** Histories of one KV engine, for tests of the search in backups. */
import type { OpenedBackup } from '../../archive/opened-backup.ts';
import type { Failure } from '../../base/failure.ts';
import { contentsWith } from '../../history/testing/days.ts';
import { sandboxBackup } from '../inspect/sandbox-backup.ts';
import type { SearchInput } from '../operations/recover/search.ts';
import { ago, backup } from './backups.ts';

/** One hour in milliseconds. */
export const HOUR = 3_600_000;

/** The KV engine `secret/` in one backup. Without an ID, it is disabled. */
interface Engine {
  readonly id?: string;
  readonly names?: readonly string[];
  /** Those of `names` whose latest version was deleted just before the backup that first lists them here. */
  readonly deleted?: readonly string[];
  readonly destroyed?: readonly string[];
  /** Those of `names` that were written again later. */
  readonly rewritten?: readonly string[];
  /** Those of `deleted` that were written just before their deletion. */
  readonly recent?: readonly string[];
  /** When some of `names` were created. */
  readonly created?: Readonly<Record<string, Date>>;
  /** Whether it is mounted at another path. */
  readonly isElsewhere?: boolean;
  /** ID of another engine that has taken its path, with the same names. */
  readonly replacedBy?: string;
  /** Whether it is of KV version 1. */
  readonly isPlain?: boolean;
  readonly failure?: Failure;
}

function mountOf({ id, isElsewhere, replacedBy, isPlain }: Engine): object {
  if (id === undefined || isElsewhere) return {};
  return {
    'secret/': { type: 'kv', uuid: `${replacedBy ?? id}-0`, options: { version: isPlain ? '1' : '2' } },
  };
}

/** The contents of one backup, behind the API of a sandbox. */
export function sandboxOf(engine: Engine, time: Date, deletedAt = time): OpenedBackup {
  const { names = [], deleted = [], destroyed = [], rewritten = [], recent = [], created, isPlain } = engine;
  const versionOf = (name: string): object => ({
    created_time: rewritten.includes(name) ? '2020-01-02T00:00:00Z' : '2020-01-01T00:00:00Z',
    ...(recent.includes(name) && { created_time: new Date(deletedAt.getTime() - 1).toISOString() }),
    destroyed: destroyed.includes(name),
    deletion_time: deleted.includes(name) ? deletedAt.toISOString() : '',
  });
  const pattern = isPlain ? /^secret\/()(.*)$/ : /^secret\/(data|metadata)\/(.*)$/;
  const metadataOf = (name: string): object => ({
    current_version: 1,
    created_time: created?.[name]?.toISOString(),
    versions: { 1: versionOf(name) },
  });
  const respond = (method: string, path: string): unknown => {
    const [, section, name = ''] = pattern.exec(path) ?? [];
    if (path === 'sys/mounts') return { ...mountOf(engine), 'apps/ssh/': { type: 'ssh', uuid: 'other-0' } };
    const below = names
      .filter((each) => each.startsWith(name))
      .map((each) => each.slice(name.length).replace(/\/.*/, '/'));
    if (method === 'LIST') return { keys: section === undefined ? [] : [...new Set(below)] };
    if (!names.includes(name)) return undefined;
    if (isPlain) return { v: name };
    return section === 'data' ? { data: { v: name } } : metadataOf(name);
  };
  const request = (method: string, path: string) => {
    const data = respond(method, path);
    return Promise.resolve(data === undefined ? undefined : { data });
  };
  return sandboxBackup(
    { node: { request }, token: '', signal: new AbortController().signal },
    { clusterId: 'cluster', time },
  );
}

/** Hourly backups, the newest first. Another engine changes in each of them. */
export function historyOf(engines: readonly Engine[]): SearchInput & { keys: string[]; opened: number[] } {
  const manifests = engines.map(({ id, names = [] }, at) => {
    const own =
      id === undefined
        ? ''
        : ` ${id}:${3 + 2 * names.length}${names.length > 0 ? `:${names.length}:${names.length}` : ''}`;
    return { ...backup(at * HOUR), contents: contentsWith(`other:${at + 1}${own}`) };
  });
  const keys = manifests.map(({ key }) => key);
  const opened: number[] = [];
  const deletedAt = ago((engines.findLastIndex(({ deleted }) => deleted !== undefined) + 0.5) * HOUR);
  const withBackup: SearchInput['withBackup'] = ({ key, finished }, _scope, read) => {
    const engine = engines[keys.indexOf(key)] ?? {};
    opened.push(keys.indexOf(key));
    return engine.failure ? Promise.reject(engine.failure) : read(sandboxOf(engine, finished, deletedAt));
  };
  return {
    keys,
    opened,
    withBackup,
    backups: manifests.map((manifest) => ({ manifest, skipped: [] })),
    log: () => undefined,
  };
}

/** The same engine in several backups. */
export const times = (count: number, engine: Engine): Engine[] => Array.from({ length: count }, () => engine);
/** An engine before any loss. */
export const FULL = { id: 'old', names: ['app/a', 'app/b', 'app/c', 'other'] };
