/**
 * Finds unseal keys in a text by their shape. People join the outputs of several commands, in any format, and add lines
 * of their own. So such a file has no grammar.
 */
import { stripVTControlCharacters } from 'node:util';
import { TOOL_COMMANDS } from '../printed/tools.ts';

/** A key in hex, or why a text that looks like one is none. No problem quotes the text. */
export type KeyReading = { readonly key: string } | { readonly problem: string; readonly hint: string };

/** A key, or what looks like one, and where it stands. */
export type FoundKey = KeyReading & {
  /** Such as `line 3`, or `line 1 (key 2)` in a line with several. */
  readonly place: string;
  readonly isInComment: boolean;
};

/** Characters from which a text is a PGP message, not a key. */
const MIN_PGP_LENGTH = 200;
const ENCRYPTED: KeyReading = {
  problem: 'seems to be encrypted with PGP',
  hint: `Its holder decrypts it with: ${TOOL_COMMANDS.decryptUnsealKey()}`,
};

/**
 * A word of base64 or hex that is long enough to be a piece of a key. The parts of a nonce, which is a UUID, are
 * shorter.
 */
const LONG_WORD = /[A-Za-z0-9+/]{16,}={0,2}/g;
/** How `init`, `rekey` and `rotate-keys` print a key. What follows is meant as one, however short it is. */
const LABELLED = /^\s*(?:unseal |recovery )?key \d+:\s*(\S.*)/i;
/** A token by its prefix, or an encrypted root token by its name. */
const TOKEN = /\b(?:hv)?[sbr]\.(?:\w{24}|[\w-]{70,})(?![\w+/])|root.?token\W{1,9}[A-Za-z0-9+/]{200,}/gi;
const PGP_FINGERPRINT = /^[0-9a-f]{40}$/i;
/** The body of a PGP message with armor. */
const ARMORED = /(?<=-----BEGIN PGP MESSAGE-----)[^-]*(?=-----END)/g;

/** Reads one key in base64 or hex. */
export function readKey(text: string): KeyReading {
  if (/^[0-9a-f]+$/i.test(text)) {
    if ([64, 66].includes(text.length)) return { key: text.toLowerCase() };
  } else if (/^[A-Za-z0-9+/]{43}[A-Za-z0-9+/=]$/.test(text)) {
    return { key: Buffer.from(text, 'base64').toString('hex') };
  }
  if (text.length >= MIN_PGP_LENGTH) return ENCRYPTED;
  return {
    problem: `is no unseal key (${text.length} characters)`,
    hint: 'An unseal key has 44 characters in base64, or 64 to 66 in hex. Copy it again.',
  };
}

/**
 * All keys in a text and all that looks like one, in their order. Tokens, nonces, fingerprints and prose are left out.
 */
export function findKeys(text: string): FoundKey[] {
  const hasFingerprints = /fingerprint/i.test(text);
  const lines = text.replace(ARMORED, (body) => body.replace(/[^\r\n]/g, '')).split(/\r{0,3}\n|\r/);
  return lines.map(plainLine).flatMap((line, index) => {
    const readings = readLine(line, hasFingerprints);
    return readings.map((reading, at) => ({
      ...reading,
      place: `line ${index + 1}${readings.length > 1 ? ` (key ${at + 1})` : ''}`,
      isInComment: line.trimStart().startsWith('#'),
    }));
  });
}

/**
 * Removes the escapes of JSON, the colours of output that was saved through kubectl exec -it, and invisible characters.
 */
function plainLine(line: string): string {
  const unescaped = line
    .replace(/\\u([0-9a-fA-F]{4})/g, (_, code: string) => String.fromCharCode(Number.parseInt(code, 16)))
    .replaceAll('\\/', '/')
    .replace(/\\[nrt]/g, ' ');
  // A part in UTF-16, which PowerShell has appended to a file in UTF-8, has a zero after each character.
  return stripVTControlCharacters(unescaped).replace(/[\p{Cf}\0]/gu, '');
}

function readLine(line: string, hasFingerprints: boolean): KeyReading[] {
  if (line.includes('-----BEGIN PGP MESSAGE-----')) return [ENCRYPTED];
  const readings = (line.replace(TOKEN, ' ').match(LONG_WORD) ?? []).flatMap((word): KeyReading[] => {
    const reading = readKey(word);
    const decoded = 'problem' in reading ? textIn(word) : undefined;
    if (decoded !== undefined) return findKeys(decoded).filter(({ isInComment }) => !isInComment);
    const isOther = !looksRandom(word) || (hasFingerprints && PGP_FINGERPRINT.test(word));
    return 'problem' in reading && isOther ? [] : [reading];
  });
  const labelled = LABELLED.exec(line)?.[1];
  return readings.length === 0 && labelled !== undefined ? [readKey(labelled.trimEnd())] : readings;
}

/**
 * The text that a word has in base64, like each value of a Kubernetes Secret, in which bank-vaults keeps its keys.
 * Undefined for other bytes: those of a key, or of a piece of one, are random.
 */
function textIn(word: string): string | undefined {
  const decoded = Buffer.from(word, 'base64').toString('latin1');
  return /^[\t\n\r -~]+$/.test(decoded) ? decoded : undefined;
}

/**
 * Tells a piece of a key from a name or a path. More than half of random base64 is capitals and digits, and little of a
 * name.
 */
function looksRandom(word: string): boolean {
  if (/^[0-9a-f]+$/i.test(word)) return /\D/.test(word);
  return /[a-z]/.test(word) && /[A-Z]/.test(word) && word.replace(/[^A-Z0-9]/g, '').length > word.length / 4;
}
