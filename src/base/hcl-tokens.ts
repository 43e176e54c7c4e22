/** A token of a configuration. */
export interface Token {
  /** `name`, `string`, `literal`, `end`, or the punctuation itself. */
  readonly kind: string;
  readonly value: string | number | boolean | null;
  readonly line: number;
}

/** A configuration that the server would not read either. The message never quotes it, since it may contain keys. */
export class HclError extends Error {
  constructor(line: number, problem: string) {
    super(`line ${line}: ${problem}`);
  }
}

/** A token, and the length of its text. */
type Scanned = Omit<Token, 'line'> & { readonly length: number };

const SKIPPED = /^(?:[ \t\r\n]+|(?:#|\/\/)[^\n]*|\/\*[^]*?\*\/)*/;
const NAME = /^[\p{L}_][\p{L}\p{Nd}_.-]*/u;
const NUMBER = /^-?(?:0x[0-9a-f]+|(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?)/i;
const HEREDOC = /^<<(-?)([\p{L}\p{Nd}_]+)\n((?:[^\n]*\n)*?)([ \t]*)\2(?=\n|$)/u;
const ESCAPE = /^\\(?:[abfnrtv\\"]|[0-3][0-7]{2}|x[0-9a-fA-F]{2}|u[0-9a-fA-F]{4}|U00(?:0[0-9a-fA-F]|10)[0-9a-fA-F]{4})/;
const ESCAPED = { a: '\x07', b: '\b', f: '\f', n: '\n', r: '\r', t: '\t', v: '\v', '\\': '\\', '"': '"' };

/**
 * Splits HCL 1, or its JSON form, into tokens. The last one is `end`.
 * @throws {HclError}
 */
export function tokensOf(source: string): Token[] {
  const isJson = source.trimStart().startsWith('{');
  const tokens: Token[] = [];
  let rest = source.replaceAll('\r\n', '\n');
  let line = 1;
  const advance = (length: number): void => {
    line += rest.slice(0, length).split('\n').length - 1;
    rest = rest.slice(length);
  };
  for (;;) {
    advance(SKIPPED.exec(rest)?.[0].length ?? 0);
    if (rest === '') return [...tokens, { kind: 'end', value: null, line }];
    const { length, ...token } = scan(rest, isJson, line);
    tokens.push({ ...token, line });
    advance(length);
  }
}

function scan(text: string, isJson: boolean, line: number): Scanned {
  const first = text.charAt(0);
  if ('{}[],'.includes(first)) return { kind: first, value: null, length: 1 };
  if (first === (isJson ? ':' : '=')) return { kind: '=', value: null, length: 1 };
  if (first === '"') return isJson ? jsonString(text, line) : hclString(text, line);
  const token = heredoc(text) ?? number(text) ?? word(text, isJson);
  if (token !== undefined) return token;
  throw new HclError(line, problemAt(text));
}

function problemAt(text: string): string {
  if (text.startsWith('/*')) return 'a comment is not closed';
  if (text.startsWith('<<')) return 'a heredoc is not closed';
  return /^['`‘’“”]/.test(text) ? 'a string needs plain double quotes' : 'unexpected character';
}

function word(text: string, isJson: boolean): Scanned | undefined {
  const [name] = NAME.exec(text) ?? [];
  if (name === undefined) return undefined;
  const { length } = name;
  if (name === 'true' || name === 'false') return { kind: 'literal', value: name === 'true', length };
  return isJson && name === 'null' ? { kind: 'literal', value: null, length } : { kind: 'name', value: name, length };
}

function number(text: string): Scanned | undefined {
  const [written] = NUMBER.exec(text) ?? [];
  if (written === undefined) return undefined;
  const token = { kind: 'literal', length: written.length };
  const [, sign, digits] = /^(-?)(0x.+|\d+)$/i.exec(written) ?? [];
  if (digits === undefined) return { ...token, value: Number(written) };
  const integer = BigInt(/^0[0-7]+$/.test(digits) ? `0o${digits}` : digits) * (sign === '-' ? -1n : 1n);
  // The slot of a PKCS#11 device can have 64 bits. Seals take numbers as strings too.
  return { ...token, value: Number.isSafeInteger(Number(integer)) ? Number(integer) : String(integer) };
}

/**
 * Scans a heredoc; undefined if the text does not begin with one. `<<-` removes the indentation of the closing marker,
 * if every line has it.
 */
function heredoc(text: string): Scanned | undefined {
  const [whole, dash, , body = '', indent = ''] = HEREDOC.exec(text) ?? [];
  if (whole === undefined) return undefined;
  const token = { kind: 'literal', length: whole.length };
  if (dash === '') return { ...token, value: body + indent };
  const lines = body.split('\n').slice(0, -1);
  const isIndented = lines.every((line) => line.startsWith(indent));
  return {
    ...token,
    value: isIndented ? lines.map((line) => `${line.slice(indent.length)}\n`).join('') : body,
  };
}

function jsonString(text: string, line: number): Scanned {
  const [written = ''] = /^"(?:[^"\\\n]|\\.)*"/.exec(text) ?? [];
  try {
    return { kind: 'string', value: JSON.parse(written) as string, length: written.length };
  } catch {
    throw new HclError(line, 'a string is not closed, or has an invalid escape');
  }
}

/** Scans a quoted string. Between `${` and its `}` everything stays as it is written, even quotes and line breaks. */
function hclString(text: string, line: number): Scanned {
  const pieces: Buffer[] = [];
  let at = 1;
  while (text[at] !== '"') {
    const rest = text.slice(at);
    const [escape] = ESCAPE.exec(rest) ?? [];
    const written = escape ?? interpolation(rest) ?? /^(?:[^"\\\n$]+|\$(?!\{))/.exec(rest)?.[0];
    if (written === undefined)
      throw new HclError(line, rest.startsWith('\\') ? 'a string has an invalid escape' : 'a string is not closed');
    pieces.push(escape === undefined ? Buffer.from(written) : unescape(escape));
    at += written.length;
  }
  return { kind: 'string', value: Buffer.concat(pieces).toString(), length: at + 1 };
}

function interpolation(text: string): string | undefined {
  if (!text.startsWith('${')) return undefined;
  let depth = 0;
  for (const { 0: brace, index } of text.matchAll(/[{}]/g)) {
    depth += brace === '{' ? 1 : -1;
    if (depth === 0) return text.slice(0, index + 1);
  }
  return undefined;
}

/** The bytes that an escape stands for. Octal and `\x` escapes are single bytes of UTF-8. */
function unescape(escape: string): Buffer {
  const letter = escape.charAt(1);
  if (letter in ESCAPED) return Buffer.from(ESCAPED[letter as keyof typeof ESCAPED]);
  if (/\d/.test(letter)) return Buffer.of(parseInt(escape.slice(1), 8));
  const code = parseInt(escape.slice(2), 16);
  return letter === 'x' ? Buffer.of(code) : Buffer.from(String.fromCodePoint(code));
}
