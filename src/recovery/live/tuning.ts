/** The tuning of a secrets engine or an auth method, which is compared with the backup's like an item. */
import * as z from 'zod';
import { valuesSchema } from '../../api/recovered.ts';
import type { Values } from '../../archive/opened-backup.ts';
import { Failure } from '../../base/failure.ts';
import type { Caution } from '../common/cautions.ts';
import { describeBothValues, differingFields, emptyLike, withoutEmpty } from '../common/fields.ts';
import { changedMeanwhile, IS_MISSING, writeAndCheck } from './checked-write.ts';
import { liveEngines, mountPath } from './mounts.ts';
import type { LiveSession } from './permissions.ts';
import { requestServer } from './requests.ts';
import type { LiveServer, Place } from './server.ts';

/** A mount as `sys/mounts` lists it, or as the request that enables it has it. */
const mountSchema = z.looseObject({
  config: z.looseObject({ user_lockout_config: valuesSchema.optional() }).default({}),
});

/** The fields that only the request that enables a mount can set. */
const FIXED = ['local', 'seal_wrap', 'external_entropy_access', 'force_no_cache'];
const TTLS = ['default_lease_ttl', 'max_lease_ttl'];
/** The values that mean the same as none. */
const DEFAULTS: Readonly<Record<string, readonly unknown[]>> = {
  token_type: ['default', 'default-service'],
  listing_visibility: ['hidden'],
};
/** The settings that are known not to decide who gets in, or what a token may do. */
const HARMLESS = [
  ...FIXED,
  'audit_non_hmac_request_keys',
  'audit_non_hmac_response_keys',
  'listing_visibility',
  'passthrough_request_headers',
  'allowed_response_headers',
  'allowed_managed_keys',
  'token_type',
];
const LOCKOUT = /^user_(lockout_\w+)$/;
/** A server's own TTLs, unless its configuration has others. */
const SYSTEM_TTL_SECONDS = 768 * 3_600;

/** How the tuning of a live mount differs from that of a backup. */
export interface TuningPlan {
  readonly place: Place;
  /** The settings of both that are not defaults. TTLs are in seconds. */
  readonly found: Values;
  readonly wanted: Values;
  /** The fields that get the backup's values. */
  readonly toWrite: readonly string[];
  /** The fields that would get the backup's values, if the token were permitted. */
  readonly forbidden: readonly string[];
  /** The other fields that differ. */
  readonly left: readonly string[];
  /** Whether a recovery of the whole mount with `--overwrite` would write some of the fields in `left`. */
  readonly canOverwrite: boolean;
}

/** A live mount, and what a recovery does with it. */
export interface TunedMount extends Place {
  /** The UUID of the backup's mount. In that one, a default value is a change. */
  readonly mountId?: string | undefined;
  /** Whether all of the backup's mount is recovered into it. Otherwise its tuning is only shown. */
  readonly isWhole: boolean;
  /** Whether it has the path of the backup's mount. One that only gets a copy keeps its tuning. */
  readonly isInPlace: boolean;
}

/**
 * Compares the tuning of a live mount with the backup's, and decides what is written. Changes nothing.
 * @param inBackup the request that enables the backup's mount; undefined for a built-in one, such as `sys/`
 * @returns undefined if nothing differs, or the mount is gone
 */
export async function planTuning(
  { live, permissions }: LiveSession,
  { mountId, isWhole, isInPlace, ...place }: TunedMount,
  inBackup: Values | undefined,
  overwrite: boolean,
): Promise<TuningPlan | undefined> {
  if (inBackup === undefined) return undefined;
  const there = await readTuning(live, place);
  if (there === undefined) return undefined;
  const { found, system, uuid } = there;
  const wanted = tuningOf(inBackup, system);
  const isOwn = uuid === mountId;
  const differing = differingFields(found, wanted);
  if (differing.length === 0 || (isOwn && !isWhole)) return undefined;
  const isMissing = (field: string): boolean => !isOwn && !(field in found);
  const replaceable = isOwn || isInPlace ? differing.filter((field) => !FIXED.includes(field)) : [];
  const due = replaceable.filter((field) => isWhole && (overwrite || isMissing(field)));
  const isPermitted = due.length === 0 || (await permissions.allow('update', tunePath(place)));
  const left = differing.filter((field) => !due.includes(field));
  const [toWrite, forbidden] = isPermitted ? [due, []] : [[], due];
  return { place, found, wanted, toWrite, forbidden, left, canOverwrite: replaceable.length > due.length };
}

