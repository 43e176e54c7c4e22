import { structuredPatch } from 'diff';
import * as z from 'zod';
import { policySettingsIn, policySettingsSchema } from '../../api/policy-settings.ts';
import { UnreadableEntry } from '../../archive/opened-backup.ts';
import type { ItemComparison, ItemKind, ItemSource } from './kind.ts';
import { oncePer } from './once-per.ts';
import { ifMissing, requestLive } from './requests.ts';

const policySchema = z.object({ policy: z.string(), ...policySettingsSchema.shape });
/** OpenBao numbers the writes of an ACL policy. Vault does not. */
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
  if (Date.parse(backup.expiration ?? '') <= Date.now())
    return { state: 'kept', details: [`the policy of the backup has expired at ${backup.expiration}`] };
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

/** Policies that grant access. */
export const aclPolicy = policyKind('acl', ['policy', 'policies']);
/** Policies that generate passwords. */
export const passwordPolicy = policyKind('password', ['password policy', 'password policies']);
