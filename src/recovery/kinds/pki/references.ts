/** Fields that name an issuer: a manual chain, the `issuer_ref` of a role, the `allowed_issuers` of ACME. */
import * as z from 'zod';
import { valuesSchema } from '../../../api/recovered.ts';
import type { Values } from '../../../archive/opened-backup.ts';
import { mapValues } from '../../../base/map-values.ts';
import type { ItemComparison, ItemSource, ItemTarget } from '../kind.ts';
import { compareFields } from '../role-fields.ts';
import { needsIdAsName, storedAddresses } from './addresses.ts';
import { issuerWith, type LiveIssuer, liveIssuers, requireIssuer } from './live-ca.ts';
import { displayName, type StoredCa, storedCa } from './stored-ca.ts';

const REFERRING = new Set(['manual_chain', 'issuer_ref', 'allowed_issuers']);

/** The body of a request, and the certificates of the issuers whose IDs it has. */
export const referringSchema = z.object({
  fields: valuesSchema,
  issuers: z.record(z.string(), z.string()),
  /**
   * The certificates of issuers that the fields name and that give up their names when they come back, by those names.
   * Absent if there is none.
   */
  renamed: z.record(z.string(), z.string()).optional(),
});

/** See {@link referringSchema}. */
export type Referring = z.output<typeof referringSchema>;

function referencesIn(fields: Values): string[] {
  return [...REFERRING].flatMap((field) => fields[field]).filter((value) => typeof value === 'string');
}

function replaceReferences(fields: Values, replacements: ReadonlyMap<unknown, string>): Values {
  const replace = (value: unknown): unknown =>
    Array.isArray(value) ? value.map(replace) : (replacements.get(value) ?? value);
  return Object.fromEntries(
    Object.entries(fields).map(([field, value]) => [field, REFERRING.has(field) ? replace(value) : value]),
  );
}

/** For `ItemKind.list`: the fields with labels in place of IDs, which a recovery changes. */
export function withLabels(ca: StoredCa, fields: Values): Values {
  return replaceReferences(fields, new Map(Array.from(ca.byId, ([id, issuer]) => [id, displayName(issuer)])));
}

/** For `ItemKind.read`: adds the certificates by which the issuers are found again. */
export async function withCertificates(source: ItemSource, fields: Values): Promise<Referring> {
  const { byId } = await storedCa(source.storage);
  const addresses = await storedAddresses(source);
  const references = referencesIn(fields);
  const issuers = references.flatMap((id) => byId.get(id) ?? []);
  const renamed = [...byId.values()].filter(
    (each) => references.includes(each.name) && needsIdAsName(each, addresses.get(each.id)),
  );
  return {
    fields,
    issuers: Object.fromEntries(issuers.map(({ id, certificate }) => [id, certificate])),
    ...(renamed.length > 0 && {
      renamed: Object.fromEntries(renamed.map(({ name, certificate }) => [name, certificate])),
    }),
  };
}

async function issuersFor(target: ItemTarget, { issuers, renamed }: Referring): Promise<LiveIssuer[]> {
  return Object.keys({ ...issuers, ...renamed }).length === 0 ? [] : liveIssuers(target);
}

/** The names of the backup that no issuer has now, each with what reaches its issuer instead. */
function newNames({ renamed = {} }: Referring, issuers: readonly LiveIssuer[]): [before: string, now: string][] {
  return Object.entries(renamed).flatMap(([name, certificate]): [string, string][] => {
    const issuer = issuerWith(issuers, certificate);
    const isFree = issuers.every(({ issuer_name: other }) => other !== name);
    return issuer !== undefined && isFree ? [[name, issuer.issuer_name || issuer.issuer_id]] : [];
  });
}

/**
 * Compares live fields with those of the backup. An issuer's new ID or name is no change, and one that leads nowhere is
 * to be repaired.
 */
export async function compareReferring(target: ItemTarget, live: Values, backup: Referring): Promise<ItemComparison> {
  const issuers = await issuersFor(target, backup);
  const oldIds = Object.entries(backup.issuers).flatMap(([id, certificate]) => {
    const issuer = issuerWith(issuers, certificate);
    return issuer === undefined ? [] : [[issuer.issuer_id, id] as const];
  });
  const oldNames = newNames(backup, issuers).map(([before, now]) => [now, before] as const);
  const comparison = compareFields(replaceReferences(live, new Map([...oldIds, ...oldNames])), backup.fields);
  const known = new Set(issuers.flatMap(({ issuer_id: id, issuer_name: name }) => [id, name]));
  const inBackup = { ...backup.issuers, ...backup.renamed };
  const isBroken = referencesIn(live).some((each) => Object.hasOwn(inBackup, each) && !known.has(each));
  return comparison.state === 'same' && isBroken
    ? { state: 'incomplete', details: ['It refers to an issuer by an ID or a name that the engine no longer has.'] }
    : comparison;
}

/**
 * The fields for a write, with the IDs and names that the issuers have now. An old ID stays where it has become the
 * issuer's name.
 * @throws {Failure} `config` if the engine lacks an issuer whose ID they have
 */
export async function withLiveIds(target: ItemTarget, backup: Referring): Promise<Values> {
  const issuers = await issuersFor(target, backup);
  const live = mapValues(backup.issuers, (certificate) => requireIssuer(issuers, certificate));
  const moved = Object.entries(live).filter(([id, { issuer_name: name }]) => name !== id);
  const newIds = moved.map(([id, issuer]) => [id, issuer.issuer_id] as const);
  return replaceReferences(backup.fields, new Map([...newIds, ...newNames(backup, issuers)]));
}