function tunePath(place: Place): string {
  return `${mountPath(place)}/tune`;
}

/** @returns undefined if the mount is gone */
async function readTuning(
  live: LiveServer,
  { namespace, mount }: Place,
): Promise<{ found: Values; system: Values; uuid: string | undefined } | undefined> {
  const engines = await liveEngines(live, namespace);
  const there = engines?.find(({ path }) => path === mount);
  // Vault shows the server's TTLs in place of those that are not set, and the cubbyhole cannot be tuned.
  const system = mountSchema.parse(engines?.find(({ path }) => path === 'cubbyhole/') ?? {}).config;
  return there && { found: tuningOf(there, system), system, uuid: there.uuid };
}

/**
 * The settings of a mount that are not defaults, on one level. Its description and its options are none.
 * @param system has the server's own TTLs, if it shows them
 */
function tuningOf(mount: object, system: Values): Values {
  const { config, ...entry } = mountSchema.parse(mount);
  const { user_lockout_config: lockout, ...settings } = config;
  const fixed = Object.fromEntries(FIXED.map((field) => [field, entry[field]]));
  const fields = Object.entries({ ...fixed, ...settings, ...lockout }).map(([field, value]): [string, unknown] => {
    if (TTLS.includes(field)) {
      const seconds = parseInt(String(value), 10);
      return [field, seconds === (system[field] ?? SYSTEM_TTL_SECONDS) ? 0 : seconds];
    }
    // A list that was reset has one empty name.
    return [field, Array.isArray(value) ? value.filter(Boolean) : value];
  });
  return withoutEmpty(Object.fromEntries(fields.filter(([field, value]) => DEFAULTS[field]?.includes(value) !== true)));
}

/** Whether a plan changes the mount. */
export function writesTuning(plan: TuningPlan | undefined): plan is TuningPlan {
  return plan !== undefined && plan.toWrite.length > 0;
}

/** Whether a plan replaces a value that a user has set. */
export function replacesTuning(plan: TuningPlan | undefined): boolean {
  return plan?.toWrite.some((field) => field in plan.found) === true;
}

/** For the question: what else is written, and the tuning if that is. */
export function withTuning(others: string | undefined, plan: TuningPlan | undefined): string {
  return [others ?? [], writesTuning(plan) ? 'the tuning' : []].flat().join(' and ');
}

/** The tuning in the JSON output. It is absent if nothing differs. */
export interface TuningReport {
  /** One line for each field that was different, by whether it now has the value of the backup. */
  readonly tuning?: { readonly written: readonly string[]; readonly left: readonly string[] };
}

/** See {@link TuningReport}. */
export function reportTuning(plan: TuningPlan | undefined, isTuned: boolean): TuningReport {
  if (plan === undefined) return {};
  const left = [...(isTuned ? [] : plan.toWrite), ...plan.forbidden, ...plan.left];
  return { tuning: { written: describeTuning(plan, isTuned ? plan.toWrite : []), left: describeTuning(plan, left) } };
}

function describeTuning({ found, wanted }: Pick<TuningPlan, 'found' | 'wanted'>, fields: readonly string[]): string[] {
  return fields.map((field) => describeBothValues(field, found, wanted));
}

/** The lines of a plan for what is written. */
export function describeTuningPlan(plan: TuningPlan | undefined): string[] {
  if (!writesTuning(plan)) return [];
  const { namespace, mount } = plan.place;
  const lines = describeTuning(plan, plan.toWrite).map((line) => `    ${line}`);
  return [`  the tuning of ${namespace}${mount} differs, to be written:`, ...lines];
}

/**
 * What stays different. Longer lives of tokens and certificates end a restriction, and so do a milder lockout and any
 * setting that is not known to be harmless.
 */
