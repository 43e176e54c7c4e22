import * as z from 'zod';
import type { Values } from '../../../archive/opened-backup.ts';
import { forEachConcurrently } from '../../../base/concurrently.ts';
import type { Defect } from '../../common/cautions.ts';
import { withoutFields } from '../../common/fields.ts';
import { leadingNames } from '../../common/names.ts';
import type { Item, ItemKind, ItemTarget } from '../kind.ts';
import { compareKnown } from '../known-fields.ts';
import { ifMissing, PLAIN_NAME, requestLive } from '../requests.ts';
import { listRoles, readRole, unreturnedFields } from '../role-fields.ts';
import { issuerAt, ISSUING, type LiveIssuer } from './live-ca.ts';
import { compareReferring, referringSchema, withCertificates, withLabels, withLiveIds } from './references.ts';
import { type StoredCa, storedCa, storedIssuerAt } from './stored-ca.ts';

/** No write sets these fields of a response, and they have no effect. */
const READ_ONLY = new Set(['name', 'allow_token_displayname', 'max_path_length']);

/**
 * The defaults of fields that only one product or version has. Left out, they make no difference between two servers.
 */
const UNSHARED_DEFAULTS = new Map([
  ['not_after_bound', 'permit'],
  ['not_before_bound', 'permit'],
  ['serial_number_source', 'json-csr'],
]);

/** The fields of a role that every Vault stores, and that only Vault Enterprise has a use for. */
const OF_ENTERPRISE = ['no_store_metadata'];

/** The API's names of stored fields, where they differ by more than the ending `_list`. */
const RENAMED = new Map([
  ['ttl_duration', 'ttl'],
  ['max_ttl_duration', 'max_ttl'],
  ['extended_key_usage_list', 'ext_key_usage'],
  ['issuer', 'issuer_ref'],
  ['validation_program', 'cel_program'],
]);

/**
 * Whether a field of {@link UNSHARED_DEFAULTS} has its default or is empty. OpenBao 2.4 returns such a field of a role
 * from Vault empty, and refuses that in a write.
 */
function isUnsharedDefault(field: string, value: unknown): boolean {
  return UNSHARED_DEFAULTS.has(field) && (value === '' || value === UNSHARED_DEFAULTS.get(field));
}

function writable(fields: Values): Values {
  const entries = Object.entries(fields).filter(
    ([field, value]) => !READ_ONLY.has(field) && !isUnsharedDefault(field, value),
  );
  // A server takes null for its default, which is not empty for key_usage.
  return Object.fromEntries(entries.map(([field, value]) => [field, value ?? []]));
}

function withApiNames(stored: Values): Values {
  // Older forms of some fields are stored too, as empty strings under the API's names.
  const entries = Object.entries(stored).filter(([, value]) => value !== '');
  return Object.fromEntries(
    entries.map(([field, value]) => [RENAMED.get(field) ?? field.replace(/_list$/, ''), value]),
  );
}

/** Whether a role has the default of `signature_bits`, which a server shows as 0 or as 256, depending on the issuer. */
function isDefaultBits({ signature_bits: bits }: Values): boolean {
  return bits === 0 || bits === 256;
}

function withBitsOf(role: Values, other: Values): Values {
  return { ...role, signature_bits: other['signature_bits'] };
}

const roleSchema = referringSchema.extend({
  /** Set if its issuer could not issue in the backup either. */
  wasUnusable: z.boolean().optional(),
});

type Role = z.output<typeof roleSchema>;

/** What a role calls its issuer; undefined for a CEL role, which chooses its issuer when it runs. */
function referenceOf({ issuer_ref: reference }: Values): string | undefined {
  return typeof reference === 'string' ? reference || 'default' : undefined;
}

function couldIssue(ca: StoredCa, reference: string): boolean {
  const issuer = storedIssuerAt(ca, reference);
  return issuer !== undefined && issuer.keyId !== '' && String(issuer.settings['usage']).includes(ISSUING);
}

