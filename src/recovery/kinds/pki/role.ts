import type { Values } from '../../../archive/opened-backup.ts';
import { withoutFields } from '../../common/fields.ts';
import type { ItemKind, ItemTarget } from '../kind.ts';
import { compareKnown } from '../known-fields.ts';
import { ifMissing, PLAIN_NAME, requestLive } from '../requests.ts';
import { listRoles, readRole, unreturnedFields } from '../role-fields.ts';
import { liveDefault, liveIssuers } from './live-ca.ts';
import {
  compareReferring,
  type Referring,
  referringSchema,
  withCertificates,
  withLabels,
  withLiveIds,
} from './references.ts';
import { storedCa } from './stored-ca.ts';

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

/** Every Vault stores these, and only Vault Enterprise has a use for them. */
const OF_ENTERPRISE = ['no_store_metadata'];

/** The API's names of stored fields, where they differ by more than the ending `_list`. */
const RENAMED = new Map([
  ['ttl_duration', 'ttl'],
  ['max_ttl_duration', 'max_ttl'],
  ['extended_key_usage_list', 'ext_key_usage'],
  ['issuer', 'issuer_ref'],
  ['validation_program', 'cel_program'],
]);

function writable(fields: Values): Values {
  const entries = Object.entries(fields).filter(
    ([field, value]) => !READ_ONLY.has(field) && UNSHARED_DEFAULTS.get(field) !== value,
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

/** A server shows the default of `signature_bits` as 0 or as 256, depending on the issuer. */
function isDefaultBits({ signature_bits: bits }: Values): boolean {
  return bits === 0 || bits === 256;
}

function withBitsOf(role: Values, other: Values): Values {
  return { ...role, signature_bits: other['signature_bits'] };
}

async function hasIssuerOf(target: ItemTarget, { issuer_ref: reference }: Values): Promise<boolean> {
  if (reference === 'default') return (await liveDefault(target)).default !== '';
  return (await liveIssuers(target)).some(
    ({ issuer_id: id, issuer_name: name }) => reference === id || reference === name,
  );
}

function roleKind(noun: ItemKind['noun'], folder: string, storedIn: string): ItemKind<Referring> {
  const readLive = async (target: ItemTarget, name: string, wanted: Values): Promise<Values | undefined> => {
    const role = await requestLive(target, 'GET', folder + name).catch(ifMissing);
    return role && writable(isDefaultBits(role) && isDefaultBits(wanted) ? withBitsOf(role, wanted) : role);
  };
  return {
    noun,
    types: ['pki'],
    folder,
    names: PLAIN_NAME,
    schema: referringSchema,
    needsSandbox: true,
    grantsAccess: true,
    list: async (source) => {
      const ca = await storedCa(source.storage);
      const fieldsOf = (stored: Values): Values =>
        withLabels(ca, writable(withApiNames(isDefaultBits(stored) ? { ...stored, signature_bits: 0 } : stored)));
      return listRoles(source, fieldsOf, storedIn);
    },
    read: async (source, name) => withCertificates(source, writable(await readRole(source, folder + name))),
    rights: ({ name }) => [['update', folder + name]],
    lostFields: (source, name, listed) => unreturnedFields(source, withoutFields(listed, OF_ENTERPRISE), folder + name),
    compare: (target, { name, content }) =>
      compareKnown(target, `${folder}any`, content.fields, async (fields) => {
        const live = await readLive(target, name, fields);
        if (live === undefined) return { state: 'missing' };
        // While the issuer of a role is missing, Vault shows the default whatever is stored.
        const isHidden = isDefaultBits(live) && !isDefaultBits(fields) && !(await hasIssuerOf(target, live));
        return compareReferring(target, isHidden ? withBitsOf(live, fields) : live, { ...content, fields });
      }),
    write: async (target, { name, content }) => {
      await requestLive(target, 'POST', folder + name, await withLiveIds(target, content));
    },
  };
}

/** The roles by which an engine issues certificates. */
export const pkiRole = roleKind(['PKI role', 'PKI roles'], 'roles/', 'role/');
/** Roles that are programs in CEL. Only OpenBao has them. */
export const celRole = roleKind(['CEL role', 'CEL roles'], 'cel/roles/', 'cel/role/');
