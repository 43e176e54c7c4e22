/**
 * The addresses of CRLs and issuers that an engine has written into certificates. Those cannot be changed, and an
 * issuer that comes back has a new ID. Only its name can then keep an address with its old ID working.
 */
import * as z from 'zod';
import type { Values } from '../../../archive/opened-backup.ts';
import { isEmpty } from '../../common/fields.ts';
import type { Place } from '../../live/server.ts';
import type { ItemSource } from '../kind.ts';
import { oncePer } from '../once-per.ts';
import { storedCa, type StoredIssuer, storedIssuerAt } from './stored-ca.ts';
import { storedSetting } from './stored-settings.ts';

/** An address that led to an issuer. */
export const addressSchema = z.object({
  url: z.string(),
  /** What it calls the issuer: its ID, its name, or `default`. */
  reference: z.string(),
});

/** See {@link addressSchema}. */
export type Address = z.output<typeof addressSchema>;

/** The settings whose URLs can name an issuer. `ocsp_servers` is not among them: OCSP finds the issuer by its key. */
const FIELDS = ['crl_distribution_points', 'delta_crl_distribution_points', 'issuing_certificates'];
const OF_ISSUER = /^(.*)\/issuer\/([^/]+)\/(?:crl(?:\/delta)?(?:\/der|\/pem)?|der|pem|json)$/;
const OF_DEFAULT = /^(.*?)\/(?:crl(?:\/delta)?(?:\/pem)?|ca(?:\/pem)?|ca_chain|cert\/(?:ca|crl))$/;
const CLUSTER_PATH = /^\{\{cluster_(aia_)?path\}\}$/;
const ID = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/;

/** The addresses in the settings of an engine, by the ID of the issuer that each leads to. */
export const storedAddresses = oncePer(async (source: ItemSource): Promise<Map<string, Address[]>> => {
  const ca = await storedCa(source.storage);
  const shared = (await storedSetting(source.storage, 'urls')) ?? {};
  const { path, aia_path: aiaPath } = (await storedSetting(source.storage, 'cluster')) ?? {};
  const addresses = new Map<string, Address[]>();
  for (const template of new Set([...ca.byId.values()].flatMap((issuer) => urlsOf(issuer, shared)))) {
    const reference = referenceIn(template, source);
    const issuer = reference === undefined ? undefined : storedIssuerAt(ca, reference);
    if (reference === undefined || issuer === undefined) continue;
    // In the certificates of another issuer, such an address did not lead to theirs before either.
    if (reference === 'default' && !urlsOf(issuer, shared).includes(template)) continue;
    const url = template.replace('{{cluster_path}}', String(path)).replace('{{cluster_aia_path}}', String(aiaPath));
    addresses.set(issuer.id, (addresses.get(issuer.id) ?? []).concat({ url, reference }));
  }
  return addresses;
});

/**
 * The URLs that an issuer writes into certificates. An issuer with any URL of its own uses none of the engine's. One
 * without a key has issued nothing.
 */
function urlsOf({ id, keyId, settings }: StoredIssuer, shared: Values): string[] {
  if (keyId === '') return [];
  const hasOwn = [...FIELDS, 'ocsp_servers'].some((field) => !isEmpty(settings[field]));
  const urls = FIELDS.flatMap((field) => (hasOwn ? settings : shared)[field]);
  return urls.filter((url) => typeof url === 'string').map((url) => url.replaceAll('{{issuer_id}}', id));
}

/** What a URL calls an issuer of the engine; undefined if it leads elsewhere. */
function referenceIn(url: string, { mount }: Place): string | undefined {
  const [, base, reference = 'default'] = OF_ISSUER.exec(url) ?? OF_DEFAULT.exec(url) ?? [];
  if (base === undefined) return undefined;
  // Another server may publish a copy under any path, but it has no reason to use an ID.
  return CLUSTER_PATH.test(base) || `${base}/`.endsWith(`/${mount}`) || ID.test(reference) ? reference : undefined;
}

/**
 * Whether an issuer gives up its name for its old ID. It keeps a name that addresses have too, or that is the ID from
 * before an earlier recovery.
 */
export function needsIdAsName(
  { id, name }: Pick<StoredIssuer, 'id' | 'name'>,
  addresses: readonly Address[] = [],
): boolean {
  const references = addresses.map(({ reference }) => reference);
  return name !== '' && !ID.test(name) && references.includes(id) && !references.includes(name);
}

/** What a policy can call the issuers of an engine. */
export async function issuerReferences({ storage, mount }: ItemSource): Promise<string[]> {
  const references = [...(await storedCa(storage)).byId.values()].flatMap(({ id, name }) => [id, name]);
  return references.filter(Boolean).map((reference) => issuerPath(mount, reference));
}

/** The path of an issuer in its namespace. */
export function issuerPath(mount: string, reference: string): string {
  return `${mount}issuer/${reference}`;
}
