import { structuredPatch } from 'diff';
import * as z from 'zod';
import { UnreadableEntry } from '../../archive/opened-backup.ts';
import { Failure } from '../../base/failure.ts';
import type { Kind } from './kind.ts';
import { requestLive } from './requests.ts';

const policySchema = z.object({ policy: z.string() });
/** OpenBao numbers the writes of an ACL policy. Vault does not. */
const liveSchema = policySchema.extend({ version: z.int().optional(), cas_required: z.boolean().optional() });

type Policy = z.output<typeof policySchema>;

function policyKind(type: 'acl' | 'password', noun: Kind['noun']): Kind<Policy> {
  const folder = `policies/${type}/`;
  return {
    noun,
    types: ['system'],
    folder,
    isLowerCase: type === 'acl',
    schema: policySchema,
    list: async ({ backup, namespace }) =>
      new Map(Array.from(await backup.policies(namespace, type), ([name, policy]) => [name, { policy }])),
    read: async ({ backup, namespace }, name) => {
      const policy = (await backup.policies(namespace, type)).get(name);
      if (policy === undefined) throw new UnreadableEntry('the backup does not have a policy that it lists');
      return { policy };
    },
    rights: ({ name }) => [['update', folder + name]],
    compare: async (target, { name, content }) => {
      const found = liveSchema
        .optional()
        .parse(await requestLive(target, 'GET', folder + name).catch(ifMissing));
      if (found === undefined) return { state: 'missing' };
      if (found.policy === content.policy) return { state: 'same' };
      return { state: 'changed', found, details: describeDifference(found.policy, content.policy) };
    },
    write: async (target, { name, content }, { found }) => {
      const { version, cas_required } = liveSchema.optional().parse(found) ?? {};
      // With -1, OpenBao writes only a policy that does not exist. Vault ignores both fields.
      const guard = type === 'acl' && { cas: found === undefined ? -1 : version, cas_required };
      await requestLive(target, 'POST', folder + name, { ...content, ...guard });
    },
  };
}

/** For `catch`: a server responds with an error for a password policy that it does not have. */
function ifMissing(error: unknown): undefined {
  if (error instanceof Failure && error.httpStatus === 404) return undefined;
  throw error;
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