export function cautionsOfTuning(plan: TuningPlan | undefined): Caution[] {
  const fields = [...(plan?.left ?? []), ...(plan?.forbidden ?? [])];
  if (plan === undefined || fields.length === 0) return [];
  const path = plan.place.namespace + plan.place.mount;
  const how = plan.canOverwrite ? `. To replace it, recover ${path} with --recursive and --overwrite` : '';
  const fixed = fields.some((field) => FIXED.includes(field)) ? `. Only enabling a mount sets ${FIXED.join(', ')}` : '';
  const text = `the tuning of ${path} is not the backup's (${describeTuning(plan, fields).join('; ')})${how}${fixed}`;
  return [{ text, endsRestriction: fields.some((field) => isLooser(plan, field)) }];
}

function isLooser({ found, wanted }: TuningPlan, field: string): boolean {
  if (TTLS.includes(field))
    return Number(found[field] ?? SYSTEM_TTL_SECONDS) > Number(wanted[field] ?? SYSTEM_TTL_SECONDS);
  if (LOCKOUT.test(field)) return field in (field === 'user_lockout_disable' ? found : wanted);
  return !HARMLESS.includes(field);
}

/** The failure for a tuning that the token may not write. */
export function forbiddenTuningFailure(plan: TuningPlan | undefined): Failure | undefined {
  if (plan === undefined || plan.forbidden.length === 0) return undefined;
  const { place } = plan;
  return new Failure('server-forbidden', `${place.namespace}${place.mount}: your token may not write its tuning`, {
    hint: `Its policy needs: path ${JSON.stringify(tunePath(place))} { capabilities = ["update"] }`,
  });
}

/**
 * Writes what a plan has shown, if the mount still has the tuning that it has found.
 * @returns whether the plan had anything to write
 * @throws {Failure} as {@link writeAndCheck}
 */
export async function writeTuning(
  live: LiveServer,
  plan: TuningPlan | undefined,
  log: (line: string) => void,
): Promise<boolean> {
  if (!writesTuning(plan)) return false;
  const { place, found, wanted, toWrite } = plan;
  const path = `the tuning of ${place.namespace}${place.mount}`;
  const result = { ...found, ...Object.fromEntries(toWrite.map((field) => [field, wanted[field]])) };
  await writeAndCheck(live, {
    path,
    send: async () => {
      if ((await findOtherTuning(live, place, () => found)) !== undefined) throw changedMeanwhile(path);
      await requestServer(live, 'POST', tunePath(place), { body: bodyFor(result, found, toWrite) });
    },
    findDifference: () => findOtherTuning(live, place, () => result),
  });
  log(`${path}: ${toWrite.join(', ')} written`);
  return true;
}

/** How a mount that was just enabled differs from the request; undefined if it does not. */
export function compareEnabled(live: LiveServer, place: Place, request: Values): Promise<string | undefined> {
  return findOtherTuning(live, place, (system) => tuningOf(request, system));
}

async function findOtherTuning(
  live: LiveServer,
  place: Place,
  wantedFor: (system: Values) => Values,
): Promise<string | undefined> {
  const there = await readTuning(live, place);
  if (there === undefined) return IS_MISSING;
  const found = there.found;
  const wanted = wantedFor(there.system);
  const lines = describeTuning({ found, wanted }, differingFields(found, wanted));
  return lines.length === 0 ? undefined : `it differs from the backup (${lines.join('; ')})`;
}

/**
 * The body of the request that tunes some fields. The lockout is one field of the request, which has other names than a
 * listing.
 */
function bodyFor(result: Values, found: Values, fields: readonly string[]): Values {
  const valueOf = (field: string): unknown => {
    const value = result[field];
    if (TTLS.includes(field)) return typeof value === 'number' ? `${value}s` : 'system';
    return value ?? DEFAULTS[field]?.at(-1) ?? (Array.isArray(found[field]) ? [''] : emptyLike(found[field]));
  };
  const { lockout = [], others = [] } = Object.groupBy(fields, (field) => (LOCKOUT.test(field) ? 'lockout' : 'others'));
  const asText = (value: unknown): unknown => (typeof value === 'number' ? String(value) : value);
  const config = Object.fromEntries(lockout.map((field) => [field.replace(LOCKOUT, '$1'), asText(valueOf(field))]));
  return {
    ...Object.fromEntries(others.map((field) => [field, valueOf(field)])),
    ...(lockout.length > 0 && { user_lockout_config: config }),
  };
}
