import * as z from 'zod';
import { Failure } from '../../base/failure.ts';
import type { SendToLeader } from '../model/openbao.ts';

/** The text of a policy, or why there is none. */
export type PolicyRead = { readonly rules: string } | 'missing' | 'unreadable';

/** Reads a policy by its name. */
export type PolicyReader = (name: string) => Promise<PolicyRead>;

const policySchema = z.object({ data: z.object({ policy: z.string() }) });

/** Reads a policy. A token whose only policy is missing finds it `unreadable`. */
export async function readPolicy(send: SendToLeader, name: string): Promise<PolicyRead> {
  try {
    const response = await send('GET', `sys/policies/acl/${encodeURIComponent(name)}`);
    const rules = policySchema.safeParse(response).data?.data.policy;
    return rules === undefined ? 'missing' : { rules };
  } catch (error) {
    if (error instanceof Failure && error.code === 'server-forbidden') return 'unreadable';
    throw error;
  }
}

/**
 * Whether a policy, in HCL or JSON, may allow reading a path. It only compares the patterns, so only `false` is
 * certain.
 */
export function mayAllowReading(rules: string, path: string): boolean {
  const matches = (pattern: string): boolean => {
    const steps = pattern.replace(/^\/|\*$/g, '').split('/');
    const actual = path.split('/');
    const isPrefix = (at: number): boolean => pattern.endsWith('*') && at === steps.length - 1;
    return (
      (pattern.endsWith('*') || steps.length === actual.length) &&
      steps.every((step, at) =>
        isPrefix(at) ? actual[at]?.startsWith(step === '+' ? '' : step) : [actual[at], '+'].includes(step),
      )
    );
  };
  const texts = [...rules.matchAll(/(?<=")[^"\s]+(?=")/g)].map(([text]) => text);
  // In the older syntax, `write` and `sudo` include reading.
  return texts.some(matches) && texts.some((text) => ['read', 'write', 'sudo'].includes(text));
}
