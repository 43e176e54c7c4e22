/** An issuer's certificate, name and settings. Its key, its manual chain and its revocation are items of their own. */
import { X509Certificate } from 'node:crypto';
import * as z from 'zod';
import { valuesSchema } from '../../../api/recovered.ts';
import type { Values } from '../../../archive/opened-backup.ts';
import type { ItemKind } from '../kind.ts';
import { compareFields, fieldsIn, isEmpty, withoutEmpty } from '../role-fields.ts';
import { defaultsOf, defaultsSchema, importIssuer } from './default-issuer.ts';
import { issuerWith, type LiveIssuer, liveIssuers, updateIssuer } from './live-ca.ts';
import { PART_OF_CA } from './part-of-ca.ts';
import { requireIntact, storedCa, type StoredIssuer } from './stored-ca.ts';

const schema = z.object({
  id: z.string(),
  name: z.string(),
  certificate: z.string(),
  settings: valuesSchema,
  defaults: defaultsSchema,
});

type Issuer = z.output<typeof schema>;

const ISSUING = 'issuing-certificates';

/** The issuers of an engine. */
export const issuer: ItemKind<Issuer> = {
  ...PART_OF_CA,
  noun: ['issuer', 'issuers'],
  folder: 'issuer/',
  listedAt: 'issuers/',
  schema,
  limits:
    'Issuers that came back have new IDs. One that had no name, or whose name is in use, has its old ID as its name.',
  list: async ({ storage }) =>
    new Map(Array.from((await storedCa(storage)).issuers, ([label, stored]) => [label, fieldsOf(stored)])),
  read: async ({ storage }, label) => {
    const ca = await storedCa(storage);
    const { id, name, certificate, settings } = requireIntact(ca.issuers.get(label));
    return { id, name, certificate, settings, defaults: defaultsOf(ca) };
  },
  // A certificate can be backdated or imported. Its end is after the time at which it came, and differs for a new one
  // too.
  createdAt: ({ certificate }) => new X509Certificate(certificate).validToDate.getTime(),
  compare: async (target, { content }) => {
    const all = await liveIssuers(target);
    const live = issuerWith(all, content.certificate);
    const name = nameFor(content, all, live);
    const details =
      content.name === '' || name === content.name ? [] : [`Another issuer has its name now, so it is named ${name}.`];
    if (live === undefined) return { state: 'missing', details };
    const wanted = wantedOf(content, all, live);
    const comparison = compareFields(fieldsIn(live, wanted), wanted);
    return comparison.state === 'changed' && isAsImported(content, live)
      ? { state: 'incomplete', details }
      : comparison;
  },
  write: async (target, { content }) => {
    const all = await liveIssuers(target);
    const live =
      issuerWith(all, content.certificate) ?? (await importIssuer(target, content.certificate, content.defaults));
    await updateIssuer(target, live, wantedOf(content, all, live));
  },
};

function fieldsOf(stored: StoredIssuer | undefined): Values {
  return stored === undefined
    ? { damaged: true }
    : withoutEmpty({ certificate: stored.certificate, ...stored.settings });
}

/** Its name, or else its old ID, so that the URLs, roles and policies that have that ID still reach it. */
function nameFor({ id, name }: Issuer, all: readonly LiveIssuer[], live: LiveIssuer | undefined): string {
  if (name === '' && live?.issuer_id === id) return '';
  const others = all.filter((each) => each !== live).map((each) => each.issuer_name);
  return [name, id].find((candidate) => candidate !== '' && !others.includes(candidate)) ?? '';
}

function wantedOf(content: Issuer, all: readonly LiveIssuer[], live: LiveIssuer): Values {
  // A revocation since the backup stays, and a revoked issuer cannot issue.
  const usage = String(content.settings['usage'])
    .split(',')
    .filter((each) => each !== ISSUING || !live.revoked);
  return { ...content.settings, usage: usage.join(','), issuer_name: nameFor(content, all, live) };
}

/** Whether it was imported again, and has had no write since. */
function isAsImported({ id }: Issuer, live: LiveIssuer): boolean {
  const unset = ['issuer_name', 'issuing_certificates', 'crl_distribution_points', 'ocsp_servers'];
  return (
    live.issuer_id !== id &&
    live.usage.includes(ISSUING) &&
    live['leaf_not_after_behavior'] === 'err' &&
    unset.every((field) => isEmpty(live[field]))
  );
}
