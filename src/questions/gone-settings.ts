/**
 * Finds the settings that the data has and the new server does not know. It walks the tuning of each mount, and all
 * that a mount documents as both readable and writable, so it needs to know no type of mount.
 */
import { forEachConcurrently } from '../base/concurrently.ts';
import { isRecord } from '../base/json.ts';
import type { MountInSandbox } from '../sandbox/engines.ts';
import type { SandboxLogin } from '../sandbox/login.ts';
import { askSandbox, stringsIn } from './ask.ts';
import { type EndpointsByType, hasField, type MountEndpoint, typeOfMount } from './endpoints.ts';
import { MAX_ITEMS } from './stored-items.ts';

/** A role, a configuration or the like, with the names of the fields that differ from their defaults. */
export interface StoredSettings {
  readonly mount: MountInSandbox;
  readonly path: string;
  readonly fields: readonly string[];
}

/** The types of mounts that hold the user's own values, or whose items are compared one by one. */
const WITHOUT_SETTINGS = /^(ns_)?(kv|generic|cubbyhole|system|identity)$/;

/** The types of mounts that each version tunes in its own way. */
const TUNED_BY_THE_SERVER = /^(ns_)?(cubbyhole|system|identity)$/;

/** Reads which settings the mounts of the old server have. No value is kept. */
export async function readStoredSettings(
  sandbox: SandboxLogin,
  mounts: readonly MountInSandbox[],
  endpoints: EndpointsByType,
): Promise<StoredSettings[]> {
  const found: StoredSettings[] = [];
  const read = async (mount: MountInSandbox, path: string, defaults: MountEndpoint['defaults']): Promise<void> => {
    const { data = {} } = await askSandbox(sandbox, 'GET', path);
    const fields = [...(defaults?.keys() ?? Object.keys(data))].filter((name) =>
      isSet(data[name], defaults?.get(name)),
    );
    if (fields.length > 0) found.push({ mount, path, fields });
  };
  const tunable = mounts.filter(({ type }) => !TUNED_BY_THE_SERVER.test(type));
  await forEachConcurrently(tunable, (mount) => read(mount, tuningOf(mount), undefined));
  for (const mount of mounts.filter(({ type }) => !WITHOUT_SETTINGS.test(type))) {
    for (const endpoint of endpoints.get(typeOfMount(mount)) ?? [])
      await forEachConcurrently(await pathsOf(sandbox, mount, endpoint), (path) =>
        read(mount, path, endpoint.defaults),
      );
  }
  return found;
}

function tuningOf({ namespace, path }: MountInSandbox): string {
  return `${namespace}sys/mounts/${path.slice(namespace.length)}tune`;
}

/** Whether settings can give policies to a login. A program in CEL computes them. */
export function givesPolicies({ mount, fields }: StoredSettings): boolean {
  return mount.table === 'auth' && fields.some((name) => /policies$|^cel_program$/.test(name));
}

/** The stored paths of an endpoint for settings: its own, or those that its folder lists. */
async function pathsOf(
  sandbox: SandboxLogin,
  mount: MountInSandbox,
  { pattern, defaults }: MountEndpoint,
): Promise<string[]> {
  if (defaults === undefined || pattern.includes('+')) return [];
  if (!pattern.endsWith('*')) return [mount.path + pattern];
  const folder = mount.path + pattern.slice(0, -1);
  const { data } = await askSandbox(sandbox, 'LIST', folder);
  return stringsIn(data?.keys)
    .slice(0, MAX_ITEMS)
    .map((name) => folder + name);
}

function isSet(value: unknown, usual: unknown): boolean {
  const isEmpty = Array.isArray(value) || isRecord(value) ? Object.keys(value).length === 0 : !value || value === '0s';
  return !isEmpty && JSON.stringify(value) !== JSON.stringify(usual);
}

/** Those of the settings that the new server neither takes nor shows. A mount that does not work has none. */
export async function findGoneSettings(
  sandbox: SandboxLogin,
  stored: readonly StoredSettings[],
  endpoints: EndpointsByType,
): Promise<StoredSettings[]> {
  const gone: StoredSettings[] = [];
  await forEachConcurrently(stored, async ({ mount, path, fields }) => {
    const type = typeOfMount(mount);
    const unknown = endpoints.has(type) ? fields.filter((name) => !hasField(endpoints, name, type)) : [];
    if (unknown.length === 0) return;
    const { data = {} } = await askSandbox(sandbox, 'GET', path);
    const missing = unknown.filter((name) => !Object.hasOwn(data, name));
    if (missing.length > 0) gone.push({ mount, path, fields: missing });
  });
  return gone;
}
