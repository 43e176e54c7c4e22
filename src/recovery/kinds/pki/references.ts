/** Fields that name an issuer by its ID: a manual chain, the `issuer_ref` of a role, the `allowed_issuers` of ACME. */
import * as z from 'zod';
import { valuesSchema } from '../../../api/recovered.ts';
import type { Values } from '../../../archive/opened-backup.ts';
import { mapValues } from '../../../base/map-values.ts';
import type { ItemComparison, ItemTarget } from '../kind.ts';
import { compareFields } from '../role-fields.ts';
import { issuerWith, type LiveIssuer, liveIssuers, requireIssuer } from './live-ca.ts';
import { displayName, type StoredCa } from './stored-ca.ts';

const REFERRING = new Set(['manual_chain', 'issuer_ref', 'allowed_issuers']);

/** The body of a request, and the certificates of the issuers whose IDs it has. */
export const referringSchema = z.object({ fields: valuesSchema, issuers: z.record(z.string(), z.string()) });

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
export function withCertificates(ca: StoredCa, fields: Values): Referring {
  const issuers = referencesIn(fields).flatMap((id) => ca.byId.get(id) ?? []);
  return { fields, issuers: Object.fromEntries(issuers.map(({ id, certificate }) => [id, certificate])) };
}

async function issuersFor(target: ItemTarget, { issuers }: Referring): Promise<LiveIssuer[]> {
  return Object.keys(issuers).length === 0 ? [] : liveIssuers(target);
}

/**
 * Compares live fields with those of the backup. An issuer's new ID is no change, and an ID that leads nowhere is to be
 * repaired.
 */
export async function compareReferring(target: ItemTarget, live: Values, backup: Referring): Promise<ItemComparison> {
  const issuers = await issuersFor(target, backup);
  const oldIds = Object.entries(backup.issuers).flatMap(([id, certificate]) => {
    const issuer = issuerWith(issuers, certificate);
    return issuer === undefined ? [] : [[issuer.issuer_id, id] as const];
  });
  const comparison = compareFields(replaceReferences(live, new Map(oldIds)), backup.fields);
  const known = new Set(issuers.flatMap(({ issuer_id: id, issuer_name: name }) => [id, name]));
  const isBroken = referencesIn(live).some((id) => Object.hasOwn(backup.issuers, id) && !known.has(id));
  return comparison.state === 'same' && isBroken
    ? { state: 'incomplete', details: ['It refers to an issuer by an ID that the engine no longer has.'] }
    : comparison;
}

/**
 * The fields for a write, with the IDs that the issuers have now. An old ID stays where it has become the issuer's
 * name.
 * @throws {Failure} `config` if the engine lacks one of the issuers
 */
export async function withLiveIds(target: ItemTarget, backup: Referring): Promise<Values> {
  const issuers = await issuersFor(target, backup);
  const live = mapValues(backup.issuers, (certificate) => requireIssuer(issuers, certificate));
  const moved = Object.entries(live).filter(([id, { issuer_name: name }]) => name !== id);
  return replaceReferences(backup.fields, new Map(moved.map(([id, issuer]) => [id, issuer.issuer_id])));
}
