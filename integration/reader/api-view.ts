/** Where the reader is more exact than the API. The comparison rounds these results; one test has them as they are. */
import type { Metadata, OpenedBackup, Values } from '../../src/archive/opened-backup.ts';
import { parseExactJson } from '../../src/base/json.ts';
import { isOlder } from '../../src/base/version.ts';
import type { ServerHealth } from '../../src/openbao/node.ts';

/** Whether a server cuts the times of KV 2 to whole seconds. It stores nanoseconds. */
function showsWholeSeconds({ product, version }: ServerHealth): boolean {
  return product === 'openbao' && isOlder(version, '2.4.3');
}

/** What the reader has opened, with no more digits than that server shows. */
export function asTheApiShows(backup: OpenedBackup, server: ServerHealth): OpenedBackup {
  return {
    clusterId: backup.clusterId,
    time: backup.time,
    namespaces: backup.namespaces.bind(backup),
    namespaceState: backup.namespaceState.bind(backup),
    mounts: backup.mounts.bind(backup),
    policies: backup.policies.bind(backup),
    policySettings: backup.policySettings.bind(backup),
    list: backup.list.bind(backup),
    has: backup.has.bind(backup),
    readPlain: backup.readPlain.bind(backup),
    storage: backup.storage.bind(backup),
    serverEntries: backup.serverEntries.bind(backup),
    config: async (engine) => withFieldsOf(server, await backup.config(engine)),
    metadata: async (secret) => {
      const metadata = await backup.metadata(secret);
      return metadata && withFieldsOf(server, showsWholeSeconds(server) ? inWholeSeconds(metadata) : metadata);
    },
    readVersion: async (...version) => withFloats(await backup.readVersion(...version)),
  };
}

/** For Vault, removes OpenBao's own fields where they have their defaults: the reader has them for Vault too. */
function withFieldsOf<T extends object>({ product }: ServerHealth, stored: T): T {
  if (product === 'openbao') return stored;
  const defaults: Record<string, unknown> = { metadata_cas_required: false, current_metadata_version: 0 };
  return Object.fromEntries(Object.entries(stored).filter(([field, value]) => defaults[field] !== value)) as T;
}

function inWholeSeconds(metadata: Metadata): Metadata {
  return JSON.parse(JSON.stringify(metadata).replaceAll(/(T\d\d:\d\d:\d\d)\.\d+Z/g, '$1Z')) as Metadata;
}

/**
 * Rounds the numbers of a secret to floats. KV 2 stores the digits that were written, but returns each number as a
 * float. Go and JavaScript print those alike, but for -0.
 */
function withFloats(values: Values): Values {
  const keepSign = (_key: string, value: unknown): unknown => (Object.is(value, -0) ? parseExactJson('-0') : value);
  return JSON.parse(JSON.stringify(values), keepSign) as Values;
}
