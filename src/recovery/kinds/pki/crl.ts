/** The CRL of each issuer. A server builds it, so this kind has it built, and checks what clients get. */
import * as z from 'zod';
import type { MountStorage } from '../../../archive/opened-backup.ts';
import { forEachConcurrently } from '../../../base/concurrently.ts';
import { Failure } from '../../../base/failure.ts';
import { firstNames } from '../../../base/first-names.ts';
import type { ItemKind, ItemTarget } from '../kind.ts';
import { requestLive } from '../requests.ts';
import { issuerWith, liveIssuers } from './live-ca.ts';
import { crlOf } from './live-revocations.ts';
import { PART_OF_CA } from './part-of-ca.ts';
import { liveCrlConfig, withoutRebuilds } from './rebuilds.ts';
import { displayName, readEntry, requireIntact, storedCa, type StoredIssuer } from './stored-ca.ts';
import { storedRevocations } from './stored-revocations.ts';
import { storedSetting } from './stored-settings.ts';
import type { Crl } from './x509.ts';

const schema = z.object({
  certificate: z.string(),
  /** The serial numbers, each with the time at which its certificate expires, in milliseconds since 1970. */
  revoked: z.array(z.tuple([z.string(), z.number()])),
  /** The number of the last complete CRL, and the next one. Delta CRLs have those in between. */
  lastNumber: z.int(),
  nextNumber: z.int(),
});

type Expected = z.output<typeof schema>;

const byCrlSchema = z.record(z.string(), z.int()).catch({});
const numbersSchema = z.object({
  issuer_id_crl_map: z.record(z.string(), z.string()),
  crl_number_map: byCrlSchema,
  last_complete_number_map: byCrlSchema,
});

/**
 * The highest CRL number of a backup that a recovery catches up with. No request sets the number: it rises by one for
 * each CRL that is built, and building 20,000 takes about four minutes.
 */
const MAX_NUMBER = 20_000;
/**
 * The largest gap in the number of a CRL that is closed by building complete CRLs. A delta CRL needs other settings,
 * but takes the same time for any size.
 */
const NEAR = 20;
/** In milliseconds: how far the server's clock may be ahead. It does not revoke a certificate that has expired. */
const CLOCK_SKEW_MS = 60_000;

/** The CRLs of an engine. */
export const crl: ItemKind<Expected> = {
  ...PART_OF_CA,
  noun: ['CRL', 'CRLs'],
  folder: 'issuer/',
  listedAt: 'issuers/',
  schema,
  limitsOf: ({ name, content: { lastNumber } }) =>
    lastNumber > MAX_NUMBER
      ? `The number of the CRL ${name} was ${lastNumber}, and begins at 1 again. ` +
        'Clients that compare numbers may keep their old CRL until you clear their cache.'
      : undefined,
  list: async ({ storage }) => new Map(Array.from((await crlSigners(storage)).keys(), (name) => [name, {}])),
  read: async ({ storage }, name) => {
    const issuer = requireIntact((await crlSigners(storage)).get(name));
    const revoked = [...(await storedRevocations(storage))].flatMap(([serial, entry]): Expected['revoked'] =>
      entry?.signers.includes(issuer) ? [[serial, entry.expires]] : [],
    );
    return { certificate: issuer.certificate, revoked, ...(await readNumbers(storage, issuer)) };
  },
  compare: async (target, { content }) => {
    if ((await liveCrlConfig(target)).disable)
      return { state: 'missing', details: ['The engine has disabled its CRLs.'] };
    const live = await liveCrl(target, content);
    if (live === undefined) return { state: 'missing' };
    return { state: lacking(live, content).length > 0 || isBehind(live, content) ? 'incomplete' : 'same' };
  },
  write: async (target, { name, content }) => {
    if ((await liveCrlConfig(target)).disable) {
      throw new Failure('config', 'the engine has disabled its CRLs, so clients do not see the revocations', {
        hint: 'Set disable=false in its config/crl, or add --overwrite. Then run the command again.',
      });
    }
    await requestLive(target, 'GET', 'crl/rotate');
    const live = await liveCrl(target, content);
    if (live === undefined)
      throw new Failure('server-failed', `${name} was not built: its issuer lacks its key, or the usage crl-signing`);
    if (content.lastNumber <= MAX_NUMBER) await raiseNumber(target, content.nextNumber - live.number);
    const serials = lacking(live, content);
    if (serials.length > 0) throw new Failure('server-failed', `${name} lacks ${firstNames(serials, 3)}`);
  },
};

/** The issuers that have a CRL and whose key can come back, by the name of that CRL. */
async function crlSigners(storage: MountStorage): Promise<Map<string, StoredIssuer>> {
  if ((await storedSetting(storage, 'crl'))?.['disable'] === true) return new Map();
  const { byId, keys } = await storedCa(storage);
  const keyIds = [...keys.values()].flatMap((key) => (key?.material === undefined ? [] : key.id));
  const signers = [...byId.values()].filter(({ signsCrls, keyId }) => signsCrls && keyIds.includes(keyId));
  return new Map(signers.map((issuer) => [`${displayName(issuer)}/crl`, issuer]));
}

async function readNumbers(
  storage: MountStorage,
  { id }: StoredIssuer,
): Promise<Pick<Expected, 'lastNumber' | 'nextNumber'>> {
  const numbers = await readEntry(storage, 'crls/config', numbersSchema);
  const crlId = numbers?.issuer_id_crl_map[id];
  if (numbers === undefined || crlId === undefined) return { lastNumber: 0, nextNumber: 0 };
  const nextNumber = numbers.crl_number_map[crlId] ?? 0;
  return { lastNumber: numbers.last_complete_number_map[crlId] ?? nextNumber - 1, nextNumber };
}

async function liveCrl(target: ItemTarget, { certificate }: Expected): Promise<Crl | undefined> {
  const issuer = issuerWith(await liveIssuers(target), certificate);
  return issuer && crlOf(target, issuer.issuer_id);
}

function lacking({ serials }: Crl, { revoked }: Expected): string[] {
  const now = Date.now() + CLOCK_SKEW_MS;
  return revoked.filter(([serial, expires]) => expires > now && !serials.has(serial)).map(([serial]) => serial);
}

/**
 * Whether the number of a live CRL is below the backup's, and can be raised to it. Some clients ignore a CRL whose
 * number is lower than that of one they have.
 */
function isBehind({ number }: Crl, { lastNumber }: Expected): boolean {
  return number < lastNumber && lastNumber <= MAX_NUMBER;
}

async function raiseNumber(target: ItemTarget, distance: number): Promise<void> {
  const build = (path: string, times: number): Promise<void> =>
    forEachConcurrently(Array.from({ length: times }), async () => {
      await requestLive(target, 'GET', path);
    });
  // A complete CRL comes with a delta CRL, and so takes two numbers.
  if (distance <= NEAR) return build('crl/rotate', Math.ceil(distance / 2));
  target.log?.(`raising the number of the CRL above that of the backup, with ${distance} requests`);
  await withoutRebuilds(target, { needsDelta: true }, () => build('crl/rotate-delta', distance));
  await build('crl/rotate', 1);
}
