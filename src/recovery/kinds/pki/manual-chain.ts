import * as z from 'zod';
import type { MountStorage, Values } from '../../../archive/opened-backup.ts';
import type { ItemKind } from '../kind.ts';
import { issuerWith, type LiveIssuer, liveIssuers, requireIssuer, updateIssuer } from './live-ca.ts';
import { PART_OF_CA } from './part-of-ca.ts';
import {
  compareReferring,
  type Referring,
  referringSchema,
  withCertificates,
  withLabels,
  withLiveIds,
} from './references.ts';
import { displayName, requireIntact, storedCa, type StoredIssuer } from './stored-ca.ts';

const schema = referringSchema.extend({
  certificate: z.string(),
  /** The ID of the issuer. */
  id: z.string(),
});

/** The `manual_chain` of an issuer. It is written after the keys, since Vault tests a chain by signing with it. */
export const manualChain: ItemKind<z.output<typeof schema>> = {
  ...PART_OF_CA,
  noun: ['manual chain', 'manual chains'],
  folder: 'issuer/',
  listedAt: 'issuers/',
  schema,
  list: async ({ storage }) => {
    const ca = await storedCa(storage);
    return new Map(Array.from(await chainsIn(storage), ([name, { fields }]) => [name, withLabels(ca, fields)]));
  },
  read: async (source, name) => {
    const { certificate, id, fields } = requireIntact((await chainsIn(source.storage)).get(name));
    return { certificate, id, ...(await withCertificates(source, fields)) };
  },
  compare: async (target, { content }) => {
    const live = issuerWith(await liveIssuers(target), content.certificate);
    const chain = live?.manual_chain ?? [];
    // If the backup's own issuer has no chain, a user has removed it.
    if (chain.length === 0 && live?.issuer_id !== content.id) return { state: 'missing' };
    const comparison = await compareReferring(target, { manual_chain: chain }, content);
    // An old ID that has become a name looks right, but a stored chain resolves only IDs.
    return comparison.state === 'same' && !handsOut(live, content)
      ? { state: 'incomplete', details: ['The issuer does not hand out the certificates of that chain.'] }
      : comparison;
  },
  write: async (target, { content }) => {
    const live = requireIssuer(await liveIssuers(target), content.certificate);
    await updateIssuer(target, live, await withLiveIds(target, content));
  },
};

/** Whether an issuer hands out the certificate of each issuer in the chain of the backup. */
function handsOut(live: LiveIssuer | undefined, { issuers }: Referring): boolean {
  return Object.values(issuers).every((certificate) => live?.ca_chain?.includes(certificate));
}

async function chainsIn(storage: MountStorage): Promise<Map<string, StoredIssuer & { fields: Values }>> {
  const { byId } = await storedCa(storage);
  return new Map(
    [...byId.values()].flatMap((issuer) => {
      // A chain keeps the ID of an issuer that was deleted, but no write accepts it.
      const fields = { manual_chain: issuer.manualChain.filter((id) => byId.has(id)) };
      const name = `${displayName(issuer)}/manual_chain`;
      return fields.manual_chain.length === 0 ? [] : [[name, { ...issuer, fields }] as const];
    }),
  );
}
