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
}

/** A question that only real requests answer. */
export interface TrialQuestion extends AccessQuestion {
  /** Where the requests write, within the namespace of the asker. The token gets a policy for that path. */
  readonly path: string;
  /** Further lines for the rule of that policy. */
  readonly restriction?: string;
  /** The bodies, by the words for what they ask for. */
  readonly requests: Readonly<Record<string, object>>;
}

/** What a server allows, or why it gave no answer. */
export type AccessAnswer = { readonly allowed: readonly string[] } | { readonly problem: string };
