/** An issuer's certificate, name and settings. Its key, its manual chain and its revocation are items of their own. */
import { X509Certificate } from 'node:crypto';
import * as z from 'zod';
import type { Loss } from '../../../api/named-loss.ts';
import { valuesSchema } from '../../../api/recovered.ts';
import type { Values } from '../../../archive/opened-backup.ts';
import { shellWord } from '../../../base/shell.ts';
import type { Defect } from '../../common/cautions.ts';
import { fieldsIn, isEmpty, withoutEmpty } from '../../common/fields.ts';
import type { Item, ItemComparison, ItemKind, ItemTarget } from '../kind.ts';
import { compareKnown } from '../known-fields.ts';
import { compareFields } from '../role-fields.ts';
import { storedAddresses } from './addresses.ts';
import { defaultsOf, defaultsSchema, importIssuer } from './default-issuer.ts';
import { cautionsOfIssuers, defectsOfNames, namedIssuerSchema, nameFor } from './issuer-names.ts';
import {
  type EngineIssuers,
  engineIssuers,
  issuerWith,
  ISSUING,
  type LiveIssuer,
  liveIssuers,
  requireIssuer,
  updateIssuer,
} from './live-ca.ts';
import { hasRevoked, revokeIssuer } from './live-revocations.ts';
import { PART_OF_CA } from './part-of-ca.ts';
import { requireIntact, storedCa, type StoredIssuer } from './stored-ca.ts';

const schema = namedIssuerSchema.extend({
  settings: valuesSchema,
  defaults: defaultsSchema,
  /** Whether an HSM or a KMS holds its key. */
  isExternal: z.boolean().optional(),
});

type Issuer = z.output<typeof schema>;

/** The issuers of an engine. */
export const issuer: ItemKind<Issuer> = {
  ...PART_OF_CA,
  noun: ['issuer', 'issuers'],
  folder: 'issuer/',
  listedAt: 'issuers/',
  grantsAccess: true,
  identifiedBy: 'certificate',
  schema,
  limitsOf: ({ name, content: { id } }, { state }) =>
    state === 'changed' ? undefined : `The issuer ${name} has a new ID. It had ${id}.`,
  list: async ({ storage }) =>
    new Map(Array.from((await storedCa(storage)).issuers, ([label, stored]) => [label, fieldsOf(stored)])),
  read: async (source, label) => {
    const ca = await storedCa(source.storage);
    const { id, name, certificate, settings, keyId } = requireIntact(ca.issuers.get(label));
    const isExternal = ca.keys.values().some((key) => key?.id === keyId && key.isExternal === true);
    const addresses = (await storedAddresses(source)).get(id);
    return { id, name, certificate, addresses, settings, defaults: defaultsOf(ca), ...(isExternal && { isExternal }) };
  },
  // A certificate can be backdated or imported. Its end is after the time at which it came, and differs for a new one
  // too.
  createdAt: ({ certificate }) => new X509Certificate(certificate).validToDate.getTime(),
  lostFields: async ({ storage }, label) => (await storedCa(storage)).issuers.get(label)?.unknownFields ?? [],
  compare: (target, { content }) =>
    compareKnown(target, 'issuer/any', content.settings, (settings) => compareIssuer(target, { ...content, settings })),
  cautionsOf: cautionsOfIssuers,
  defectsOf: async (target, items) => {
    const issuers = await engineIssuers(target);
    return [...lackingKeys(target, items, issuers), ...(await defectsOfNames(target, items, issuers))];
  },
  write: async (target, { content }) => {
    const { certificate, defaults } = content;
    const found = issuerWith(await liveIssuers(target), certificate);
    if (found === undefined) await importIssuer(target, certificate, defaults);
    else if (await lacksRevocation(target, content, found)) await revokeIssuer(target, certificate);
    const all = await liveIssuers(target);
    const live = requireIssuer(all, certificate);
    await updateIssuer(target, live, wantedOf(content, live, nameFor(target, content, all)));
  },
};

async function compareIssuer(target: ItemTarget, content: Issuer): Promise<ItemComparison> {
  const all = await liveIssuers(target);
  const live = issuerWith(all, content.certificate);

  if (await lacksRevocation(target, content, live)) {
    const state = live === undefined ? 'missing' : 'incomplete';
    return { state, details: ['The engine has revoked it, so it comes back revoked.'] };
  }
  if (live === undefined) return { state: 'missing' };
  const wanted = wantedOf(content, live, nameFor(target, content, all));
  const comparison = compareFields(fieldsIn(live, wanted), wanted);
  return comparison.state === 'changed' && isAsImported(content, live) ? { state: 'incomplete' } : comparison;
}

/** Whether the engine has revoked its certificate, and it is missing, or a killed run has imported it without that. */
async function lacksRevocation(target: ItemTarget, content: Issuer, live: LiveIssuer | undefined): Promise<boolean> {
  if (live !== undefined && (live.revoked || live.issuer_id === content.id)) return false;
  return hasRevoked(target, content.certificate);
}

/**
 * The defects of issuers that have no key, although they are the default or an older backup has their key. A server
 * makes no issuer without a key its default, and deletes no key that an issuer uses. So only a recovery that was cut
 * short leaves such an issuer, and a backup from then lacks the key too.
 */
function lackingKeys(target: ItemTarget, items: readonly Item<Issuer>[], { all, defaultId }: EngineIssuers): Defect[] {
  return items.flatMap(({ name, content }): Defect[] => {
    const live = issuerWith(all, content.certificate);
    const older = target.found?.older.find(({ names }) => names.includes(`issuer/${name}/crl`));
    const text = `issuer ${name}: it has no private key, so it signs nothing`;
    if (live?.key_id !== '') return [];
    if (content.isExternal === true) return [{ code: 'object-missing', text, losses: wholeEngine(target) }];
    if (live.issuer_id !== defaultId && older === undefined) return [];
    const hint =
      older === undefined
        ? 'Recover it from a backup that has the key, which --before selects.'
        : `An older backup has the key: run the command again with --backup=${shellWord(older.backup)}`;
    return [{ code: 'object-missing', text, hint }];
  });
}

/** The backup's engine as a loss. Only a restore links an issuer to a key that is held outside. */
function wholeEngine({ namespace, mount, isOwn, found }: ItemTarget): Loss[] {
  if (namespace !== found?.namespace || mount !== found.mount) return [];
  const within = { namespace, mount, type: 'pki', state: isOwn === true ? 'exists' : 'replaced' } as const;
  return [{ kind: 'stored', path: namespace + mount, within }];
}

function fieldsOf(stored: StoredIssuer | undefined): Values {
  return stored === undefined
    ? { damaged: true }
    : withoutEmpty({ certificate: stored.certificate, ...stored.settings });
}

function wantedOf(content: Issuer, live: LiveIssuer, name: string): Values {
  // A revocation since the backup stays, and a revoked issuer cannot issue.
  const usage = String(content.settings['usage'])
    .split(',')
    .filter((each) => each !== ISSUING || !live.revoked);
  return { ...content.settings, usage: usage.join(','), issuer_name: name };
}

/** Whether an issuer was imported again, and has had no write since. */
function isAsImported({ id }: Issuer, live: LiveIssuer): boolean {
  const unset = ['issuer_name', 'issuing_certificates', 'crl_distribution_points', 'ocsp_servers'];
  return (
    live.issuer_id !== id &&
    live.usage.includes(ISSUING) !== live.revoked &&
    live['leaf_not_after_behavior'] === 'err' &&
    unset.every((field) => isEmpty(live[field]))
  );
}
