/** The rules in the text of an ACL policy. */
import { parseConfiguration } from '../base/hcl.ts';
import { HclError } from '../base/hcl-tokens.ts';
import { isRecord } from '../base/json.ts';

/** One block `path` of a policy. */
export interface PolicyRule {
  /** Name of its policy, after the path of the namespace. */
  readonly policy: string;
  /** As it is written, after the path of the namespace. */
  readonly pattern: string;
  readonly isDeny: boolean;
  readonly capabilities: readonly string[];
  readonly parameters: readonly ParameterRule[];
  /** The names of its further fields, such as `max_wrapping_ttl`. */
  readonly otherFields: readonly string[];
}

/** The values that a rule allows or denies for one parameter of a request. */
export interface ParameterRule {
  readonly list: (typeof PARAMETER_LISTS)[number];
  readonly name: string;
  readonly values: readonly unknown[];
}

const PARAMETER_LISTS = ['allowed_parameters', 'denied_parameters'] as const;
const KNOWN_FIELDS: ReadonlySet<string> = new Set(['capabilities', 'policy', 'comment', ...PARAMETER_LISTS]);

const WRITING = ['create', 'read', 'update', 'delete', 'list'];
/** What the values of the old field `policy` stand for. */
const OLD_POLICIES: ReadonlyMap<unknown, readonly string[]> = new Map([
  ['read', ['read', 'list']],
  ['write', WRITING],
  ['sudo', [...WRITING, 'sudo']],
]);

/** The rules of all policies, by the names of those. */
export type RulesByPolicy = ReadonlyMap<string, readonly PolicyRule[]>;

/** Reads a policy in HCL or JSON; undefined if that fails. */
export function rulesOfPolicy(
  policy: Readonly<Record<'namespace' | 'name' | 'text', string>>,
): PolicyRule[] | undefined {
  const { namespace, name, text } = policy;
  try {
    const blocks = itemsOf(parseConfiguration(text)).filter(([key]) => key.toLowerCase() === 'path');
    return blocks
      .flatMap(([, block]) => itemsOf(block))
      .map(([path, body]) => {
        const fields = Object.fromEntries(itemsOf(body));
        const capabilities = capabilitiesIn(fields);
        return {
          policy: namespace + name,
          pattern: namespace + path.replace(/^\//, ''),
          isDeny: capabilities.includes('deny'),
          capabilities,
          otherFields: Object.keys(fields).filter((field) => !KNOWN_FIELDS.has(field)),
          parameters: PARAMETER_LISTS.flatMap((list) =>
            itemsOf(fields[list]).map(([parameter, values]) => ({ list, name: parameter, values: [values].flat() })),
          ),
        };
      });
  } catch (error) {
    if (error instanceof HclError) return undefined;
    throw error;
  }
}

/** Whether a policy is the `default` of its namespace, which nearly every token has. */
export function isDefaultPolicy(policy: string): boolean {
  return /(^|\/)default$/.test(policy);
}

/** The policies of some rules, each once. */
export function policiesAmong(rules: readonly PolicyRule[]): string[] {
  return [...new Set(rules.map(({ policy }) => policy))].sort();
}

function capabilitiesIn({ policy, capabilities }: Readonly<Record<string, unknown>>): string[] {
  return [capabilities, OLD_POLICIES.get(policy) ?? policy].flat().filter((each) => typeof each === 'string');
}

/** The items of one block, or of a list of blocks. */
function itemsOf(blocks: unknown): [string, unknown][] {
  return [blocks].flat().flatMap((block) => (isRecord(block) ? Object.entries(block) : []));
}
