/** Decides whether a token could do more without a policy. A policy restricts, unless it is shown to only grant. */
import { parseConfiguration } from '../base/hcl.ts';
import { ANY_SEGMENT, patternsMeet, takesPrecedence } from './path-patterns.ts';
import { type PolicyRule, rulesOfPolicy } from './policy-rules.ts';
import { namesWord } from './policy-text.ts';

/**
 * How a policy restricts. `limits`: by `deny`, by any field besides its capabilities, or by something that is not
 * understood. `overrides`: a rule hides a wider rule of the same token, which grants more.
 */
export type PolicyRestriction = 'limits' | 'overrides';

/** What a token would lose of a policy, and what it keeps. */
export interface PolicyLoss {
  /** The names of its other policies. `default` counts anyway. */
  readonly heldWith?: Iterable<string>;
  /** Only the rules with this word, such as an accessor, are lost. */
  readonly word?: string;
}

const GRANTING: ReadonlySet<string> = new Set(['create', 'read', 'update', 'patch', 'delete', 'list', 'scan', 'sudo']);
/** A rule that expires grants until then. */
const HARMLESS_FIELD = 'expiration';
const TEMPLATE = /\{\{.*?\}\}/g;

/** The ACL policies of one namespace. */
export class Policies {
  readonly #texts: ReadonlyMap<string, string>;
  readonly #rules = new Map<string, readonly PolicyRule[] | undefined>();

  /** @param texts by their names, which are in lower case */
  constructor(texts: Iterable<readonly [name: string, text: string]>) {
    this.#texts = new Map(texts);
  }

  /** How one of them restricts; undefined if it only grants, or does not exist. */
  restrictionBy(name: string, { heldWith = [], word }: PolicyLoss = {}): PolicyRestriction | undefined {
    const rules = this.#rulesOf(name);
    if (rules === undefined) return 'limits';
    const lost = rules.filter((rule) => word === undefined || namesWord(JSON.stringify(rule), word));
    if (!lost.every(onlyGrants)) return 'limits';
    const held = [name, 'default', ...heldWith].flatMap((each) => this.#rulesOf(each) ?? []);
    const kept = held.filter((rule) => !lost.includes(rule));
    return lost.some((rule) => hidesWiderRule(rule, lost, kept)) ? 'overrides' : undefined;
  }

  #rulesOf(name: string): readonly PolicyRule[] | undefined {
    const text = this.#texts.get(name.toLowerCase());
    return text === undefined ? [] : this.#rules.getOrInsertComputed(text, knownRulesIn);
  }
}

/** How a policy restricts, without regard to other policies. @param word see {@link PolicyLoss} */
export function restrictionIn(text: string, word?: string): PolicyRestriction | undefined {
  return new Policies([['policy', text]]).restrictionBy('policy', word === undefined ? {} : { word });
}

/** Undefined if a policy does not parse, or has something besides its rules. */
function knownRulesIn(text: string): PolicyRule[] | undefined {
  const rules = rulesOfPolicy({ namespace: '', name: '', text });
  return rules && Object.keys(parseConfiguration(text)).every((key) => /^(path|name)$/i.test(key)) ? rules : undefined;
}

function onlyGrants({ capabilities, parameters, otherFields }: PolicyRule): boolean {
  return (
    capabilities.length > 0 &&
    capabilities.every((each) => GRANTING.has(each)) &&
    parameters.length === 0 &&
    otherFields.every((field) => field === HARMLESS_FIELD)
  );
}

/** A server applies only the rules of the closest pattern. Without them, those of the next one apply. */
function hidesWiderRule({ pattern }: PolicyRule, lost: readonly PolicyRule[], kept: readonly PolicyRule[]): boolean {
  if (kept.some((rule) => rule.pattern === pattern)) return false;
  const granted = new Set(lost.flatMap((rule) => (rule.pattern === pattern ? rule.capabilities : [])));
  const filled = (template: string): string => template.replace(TEMPLATE, ANY_SEGMENT);
  const open = (template: string): string =>
    template.replace(/[^/]*\{\{.*?\}\}[^/]*/g, (segment) => (segment.endsWith('*') ? '*' : '+'));
  return kept.some(
    (wider) =>
      !wider.isDeny &&
      wider.capabilities.some((each) => !granted.has(each)) &&
      takesPrecedence(filled(pattern), filled(wider.pattern)) &&
      patternsMeet(open(pattern), open(wider.pattern)),
  );
}
