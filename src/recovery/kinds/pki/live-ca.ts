/**
 * The issuers and keys of a live PKI engine. They get new IDs when they come back, so they are recognised by their
 * content.
 */
import { X509Certificate } from 'node:crypto';
import * as z from 'zod';
import type { Values } from '../../../archive/opened-backup.ts';
import { Failure } from '../../../base/failure.ts';
import { isRefusedFor } from '../../../openbao/refusal.ts';
import { differingFields, fieldsIn, withoutEmpty } from '../../common/fields.ts';
import { writeAndCheck } from '../../live/checked-write.ts';
import type { ItemTarget } from '../kind.ts';
import { listLive, requestLive } from '../requests.ts';
import { defaultSchema } from './stored-ca.ts';
import { certificateSchema } from './x509.ts';

const issuerSchema = z.looseObject({
  issuer_id: z.string(),
  issuer_name: z.string(),
  key_id: z.string(),
  certificate: certificateSchema,
  usage: z.string(),
  manual_chain: z.array(z.string()).nullish(),
  ca_chain: z.array(certificateSchema).nullish(),
  revoked: z.boolean().default(false),
});
const keySchema = z.object({
  key_id: z.string(),
  key_name: z.string(),
  subject_key_id: z.string().optional(),
});

/** The usage without which an issuer signs no certificate. */
export const ISSUING = 'issuing-certificates';
const DELTA_URLS = 'delta_crl_distribution_points';

/** An issuer, with all fields of the API. */
export type LiveIssuer = z.output<typeof issuerSchema>;

async function readAll<T>(target: ItemTarget, folder: 'issuer' | 'key', schema: z.ZodType<T>): Promise<T[]> {
  const all: T[] = [];
  for (const id of await listLive(target, `${folder}s`))
    all.push(schema.parse(await requestLive(target, 'GET', `${folder}/${id}`)));
  return all;
}

/** All issuers of the engine. */
export function liveIssuers(target: ItemTarget): Promise<LiveIssuer[]> {
  return readAll(target, 'issuer', issuerSchema);
}

/** All keys of the engine. */
export function liveKeys(target: ItemTarget): Promise<z.output<typeof keySchema>[]> {
  return readAll(target, 'key', keySchema);
}

/** The issuer with a certificate. */
export function issuerWith(issuers: readonly LiveIssuer[], certificate: string): LiveIssuer | undefined {
  return issuers.find((issuer) => issuer.certificate === certificate);
}

/** @throws {Failure} `config` if no issuer has the certificate */
export function requireIssuer(issuers: readonly LiveIssuer[], certificate: string): LiveIssuer {
  const issuer = issuerWith(issuers, certificate);
  if (issuer !== undefined) return issuer;
  const subject = JSON.stringify(new X509Certificate(certificate).subject);
  throw new Failure('config', `the engine does not have the issuer ${subject}`, {
    hint: 'Recover the whole engine with --recursive.',
  });
}

/** Changes some fields of an issuer. A write resets each field that it does not have, and refuses an empty name. */
export async function updateIssuer(target: ItemTarget, live: LiveIssuer, changes: Values): Promise<void> {
  const path = `issuer/${live.issuer_id}`;
  const wanted = { ...live, ...changes };
  const stored = await requestLive(target, 'POST', path, withoutEmpty(wanted));
  // OpenBao 2.6 ignores this field in a POST, and drops it there if the issuer has no other URL.
  if (stored !== undefined && DELTA_URLS in stored && differingFields(stored, wanted).includes(DELTA_URLS))
    await requestLive(target, 'PATCH', path, { [DELTA_URLS]: wanted[DELTA_URLS] ?? [] });
}

/** The engine's `config/issuers`. Without a default issuer, `default` is empty. */
export async function liveDefault(target: ItemTarget): Promise<z.output<typeof defaultSchema>> {
  return defaultSchema.parse(await requestLive(target, 'GET', 'config/issuers'));
}

/** The issuers of a live engine, and the ID of its default one. */
export interface EngineIssuers {
  readonly all: readonly LiveIssuer[];
  readonly defaultId: string;
}

/** See {@link EngineIssuers}. An engine that is gone has none. */
export async function engineIssuers(target: ItemTarget): Promise<EngineIssuers> {
  if (target.isGone === true) return { all: [], defaultId: '' };
  return { all: await liveIssuers(target), defaultId: (await liveDefault(target)).default };
}

/**
 * The same target with a signal that never aborts, for a request that puts a setting back: Ctrl-C must not stop that.
 */
export function uninterrupted(target: ItemTarget): ItemTarget {
  return { ...target, live: { ...target.live, signal: new AbortController().signal } };
}

/**
 * Writes some fields below `config/`, for later requests of an item that depend on them.
 * @param checked those that are read back
 */
export function configure(
  target: ItemTarget,
  name: 'crl' | 'issuers',
  fields: Values,
  checked = fields,
): Promise<void> {
  const path = `config/${name}`;
  return writeAndCheck(target.live, {
    path: target.namespace + target.mount + path,
    send: () => requestLive(target, 'POST', path, fields),
    findDifference: async () => {
      const lacking = differingFields(fieldsIn((await requestLive(target, 'GET', path)) ?? {}, checked), checked);
      return lacking.length === 0 ? undefined : `it has other values for ${lacking.join(', ')}`;
    },
  });
}

/** The issuer that a role would sign with. @param reference an ID, a name, or `default` */
export async function issuerAt(target: ItemTarget, reference: string): Promise<LiveIssuer | undefined> {
  const issuer = await requestLive(target, 'GET', `issuer/${reference}`).catch((error: unknown) => {
    if (isRefusedFor(error, 'no-such-issuer')) return undefined;
    throw error;
  });
  return issuerSchema.optional().parse(issuer);
}
