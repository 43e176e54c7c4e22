/** Which issuer is the default. An engine that has one keeps it, although an import can change it. */
import * as z from 'zod';
import { Failure } from '../../../base/failure.ts';
import { IS_MISSING, writeAndCheck } from '../../live/checked-write.ts';
import type { ItemKind, ItemTarget } from '../kind.ts';
import { requestLive } from '../requests.ts';
import { configure, issuerWith, liveDefault, liveIssuers, liveKeys, requireIssuer, uninterrupted } from './live-ca.ts';
import { hasRevoked, revokeIssuer } from './live-revocations.ts';
import { PART_OF_CA } from './part-of-ca.ts';
import { displayName, requireIntact, type StoredCa, storedCa } from './stored-ca.ts';
import { subjectKeyIdOf } from './x509.ts';

const schema = z.object({
  certificate: z.string(),
  followsLatest: z.boolean(),
  /** The IDs of all issuers. */
  ids: z.array(z.string()),
});

/** What the backup says about the default, for the kinds whose import can change it. */
export const defaultsSchema = z.object({ hasDefault: z.boolean(), followsLatest: z.boolean() });

type Defaults = z.output<typeof defaultsSchema>;

/** See {@link defaultsSchema}. */
export function defaultsOf({ defaultIssuer, followsLatest }: StoredCa): Defaults {
  return { hasDefault: defaultIssuer !== undefined, followsLatest };
}

/** The default of an engine. It is written first, since a server makes the first issuer that has a key its default. */
export const defaultIssuer: ItemKind<z.output<typeof schema>> = {
  ...PART_OF_CA,
  noun: ['default issuer', 'default issuers'],
  folder: 'issuer/',
  listedAt: 'issuers/',
  schema,
  list: async ({ storage }) => {
    const { defaultIssuer: issuer, followsLatest } = await storedCa(storage);
    if (issuer === undefined) return new Map();
    return new Map([['default', { default: displayName(issuer), default_follows_latest_issuer: followsLatest }]]);
  },
  read: async ({ storage }) => {
    const { defaultIssuer: issuer, followsLatest, byId } = await storedCa(storage);
    return { certificate: requireIntact(issuer).certificate, followsLatest, ids: [...byId.keys()] };
  },
  compare: async (target, { content }) => {
    const live = await liveDefault(target);
    if (live.default === '') return { state: 'missing' };
    const issuers = await liveIssuers(target);
    const isSame = issuerWith(issuers, content.certificate)?.issuer_id === live.default;
    const details = isSame ? [] : ['The engine has another default issuer now, and keeps it.'];
    if (!content.followsLatest || live.default_follows_latest_issuer)
      return { state: isSame ? 'same' : 'kept', details };
    // Only a run that imports an issuer turns it off, so with all issuers in place a person has.
    const hasAll = content.ids.every((id) => issuers.some(({ issuer_id: each }) => each === id));
    return hasAll
      ? { state: 'changed', details: [...details, 'default_follows_latest_issuer: false now, true in the backup'] }
      : { state: 'incomplete', details: [...details, 'default_follows_latest_issuer is turned on again.'] };
  },
  write: async (target, { content: { certificate, followsLatest } }) => {
    const live = await liveDefault(target);
    if (live.default === '') await importCertificate(target, certificate);
    const id = live.default || requireIssuer(await liveIssuers(target), certificate).issuer_id;
    await setDefault(target, id, { followsLatest: followsLatest || live.default_follows_latest_issuer });
  },
};

/**
 * Requires that the engine has a default issuer if the backup has one. Call it before the import of a key, or of an
 * issuer whose key is there.
 * @throws {Failure} `config` if the import could make another issuer the default than that of the backup
 */
export async function requireDefault(target: ItemTarget, { hasDefault }: Defaults): Promise<void> {
  if (hasDefault && (await liveDefault(target)).default === '')
    throw new Failure('config', 'the default issuer has to come back first');
}

/**
 * Imports a certificate that the engine lacks, and leaves the default as it is.
 * @throws {Failure} `config` if that is not certain
 */
export async function importIssuer(target: ItemTarget, certificate: string, defaults: Defaults): Promise<void> {
  await requireDefault(target, defaults);
  const live = await liveDefault(target);
  // The default follows only an issuer that has a key when it is imported.
  const wouldFollow = live.default !== '' && live.default_follows_latest_issuer && (await hasKey(target, certificate));
  if (!wouldFollow) return importCertificate(target, certificate);
  // After a killed run, only a backup that has the setting turns it on again.
  if (!defaults.followsLatest) {
    throw new Failure('config', 'an issuer would become the default, since default_follows_latest_issuer is on', {
      hint: `Turn that off in ${target.namespace}${target.mount}config/issuers, run the command again, and turn it on.`,
    });
  }
  await setDefault(target, live.default, { followsLatest: false });
  try {
    await importCertificate(target, certificate);
  } finally {
    await setDefault(uninterrupted(target), live.default, { followsLatest: true });
  }
}

async function hasKey(target: ItemTarget, certificate: string): Promise<boolean> {
  const wanted = subjectKeyIdOf(certificate);
  // A key that the server does not identify may be the one.
  return (await liveKeys(target)).some(({ subject_key_id: id = wanted }) => id === wanted);
}

/**
 * Imports the certificate of an issuer. An issuer that the engine has revoked and deleted would be valid again, so it
 * is revoked at once.
 */
async function importCertificate(target: ItemTarget, certificate: string): Promise<void> {
  const wasRevoked = await hasRevoked(target, certificate);
  const steadfast = wasRevoked ? uninterrupted(target) : target;
  await writeAndCheck(steadfast.live, {
    path: `${target.namespace}${target.mount}issuers`,
    send: () => requestLive(steadfast, 'POST', 'issuers/import/cert', { pem_bundle: certificate }),
    findDifference: async () => (issuerWith(await liveIssuers(steadfast), certificate) ? undefined : IS_MISSING),
  });
  if (wasRevoked) await revokeIssuer(steadfast, certificate);
}

function setDefault(
  target: ItemTarget,
  id: string,
  { followsLatest }: { readonly followsLatest: boolean },
): Promise<void> {
  return configure(target, 'issuers', { default: id, default_follows_latest_issuer: followsLatest });
}
