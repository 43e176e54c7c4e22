/** The entries below `config/` of a PKI engine. An item has only the fields that are not defaults. */
import type { Values } from '../../../archive/opened-backup.ts';
import { parseDuration } from '../../../base/units.ts';
import { withoutFields } from '../../common/fields.ts';
import type { Item, ItemComparison, ItemKind, ItemTarget } from '../kind.ts';
import { compareKnown } from '../known-fields.ts';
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
import { requireIntact, storedCa } from './stored-ca.ts';
import { changedFields, defaultsFor, storedSetting, storedSettings } from './stored-settings.ts';

async function liveSetting(target: ItemTarget, name: string): Promise<Values> {
  const live = (await requestLive(target, 'GET', `config/${name}`).catch(ifMissing)) ?? {};
  const { pause_duration: pause } = live;
  const inMilliseconds = typeof pause === 'string' && `${Math.round(parseDuration(pause, 'pause_duration'))}ms`;
  return changedFields({ ...live, pause_duration: inMilliseconds });
}

/** The value that resets a field. */
function defaultOf(field: string, value: unknown): unknown {
  if (Array.isArray(value)) return defaultsFor({})[field] ?? [];
  return defaultsFor({})[field] ?? (typeof value === 'boolean' ? false : '');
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

/** Compares a setting of the backup with the live engine's. */
async function compareSetting(target: ItemTarget, item: Item<Referring>): Promise<ItemComparison> {
  const { name, content } = item;
  const live = await liveSetting(target, name);
  if (replacedSettings(live) !== undefined) return INTERRUPTED;
  const isKept = await keepsCrls(target, item, live);
  const wanted = withoutFields(content.fields, isKept ? ['disable'] : []);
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
  limitsOf: ({ name, content }, { isOwn }) =>
    name === 'acme' && content.fields['enabled'] === true && isOwn !== true
      ? 'ACME accounts and their EAB keys did not come back. Clients have to register again.'
      : undefined,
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
  read: async (source, name) => withCertificates(source, requireIntact(await storedSetting(source.storage, name))),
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
