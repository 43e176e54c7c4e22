import { structuredPatch } from 'diff';
import * as z from 'zod';
import { policySettingsIn, policySettingsSchema } from '../../api/policy-settings.ts';
import { UnreadableEntry } from '../../archive/opened-backup.ts';
import { namesWord } from '../../policies/policy-text.ts';
import { restrictionIn } from '../../policies/restrictions.ts';
import type { Caution, Defect } from '../common/cautions.ts';
import { printableName } from '../common/names.ts';
import { allMounts, liveEngines } from '../live/mounts.ts';
import type { Item, ItemComparison, ItemKind, ItemSource, ItemTarget } from './kind.ts';
import { oncePer } from './once-per.ts';
import { ifMissing, requestLive } from './requests.ts';

const policySchema = z.object({ policy: z.string(), ...policySettingsSchema.shape });
/** A policy of the live server. OpenBao numbers the writes of an ACL policy in `version`. Vault does not. */
const liveSchema = policySchema.extend({ version: z.int().optional() }).optional();

type Policy = z.output<typeof policySchema>;

function policyKind(type: 'acl' | 'password', noun: ItemKind['noun']): ItemKind<Policy> {
  const folder = `policies/${type}/`;
  const policiesIn = oncePer((source: ItemSource) => readPolicies(source, type));
  return {
    noun,
    types: ['system'],
    folder,
    isLowerCase: type === 'acl',
    grantsAccess: type === 'acl',
    schema: policySchema,
    list: policiesIn,
    read: async (source, name) => {
      const policy = (await policiesIn(source)).get(name);
      if (policy === undefined) throw new UnreadableEntry('the backup does not have a policy that it lists');
      return policy;
    },
    lostFields: ({ backup, namespace }, name) =>
      Promise.resolve((type === 'acl' && backup.unknownPolicyFields?.(namespace, name)) || []),
    ...(type === 'acl' && { cautionsOf, defectsOf }),
    rights: ({ name }) => [['update', folder + name]],
    compare: async (target, { name, content }) =>
      comparePolicy(liveSchema.parse(await requestLive(target, 'GET', folder + name).catch(ifMissing)), content),
    write: async (target, { name, content }, { found }) => {
      const live = liveSchema.parse(found);
      // With -1, OpenBao writes only a policy that does not exist. Vault ignores both fields.
      const guard = {
        cas: live === undefined ? -1 : live.version,
        cas_required: live?.cas_required ?? content.cas_required,
      };
      await requestLive(target, 'POST', folder + name, { ...content, ...(type === 'acl' && guard) });
    },
  };
}

async function readPolicies({ backup, namespace }: ItemSource, type: 'acl' | 'password'): Promise<Map<string, Policy>> {
  const policies = new Map<string, Policy>();
  for (const [name, policy] of await backup.policies(namespace, type))
    policies.set(name, { policy, ...(type === 'acl' && (await backup.policySettings(namespace, name))) });
  return policies;
}

/** The settings that decide what a policy grants. Whether its writes need check-and-set does not. */
const GRANTING = [
  'expiration',
  'allow_wildcards_in_identity_templates',
  'allow_slashes_in_identity_templates',
] as const;

function comparePolicy(found: Policy | undefined, backup: Policy): ItemComparison {
  // The server would refuse it too.
  if (Date.parse(backup.expiration ?? '') <= Date.now()) {
    const details = [`the policy of the backup has expired at ${backup.expiration}`];
    return { state: 'kept', details, hasExpired: found === undefined };
  }
  if (found === undefined) return { state: 'missing' };
  const now = policySettingsIn(found);
  const details = [
    ...describeDifference(found.policy, backup.policy),
    ...GRANTING.filter((field) => now[field] !== backup[field]).map(
      (field) => `${field}: ${now[field] ?? 'not set'} now, ${backup[field] ?? 'not set'} in the backup`,
    ),
  ];
  return details.length === 0 ? { state: 'same' } : { state: 'changed', found, details };
}

/** The lines that a write removes (-) and adds (+), with their neighbours. */
function describeDifference(live: string, backup: string): string[] {
  const { hunks } = structuredPatch('', '', live, backup, '', '', { context: 2 });
  return hunks.flatMap(({ oldStart, lines }) => [`from line ${oldStart} (- now, + in the backup)`, ...lines]);
}

/** A template with the accessor of an auth method that the server no longer has. Such a rule does nothing. */
interface DeadTemplate {
  readonly text: string;
  readonly restricts: boolean;
  /** False if the token cannot see whether the server has it. */
  readonly isKnown: boolean;
  /** The accessor of the auth method that has the same path now. */
  readonly successor: string | undefined;
}

async function findDeadTemplates(target: ItemTarget, items: readonly Item<Policy>[]): Promise<DeadTemplate[]> {
  const named = Object.entries(target.found?.dependents?.accessors ?? {}).flatMap(([accessor, path]) =>
    items.filter(({ content }) => namesWord(content.policy, accessor)).map((item) => ({ ...item, accessor, path })),
  );
  if (named.length === 0) return [];
  const all = await allMounts(target.live, target.namespace, 'auth');
  const seen = all ?? (await liveEngines(target.live, target.namespace)) ?? [];
  return named.flatMap(({ name, content, accessor, path }) => {
    const successor = seen.find((each) => each.path === path)?.accessor;
    if (seen.some((each) => each.accessor === accessor)) return [];
    const isKnown = all !== undefined || successor !== undefined;
    const which = isKnown ? 'which is gone, so they do nothing' : 'which may be gone: your token may not read sys/auth';
    const text = printableName(`policy ${name}: its templates have the accessor ${accessor} of ${path}, ${which}`);
    return { text, successor, isKnown, restricts: restrictionIn(content.policy, accessor) !== undefined };
  });
}

async function cautionsOf(target: ItemTarget, items: readonly Item<Policy>[]): Promise<Caution[]> {
  const dead = await findDeadTemplates(target, items);
  return dead.map(({ text, restricts, isKnown }) => ({ text, endsRestriction: restricts && isKnown }));
}

async function defectsOf(target: ItemTarget, items: readonly Item<Policy>[]): Promise<Defect[]> {
  const dead = (await findDeadTemplates(target, items)).filter(({ isKnown }) => isKnown);
  return dead.map(({ text, successor = 'that of the auth method once it is enabled again' }) => ({
    text,
    hint: `In the policy, replace the accessor with ${successor}.`,
  }));
}

/** Policies that grant access. */
export const aclPolicy = policyKind('acl', ['policy', 'policies']);
/** Policies that generate passwords. */
export const passwordPolicy = policyKind('password', ['password policy', 'password policies']);