/** Why an issuer signs nothing for a role; undefined if it does. */
function whyUnusable(issuer: LiveIssuer | undefined): string | undefined {
  if (issuer === undefined) return 'is missing';
  if (issuer.key_id === '') return 'has no private key';
  if (issuer.revoked) return 'is revoked';
  return issuer.usage.includes(ISSUING) ? undefined : `lacks the usage ${ISSUING}`;
}

/** What keeps live roles from issuing certificates. */
async function defectsOf(target: ItemTarget, items: readonly Item<Role>[]): Promise<Defect[]> {
  const references = new Map<string, string | undefined>();
  await forEachConcurrently(items, async ({ name, content }) => {
    if (content.wasUnusable !== true)
      references.set(name, referenceOf((await requestLive(target, 'GET', `roles/${name}`)) ?? {}));
  });
  const defects: Defect[] = [];
  for (const [reference, roles] of Map.groupBy(references.keys(), (name) => references.get(name))) {
    const why = reference === undefined ? undefined : whyUnusable(await issuerAt(target, reference));
    if (why === undefined) continue;
    const which = `${roles.length === 1 ? 'PKI role' : 'PKI roles'}${leadingNames(roles, () => true).slice(1)}`;
    const hint =
      `If the issuer was lost, recover ${target.namespace}${target.mount} with --recursive. ` +
      'Otherwise set another issuer_ref.';
    defects.push({ text: `${which}: the issuer ${reference} ${why}, so nothing is issued`, hint });
  }
  return defects;
}

function roleKind(noun: ItemKind['noun'], folder: string, storedIn: string): ItemKind<Role> {
  const readLive = async (target: ItemTarget, name: string, wanted: Values): Promise<Values | undefined> => {
    const role = await requestLive(target, 'GET', folder + name).catch(ifMissing);
    return role && writable(isDefaultBits(role) && isDefaultBits(wanted) ? withBitsOf(role, wanted) : role);
  };
  return {
    noun,
    types: ['pki'],
    folder,
    names: PLAIN_NAME,
    schema: roleSchema,
    needsSandbox: true,
    grantsAccess: true,
    list: async (source) => {
      const ca = await storedCa(source.storage);
      const fieldsOf = (stored: Values): Values =>
        withLabels(ca, writable(withApiNames(isDefaultBits(stored) ? { ...stored, signature_bits: 0 } : stored)));
      return listRoles(source, fieldsOf, storedIn);
    },
    read: async (source, name) => {
      const fields = writable(await readRole(source, folder + name));
      const reference = referenceOf(fields);
      const wasUnusable = reference !== undefined && !couldIssue(await storedCa(source.storage), reference);
      return { ...(await withCertificates(source, fields)), ...(wasUnusable && { wasUnusable }) };
    },
    rights: ({ name }) => [['update', folder + name]],
    lostFields: (source, name, listed) => unreturnedFields(source, withoutFields(listed, OF_ENTERPRISE), folder + name),
    compare: (target, { name, content }) =>
      compareKnown(target, `${folder}any`, content.fields, async (fields) => {
        const live = await readLive(target, name, fields);
        if (live === undefined) return { state: 'missing' };
        // While the issuer of a role is missing, Vault shows the default whatever is stored.
        const isHidden =
          isDefaultBits(live) &&
          !isDefaultBits(fields) &&
          (await issuerAt(target, referenceOf(live) ?? 'default')) === undefined;
        return compareReferring(target, isHidden ? withBitsOf(live, fields) : live, { ...content, fields });
      }),
    write: async (target, { name, content }) => {
      await requestLive(target, 'POST', folder + name, await withLiveIds(target, content));
    },
  };
}

/** The roles by which an engine issues certificates. */
export const pkiRole: ItemKind<Role> = { ...roleKind(['PKI role', 'PKI roles'], 'roles/', 'role/'), defectsOf };
/** Roles that are programs in CEL. Only OpenBao has them. */
export const celRole = roleKind(['CEL role', 'CEL roles'], 'cel/roles/', 'cel/role/');
