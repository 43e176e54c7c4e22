import { Failure } from './failure.ts';
import { byPlace, joinWords, type Words, words } from './words.ts';

/**
 * The kind of a text, which decides how it is validated:
 * - `line`: one generated line, such as a token. Quotes are never part of it.
 * - `name`: one line that a user may have chosen, such as the accessKeyId of a self-hosted store. It may contain
 *   quotes.
 * - `password`: like `name`, but may contain any letters and leading spaces.
 * - `fields`: names and values, such as credentials.json or a connection string. Lines may break between them.
 * - `pem`: certificates, with any text around them.
 * - `document`: text whose indentation matters, such as YAML.
 * - `lines`: text whose lines are named by their numbers, so empty ones at its start stay.
 * - `any`: anything, so it is only decoded.
 */
export type TextForm = 'line' | 'name' | 'password' | 'fields' | 'pem' | 'document' | 'lines' | 'any';

/**
 * Decodes a text from a file or a Secret, and removes what editors and shells add: a byte-order mark, UTF-16 encoding,
 * and surrounding whitespace.
 * @param name field or flag, for messages
 * @throws {Failure} `config` for surrounding quotes, invisible characters, or a value that was base64-encoded twice. An
 * empty text is accepted.
 */
export function readText(bytes: Uint8Array, name: Words, form: TextForm): string {
  const decoded = decode(bytes).trimEnd();
  if (form === 'lines') return decoded;
  const keepsSpaces = form === 'password' || form === 'document';
  const text = keepsSpaces ? decoded.replace(/^[\r\n]+/, '') : decoded.trimStart();
  const problem = FINDERS[form].map((find) => find(text, form)).find((found) => found !== undefined);
  if (problem === undefined) return text;
  throw new Failure('config', words`${name}: ${problem.description}`, { hint: problem.hint });
}

/**
 * Decodes UTF-8 or UTF-16, which PowerShell and Notepad write. In UTF-16 without its mark, every other byte of a plain
 * text is zero.
 */
function decode(bytes: Uint8Array): string {
  const [first, second] = bytes;
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return as('utf-16le', bytes);
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0)) return as('utf-16be', bytes);
  return as('utf-8', bytes);
}

const as = (encoding: string, bytes: Uint8Array): string => new TextDecoder(encoding).decode(bytes);

interface Problem {
  readonly description: string;
  readonly hint: Words;
}

/** Detects one kind of problem in a text. */
type Finder = (text: string, form: TextForm) => Problem | undefined;

const inQuotes: Finder = (text) =>
  /^(["'`]).*\1$/s.test(text)
    ? { description: 'is in quotes, which count as part of it', hint: 'Save it without them.' }
    : undefined;

/** Control and format characters, such as a zero-width space. */
const unseen: Finder = (text) => {
  // Joiners (U+200C, U+200D) are part of Persian words, and of emojis.
  const [sign] = /[\u2028\u2029\uFFFD]|(?![\u200C\u200D])[\p{Cc}\p{Cf}]/u.exec(text) ?? [];
  if (sign === undefined) return undefined;
  if (/[\r\n]/.test(sign)) return { description: 'has more than one line', hint: 'Save it as a single line.' };
  if (sign === '\uFFFD') return { description: 'is not UTF-8', hint: 'Save it in this encoding.' };
  const code = sign.codePointAt(0)?.toString(16).toUpperCase().padStart(4, '0') ?? '';
  return {
    description: `has an invisible character (U+${code})`,
    hint: 'Type it again, or copy it from its source instead of a web page or chat.',
  };
};

/** The placeholder of our samples. A password may contain an ellipsis, which some keyboards make of three dots. */
const placeholder: Finder = (text, form) =>
  (form === 'password' ? text === '…' : text.includes('…'))
    ? { description: 'is the placeholder of a sample', hint: 'Put your own value there.' }
    : undefined;

/**
 * Finds a character that is not printable ASCII. Texts of the forms `line` and `name` are sent in HTTP headers, so they
 * must be ASCII.
 */
const foreign: Finder = (text) => {
  const [sign] = /[^\x20-\x7E]/u.exec(text) ?? [];
  if (sign === undefined) return undefined;
  return {
    description: `has the character ${sign}, which cannot belong to it`,
    hint: 'Copy it again from its source.',
  };
};

/** How decoded values begin. Without a known prefix, double encoding cannot be detected. */
const BEGINNINGS: Partial<Record<TextForm, RegExp>> = {
  // A token of OpenBao, a JWT, and the key of an Azure account, which is base64 itself.
  line: /^([sbr]\.[\w.-]{20,}|eyJ[\w.-]+|[A-Za-z0-9+/]{86}==)\s*$/,
  fields: /^\s*(\{|\w+=.*;)/,
  pem: /-----BEGIN /,
};

const encodedTwice: Finder = (text, form) => {
  if (!/^[A-Za-z0-9+/\s]+={0,2}$/.test(text)) return undefined;
  if (!BEGINNINGS[form]?.test(Buffer.from(text, 'base64').toString())) return undefined;
  return {
    description: 'is base64 of what belongs there',
    hint: joinWords([
      'Decode ',
      words`it.${byPlace({ kubernetes: ' In a Secret, data takes base64 once, and stringData the text itself.' })}`,
    ]),
  };
};

const FINDERS: Record<TextForm, readonly Finder[]> = {
  line: [inQuotes, unseen, placeholder, foreign, encodedTwice],
  name: [unseen, placeholder, foreign],
  password: [unseen, placeholder],
  fields: [inQuotes, encodedTwice],
  pem: [encodedTwice],
  document: [],
  lines: [],
  any: [],
};
