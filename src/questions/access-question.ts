import type { PolicyRule } from '../policies/policy-rules.ts';
import type { Caller, TokenRecipe } from './callers.ts';

/** Who may do what? It is asked with one token, whose answer holds for all in `who`. */
export interface AccessQuestion {
  /** What it is about, for people. It has no value from a template. */
  readonly subject: string;
  readonly policies: readonly string[];
  readonly who: readonly Caller[];
  readonly asker: TokenRecipe;
}

/** A question for `sys/capabilities`. */
export interface PathQuestion extends AccessQuestion {
  /** From the root namespace, without a slash at its end. */
  readonly path: string;
  /** The rules that cover the path, the widest first. */
  readonly rules: readonly CoveringRule[];
  /** Whether the same rules cover another path, so that the answer holds there too. */
  readonly holdsAt: (path: string) => boolean;
}

/** A rule that covers the path of a question. */
export interface CoveringRule {
  readonly rule: PolicyRule;
  /** For a template: the kinds of characters in its values. */
  readonly shape: string | undefined;
  /** Whether it covers the path only with a slash at its end, or only without. */
  readonly isAtEdge: boolean;
}

/** A folder at which no mount is, so that a write there shows only what the policies allow. */
export const WITHOUT_MOUNT = 'no-mount-of-a-rehearsal/';

/** A question that only real requests answer. */
export interface TrialQuestion extends AccessQuestion {
  /** Where the requests write, within the namespace of the asker. The token gets a policy for that path. */
  readonly path: string;
  /** For a rule about a parameter: that rule, and its copy for the policy of the token. */
  readonly parameter?: { readonly pattern: string; readonly name: string; readonly restriction: string };
  /**
   * For a rule with a template that hides another rule with other limits. The trial shows whether it still applies.
   * `pattern` is the path of its copy, and `areOwn` is true if it has limits itself.
   */
  readonly limits?: { readonly pattern: string; readonly shape: string; readonly areOwn: boolean };
  /** For a template of a certificate role: the kinds of characters in its values, and the type of its mount. */
  readonly template?: { readonly shape: string; readonly type: string };
  /** The bodies, by the words for what they ask for. That is allowed if one of them is. */
  readonly requests: Readonly<Record<string, readonly object[]>>;
}

/** What a server allows, or why it gave no answer. */
export type AccessAnswer =
  | {
      readonly allowed: readonly string[];
      /** Whether the server has lowercased the names of the path first. */
      readonly isLowercased?: boolean;
    }
  | { readonly problem: string };

/** What an answer allows; undefined without one. */
export function allowedIn(answer: AccessAnswer | undefined): readonly string[] | undefined {
  return answer !== undefined && 'allowed' in answer ? answer.allowed : undefined;
}

/** Why a server gave no answer; undefined if it gave one, or was not asked. */
export function problemIn(answer: AccessAnswer | undefined): string | undefined {
  return answer !== undefined && 'problem' in answer ? answer.problem : undefined;
}
