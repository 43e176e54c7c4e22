/** The entries below `config/` of a PKI engine. An item has only the fields that are not defaults. */
import { isDeepStrictEqual } from 'node:util';
import { valuesSchema } from '../../../api/recovered.ts';
import type { MountStorage, Values } from '../../../archive/opened-backup.ts';
import { parseDuration } from '../../../base/units.ts';
import { withoutEmpty, withoutFields } from '../../common/fields.ts';
import type { Item, ItemComparison, ItemKind, ItemTarget } from '../kind.ts';
import { compareKnown } from '../known-fields.ts';
import { oncePer } from '../once-per.ts';
import { ifMissing, requestLive } from '../requests.ts';
import { guardCrls, serialsOnCrls } from './live-revocations.ts';
import { replacedSettings, resumeRebuilds } from './rebuilds.ts';
import {
  compareReferring,
  type Referring,
  referringSchema,
  withCertificates,
  withLabels,
  withLiveIds,
} from './references.ts';
import { readEntry, requireIntact, storedCa } from './stored-ca.ts';

const HOUR = 3_600;
const DAY = 24 * HOUR;

/** The storage key of each setting, in the order of writing: ACME needs the address of the cluster. */
const KEYS: Readonly<Record<string, string>> = {
  cluster: 'config/cluster',
  urls: 'urls',
  crl: 'config/crl',
  acme: 'config/acme',
  'auto-tidy': 'config/auto-tidy',
};

/** The defaults of OpenBao and Vault that are not empty. No two settings have a field of the same name among them. */
const DEFAULTS: Values = {
  // crl
  expiry: '72h',
  ocsp_expiry: '12h',
  auto_rebuild_grace_period: '12h',
  delta_rebuild_interval: '15m',
  max_crl_entries: 100_000,
  // acme
  allowed_issuers: ['*'],
  allowed_roles: ['*'],
  default_directory_policy: 'sign-verbatim',
  eab_policy: 'not-required',
  max_ttl: 90 * DAY,
  // auto-tidy
  interval_duration: 12 * HOUR,
  pause_duration: '0ms',
  page_size: 1_000,
  min_startup_backoff_duration: 300,
  max_startup_backoff_duration: 900,
  safety_buffer: 3 * DAY,
  issuer_safety_buffer: 365 * DAY,
  acme_account_safety_buffer: 30 * DAY,
  revocation_queue_safety_buffer: 2 * DAY,
};

/** The one default that depends on another field. */
function defaultsFor({ safety_buffer: buffer = DEFAULTS['safety_buffer'] }: Values): Values {
  return { ...DEFAULTS, revoked_safety_buffer: buffer };
}

/** The API's names of stored fields, where they differ. */
const RENAMED = new Map([
  ['allowed_issuers=', 'allowed_issuers'],
  ['eab_policy_name', 'eab_policy'],
]);

function withoutDefaults(fields: Values): Values {
  const [entries, defaults] = [Object.entries(withoutEmpty(fields)), defaultsFor(fields)];
  return Object.fromEntries(entries.filter(([field, value]) => !isDeepStrictEqual(value, defaults[field])));
}

/** Durations are stored in nanoseconds. */
function fromStored(stored: Values): Values {
  const toApi = (field: string, value: unknown): unknown => {
    if (field === 'pause_duration') return `${Math.round(Number(value) / 1e6)}ms`;

    return typeof value === 'number' && /_(duration|buffer|ttl)$/.test(field) ? Math.round(value / 1e9) : value;
  };
  const entries = Object.entries({ ...stored, ...replacedSettings(stored) }).filter(([field]) => field !== 'version');
  return withoutDefaults(
    Object.fromEntries(entries.map(([field, value]) => [RENAMED.get(field) ?? field, toApi(field, value)])),
  );
}

async function liveSetting(target: ItemTarget, name: string): Promise<Values> {
  const live = (await requestLive(target, 'GET', `config/${name}`).catch(ifMissing)) ?? {};
  const { pause_duration: pause } = live;
  const inMilliseconds = typeof pause === 'string' && `${Math.round(parseDuration(pause, 'pause_duration'))}ms`;
  return withoutDefaults({ ...live, pause_duration: inMilliseconds });
}

const storedSettings = oncePer(async (storage: MountStorage) => {
  const settings = new Map<string, Values | undefined>();
  for (const [name, key] of Object.entries(KEYS)) {
    const stored = storage.keys.includes(key) ? await readEntry(storage, key, valuesSchema) : {};
    settings.set(name, stored && fromStored(stored));
  }
  return settings;
});

