import { HclError, type Token, tokensOf } from './hcl-tokens.ts';
import { MAX_DEPTH } from './named-file.ts';

/** The attributes and blocks in a configuration, or in one of its blocks. */
export type Block = Record<string, unknown>;

/**
 * Reads a server's configuration or a policy, in HCL 1 or JSON. The result has the JSON form: `seal "static" { … }` is
 * `{ seal: { static: { … } } }`, and a block that is repeated is a list.
 * @throws {HclError} with the line
 */
export function parseConfiguration(text: string): Block {
  const tokens = new Tokens(tokensOf(text));
  if (tokens.take('{') === undefined) return itemsUntil('end', tokens);
  const block = itemsUntil('}', tokens);
  tokens.require('end', 'text follows the last }');
  return block;
}

/** Joins the items of a block, or of several files. Blocks and lists add up; of other values the last one counts. */
export function joinItems(items: readonly (readonly [name: string, value: unknown])[]): Block {
  const joined = new Map<string, unknown>();
  for (const [name, value] of items) {
    const before = joined.get(name);
    joined.set(name, addsUp(before) && addsUp(value) ? [before, value].flat() : value);
  }
  return Object.fromEntries(joined);
}

function addsUp(value: unknown): boolean {
  return typeof value === 'object' && value !== null;
}

class Tokens {
  readonly #tokens: readonly Token[];
  #at = 0;
  #depth = 0;

  constructor(tokens: readonly Token[]) {
    this.#tokens = tokens;
  }

  /** The next token, if it is of one of these kinds. */
  take(...kinds: readonly string[]): Token | undefined {
    const token = this.#tokens[this.#at];
    if (token === undefined || !kinds.includes(token.kind)) return undefined;
    this.#at += 1;
    return token;
  }

  /** Reads one level further in. */
  nested<T>(read: (tokens: Tokens) => T): T {
    this.#depth += 1;
    if (this.#depth > MAX_DEPTH) throw this.error(`it is nested more than ${MAX_DEPTH} levels deep`);
    const result = read(this);
    this.#depth -= 1;
    return result;
  }

  require(kind: string, problem: string): void {
    if (this.take(kind) === undefined) throw this.error(problem);
  }

  error(problem: string): HclError {
    const token = this.#tokens[this.#at];
    return new HclError(token?.line ?? 0, token?.kind === 'end' ? `the file ends, but ${problem}` : problem);
  }
}

function itemsUntil(end: '}' | 'end', tokens: Tokens): Block {
  const items: [string, unknown][] = [];
  while (tokens.take(end) === undefined) {
    const name = tokens.take('name', 'string');
    if (name === undefined) throw tokens.error(end === '}' ? 'a name or } is expected' : 'a name is expected');
    items.push([String(name.value), tokens.nested(tokens.take('=') === undefined ? block : value)]);
    tokens.take(',');
  }
  return joinItems(items);
}

/** Reads a block with its labels. Each label nests the block once more. */
function block(tokens: Tokens): Block {
  const label = tokens.take('name', 'string');
  if (label !== undefined) return { [String(label.value)]: tokens.nested(block) };
  tokens.require('{', 'a value or a block is expected');
  return itemsUntil('}', tokens);
}

function value(tokens: Tokens): unknown {
  const simple = tokens.take('string', 'literal');
  if (simple !== undefined) return simple.value;
  if (tokens.take('{') !== undefined) return itemsUntil('}', tokens);
  tokens.require('[', 'a value is expected: text needs double quotes');
  const list: unknown[] = [];
  while (tokens.take(']') === undefined) {
    list.push(tokens.nested(value));
    if (tokens.take(',') !== undefined) continue;
    tokens.require(']', 'a comma or ] is expected');
    break;
  }
  return list;
}
