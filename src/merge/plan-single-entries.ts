/** Decides about the policies, and the other objects of one entry each. */
import {
  MFA_KEYS,
  MFA_METHODS,
  OF_EVERY_NAMESPACE,
  OIDC_PUBLIC_KEYS,
  SINGLE_KINDS,
} from '../archive/single-entries.ts';
import type { Draft } from './draft.ts';
import { identityFolderOf, keysBelow, type MergeSides, type PlacedNamespace } from './inventory.ts';
import { type Single, singlesOf } from './own-objects.ts';
import { storedFieldsIn } from './stored-fields.ts';

/** What comes back without being named. */
interface Implied {
  readonly takesAll: boolean;
  /** Whether all below `identity/` comes back without being named. */
  readonly takesIdentities: boolean;
  /** The entities that come back. */
  readonly entityIds: ReadonlySet<string>;
}

/** Plans the objects of all {@link SINGLE_KINDS} in a namespace. */
export function planSingleEntries(draft: Draft, both: MergeSides<PlacedNamespace>, implied: Implied): void {
  const namespace = both.backup.path;
  for (const kind of SINGLE_KINDS) {
    const isImplied = kind.path.startsWith('identity/') ? implied.takesIdentities : implied.takesAll;
    const living = new Map(singlesOf(draft.sides.live, both.live, kind).map((single) => [single.name, single]));
    const all = singlesOf(draft.sides.backup, both.backup, kind);
    for (const single of all.filter(({ path }) => draft.claim(path, { isImplied }))) {
      const twin = living.get(single.name);
      if (twin === undefined) planLost(draft, single, both.backup);
      else planExisting(draft, { backup: single, live: twin }, namespace);
    }
  }
  takeMfaKeys(draft, both.backup, implied.entityIds);
  if (implied.takesAll) noteAuditDevices(draft, both);
}

/** Lists those objects in a namespace that comes back whole, and withholds the ones that are left out. */
export function planSingleEntriesOfLost(draft: Draft, namespace: PlacedNamespace): void {
  for (const { kind, key, path } of SINGLE_KINDS.flatMap((each) => singlesOf(draft.sides.backup, namespace, each))) {
    if (OF_EVERY_NAMESPACE.test(path.slice(namespace.path.length))) continue;
    if (!draft.claim(path, { isImplied: true })) draft.changes.withheld.add(key);
    else if (!hasExpired(draft, key)) draft.list({ kind, path });
  }
}

function hasExpired({ sides, now }: Draft, key: string): boolean {
  const expires = Date.parse(storedFieldsIn(sides.backup.plaintext(key)).Expiration ?? '');
  // A policy that never expires has a time in the year 1.
  return expires > 0 && expires < now.getTime();
}

function planExisting(draft: Draft, singles: MergeSides<Single>, namespace: string): void {
  const { kind, name, path } = singles.backup;
  if (!draft.isNamed(path)) return;
  const [old, live] = (['backup', 'live'] as const).map((side) => {
    const plaintext = draft.sides[side].plaintext(singles[side].key);
    return storedFieldsIn(plaintext).Raw ?? plaintext.toString('latin1');
  });
  if (old !== live) draft.obstacles.push({ path, reason: 'Taken', by: { kind, namespace, name } });
}

function planLost(draft: Draft, { kind, key, path }: Single, namespace: PlacedNamespace): void {
  // Two quotas for one path fail every request there, and a sandbox runs without quotas.
  if (kind === 'quota') {
    draft.passOver({ path, reason: 'NotRestorable' });
    return;
  }
  const { backup } = draft.sides;
  const { key_ring: ring, declarative } = storedFieldsIn(backup.plaintext(key));
  // A server deletes such an entry while it loads, unless its configuration has that plugin.
  if (declarative === true) {
    draft.passOver({ path, reason: 'Declared' });
    return;
  }
  if (hasExpired(draft, key)) {
    draft.passOver({ path, reason: 'Expired' });
    return;
  }
  draft.copy(key);
  draft.list({ kind, path, ...(kind === 'plugin' && { untried: 'ExternalPlugin' }) });
  const publicKeys = (ring ?? []).map(({ key_id: id }) => identityFolderOf(namespace) + OIDC_PUBLIC_KEYS + id);
  for (const publicKey of publicKeys.filter((each) => backup.survey.held.has(each))) draft.copy(publicKey);
}

/**
 * Brings back the MFA keys whose method or entity comes back. A key whose method and entity both still exist was
 * destroyed on purpose.
 */
function takeMfaKeys(draft: Draft, namespace: PlacedNamespace, entityIds: ReadonlySet<string>): void {
  const { prefix } = namespace.storage;
  for (const key of keysBelow(namespace, prefix + MFA_KEYS)) {
    const [method = '', entity = ''] = key.split('/').slice(-2);
    if (entityIds.has(entity) || draft.changes.written.has(prefix + MFA_METHODS + method)) draft.copy(key);
  }
}

/**
 * Notes the audit devices that only the backup has as not restorable. A server that cannot write to an audit device
 * does not lead, and a sandbox cannot try that.
 */
function noteAuditDevices(draft: Draft, { backup, live }: MergeSides<PlacedNamespace>): void {
  for (const name of backup.storage.table('audit').keys()) {
    if (!live.storage.table('audit').has(name))
      draft.passOver({ path: `${backup.path}sys/audit/${name}`, reason: 'NotRestorable' });
  }
}
