import type { Random } from '../../src/base/testing/oracle.ts';
import { uuid } from '../machine/identifiers.ts';
import { AUDIT, storedAuditTable } from './audit.ts';
import type { Call } from './messages.ts';
import { addMount, folderOf } from './mounts.ts';
import { DEFAULT_POLICY, policyKey } from './policies.ts';
import { rotateKeyring, rotateRootKey, type SealKeys } from './seal.ts';
import { type Entries, Transaction } from './storage.ts';

const CLUSTER = 'core/cluster/local/info';
/** The TLS key of Raft. It is part of a snapshot. */
export const RAFT_TLS = 'core/raft/tls';

/** Entries that only count, as a self-initialized server has them. */
const OTHERS = [
  'core/index-header-hmac-key',
  'core/initialize-lock',
  'core/leader/active',
  'core/lock',
  'core/recovery-config',
  'core/root-key',
  'core/seal-config',
  'core/versions/first',
  'core/wrapping/jwtkey',
  'sys/policy/response-wrapping',
  'sys/token/salt',
];

/** The ID of the cluster that data belongs to. A restore brings that of the snapshot. */
export function clusterIdIn(entries: Entries): string {
  return (entries.get(CLUSTER) as { id: string }).id;
}

/** What a new cluster has stored. */
export function firstData(keys: SealKeys, random: Random): Entries {
  const storage = new Transaction(new Map(OTHERS.map((key) => [key, {}])));
  storage.put(CLUSTER, { id: uuid(random) });
  for (const key of [AUDIT, 'core/local-audit']) storage.put(key, storedAuditTable({}));
  storage.put(RAFT_TLS, uuid(random));
  rotateKeyring(storage, random);
  rotateRootKey(storage, keys);
  storage.put(policyKey('default'), { name: 'default', policy: DEFAULT_POLICY });
  addBuiltInMounts({ storage, random });
  return storage.entries;
}

/** Adds the mounts that each namespace has, and the entries that its identity store begins with. */
export function addBuiltInMounts(context: Pick<Call, 'storage' | 'random'>): void {
  const { storage } = context;
  addMount(context, 'local-mounts', 'cubbyhole', { type: 'cubbyhole' });
  addMount(context, 'mounts', 'sys', { type: 'system' });
  addMount(context, 'auth', 'token', { type: 'token' });
  const identity = folderOf('mounts', addMount(context, 'mounts', 'identity', { type: 'identity' }));
  storage.put(`${identity}oidc_provider/assignment/allow_all`, {});
  storage.put(`${identity}oidc_provider/provider/default`, {});
  storage.put(`${identity}oidc_tokens/named_keys/default`, {});
}