/** The fields of a setting in a backup that are not defaults; undefined if it is damaged. */
export async function storedSetting(storage: MountStorage, name: string): Promise<Values | undefined> {
  return (await storedSettings(storage)).get(name);
}

/** The value that resets a field. */
function defaultOf(field: string, value: unknown): unknown {
  if (Array.isArray(value)) return DEFAULTS[field] ?? [];
  return DEFAULTS[field] ?? (typeof value === 'boolean' ? false : '');
}

const INTERRUPTED: ItemComparison = {
  state: 'incomplete',
  details: ['An interrupted run has turned on auto_rebuild. The earlier settings are put back.'],
};

/** Whether the backup has disabled the CRLs, and the engine publishes revocations now. Those stay. */
async function keepsCrls(target: ItemTarget, { name, content }: Item<Referring>, live: Values): Promise<boolean> {
  if (name !== 'crl' || content.fields['disable'] !== true || live['disable'] === true) return false;
  return (await serialsOnCrls(target)).size > 0;
}

async function compareSetting(target: ItemTarget, item: Item<Referring>): Promise<ItemComparison> {
  const { name, content } = item;
  const live = await liveSetting(target, name);
  if (replacedSettings(live) !== undefined) return INTERRUPTED;
  const isKept = await keepsCrls(target, item, live);
  // An older executor sends some defaults.
  const wanted = withoutFields(withoutDefaults(content.fields), isKept ? ['disable'] : []);
  const comparison = await compareKnown(target, `config/${name}`, wanted, async (fields) => {
    const compared = await compareReferring(target, live, { ...content, fields });
    if (compared.state !== 'changed' || Object.keys(live).length > 0 || target.isOwn === true) return compared;
    return {
      state: 'missing',
      details: Object.entries(fields).map(([field, value]) => `${field}: ${JSON.stringify(value)}`),
    };
  });
  if (!isKept) return comparison;
  const details = [
    ...(comparison.details ?? []),
    'The backup has disabled the CRLs. They stay, since they have revocations.',
  ];
  return { ...comparison, state: comparison.state === 'same' ? 'kept' : comparison.state, details };
}

/** URLs, and the settings of CRLs, the cluster, ACME and auto-tidy. */
export const pkiSetting: ItemKind<Referring> = {
  noun: ['PKI setting', 'PKI settings'],
  types: ['pki'],
  folder: 'config/',
  // Any other name is another endpoint.
  names: /(?!)/,
  schema: referringSchema,
  limitsOf: ({ name }) =>
    name === 'acme' ? 'ACME accounts and their EAB keys did not come back. Clients have to register again.' : undefined,
  list: async ({ storage }) => {
    const ca = await storedCa(storage);
    const listed = new Map<string, Values>();
    for (const [name, fields = { damaged: true }] of await storedSettings(storage)) {
      // A killed run can leave other settings for CRLs, which this item puts back.
      const isNeeded = name === 'crl' && ca.issuers.size > 0;
      if (isNeeded || Object.keys(fields).length > 0) listed.set(name, withLabels(ca, fields));
    }
    return listed;
  },
  read: async ({ storage }, name) =>
    withCertificates(await storedCa(storage), requireIntact(await storedSetting(storage, name))),
  rights: ({ name }) => [['update', `config/${name}`]],
  guard: guardCrls,
  compare: compareSetting,
  // That write puts back the engine's own settings, which need not be those of the backup.
  readBack: async (target, item, before) => {
    const now = await compareSetting(target, item);
    return before === INTERRUPTED && now !== INTERRUPTED ? { state: 'same' } : now;
  },
  write: async (target, item) => {
    const { name, content } = item;
    const live = await liveSetting(target, name);
    if (replacedSettings(live) !== undefined) return resumeRebuilds(target);
    // A write leaves the fields that it does not have.
    const reset = Object.fromEntries(Object.entries(live).map(([field, value]) => [field, defaultOf(field, value)]));
    const following = name === 'auto-tidy' && {
      revoked_safety_buffer: defaultsFor(content.fields)['revoked_safety_buffer'],
    };
    await requestLive(target, 'POST', `config/${name}`, {
      ...reset,
      ...following,
      ...(await withLiveIds(target, content)),
      ...((await keepsCrls(target, item, live)) && { disable: false }),
    });
  },
};
