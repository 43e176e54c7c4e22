import * as z from 'zod';
import { UnreadableEntry, type Values } from '../../../archive/opened-backup.ts';
import type { ItemKind } from '../kind.ts';
import { hideServerText, requestLive } from '../requests.ts';
import { defaultsOf, defaultsSchema, requireDefault } from './default-issuer.ts';
import { liveKeys } from './live-ca.ts';
import { PART_OF_CA } from './part-of-ca.ts';
import { revocation } from './revocation.ts';
import { requireIntact, storedCa, type StoredPrivateKey } from './stored-ca.ts';

const schema = z.object({
  id: z.string(),
  privateKey: z.string(),
  subjectKeyId: z.string(),
  defaults: defaultsSchema,
});

/**
 * The private keys of an engine, also those that have no issuer yet. A server joins a key and its issuers by itself.
 */
export const issuerKey: ItemKind<z.output<typeof schema>> = {
  ...PART_OF_CA,
  noun: ['issuer key', 'issuer keys'],
  folder: 'key/',
  listedAt: 'keys/',
  schema,
  hasPrivateKeys: true,
  restrictedBy: revocation,
  // The backup's own engine still has its certificates and its revocations.
  limitsOf: (_item, { isOwn }) =>
    isOwn === true
      ? undefined
      : 'Certificates that were revoked after the backup are valid again. The list of issued certificates did not ' +
        'come back, so revoke one with certificate=@FILE instead of its serial number.',
  list: async ({ storage }) =>
    new Map(Array.from((await storedCa(storage)).keys, ([label, key]) => [label, fieldsOf(key)])),
  read: async ({ storage }, label) => {
    const ca = await storedCa(storage);
    const { id, material, whyAbsent = '' } = requireIntact(ca.keys.get(label));
    if (material === undefined) throw new UnreadableEntry(whyAbsent);
    return { id, ...material, defaults: defaultsOf(ca) };
  },
  compare: async (target, { name, content }) => {
    const keys = await liveKeys(target);
    if (keys.some((key) => key.key_id === content.id || key.subject_key_id === content.subjectKeyId))
      return { state: 'same' };
    const isTaken = keys.some((key) => key.key_name === name);
    return {
      state: 'missing',
      details: isTaken ? [`Another key has its name now, so it is named ${content.id}.`] : [],
    };
  },
  write: async (target, { name, content }) => {
    await requireDefault(target, content.defaults);
    const used = (await liveKeys(target)).map((key) => key.key_name);
    const body = {
      pem_bundle: content.privateKey,
      key_name: [name, content.id].find((each) => !used.includes(each)),
    };
    await requestLive(target, 'POST', 'keys/import', body).catch(hideServerText);
  },
};

function fieldsOf(key: StoredPrivateKey | undefined): Values {
  if (key === undefined) return { damaged: true };
  return key.material === undefined ? { managed: true } : { subject_key_id: key.material.subjectKeyId };
}
