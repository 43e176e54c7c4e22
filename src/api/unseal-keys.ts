/** The unseal keys of a Shamir seal, as people give them. No message has a key, or any other part of their file. */
import { readFileSync } from 'node:fs';
import { stripVTControlCharacters } from 'node:util';
import * as z from 'zod';
import { Failure } from '../base/failure.ts';
import { parseJson } from '../base/json.ts';
import { readNamedFile, readRepeatably } from '../base/named-file.ts';
import { askHidden, type Terminal } from '../base/prompt.ts';
import { flag, words, type Words } from '../base/words.ts';

const FLAG = flag('unseal-keys-file');
/** Bytes of a key that is not split. A share has one more. */
const WHOLE_KEY_BYTES = 32;
/** Characters from which a line is a PGP message, not a key. */
const MIN_PGP_LENGTH = 200;

/** Enough keys to try a backup with. */
export interface UnsealKeys {
  /** In hex, in the order in which they were given. */
  readonly keys: readonly string[];
  /** How many of them the backup needs. */
  readonly threshold: number;
}

/** Gives the keys for a backup; undefined if the user has none. */
export type UnsealKeySource = (threshold: number) => Promise<UnsealKeys | undefined>;

/** A backup stays sealed for lack of unseal keys. The report has their number, so that the plugin can ask for them. */
export class NeedsUnsealKeys extends Failure {
  readonly threshold: number;

  constructor(key: string, threshold: number) {
    super('config', `${key}: has a Shamir seal, and opens only with ${threshold} of its unseal keys`, {
      hint: words`Add ${FLAG}, or run the command in a terminal and enter them.`,
    });
    this.threshold = threshold;
  }
}

/**
 * Takes the keys from a file, or else asks once on the terminal.
 * @param file `-` is standard input
 * @throws {Failure} `config` if the file cannot be read, or has something that is no key
 */
export function unsealKeySource(
  file: string | undefined,
  terminal: Terminal,
  signal: AbortSignal,
): UnsealKeySource {
  let keys = file === undefined ? undefined : parseUnsealKeys(readKeyFile(file));
  return async (threshold) => {
    keys ??=
      terminal.stdin.isTTY && terminal.stderr.isTTY ? await askForKeys(threshold, terminal, signal) : [];
    return keys.length === 0 ? undefined : { keys: requireEnough(keys, threshold), threshold };
  };
}

function readKeyFile(file: string): string {
  return readNamedFile(file, FLAG, 'document', file === '-' ? () => readFileSync(0) : readRepeatably);
}

async function askForKeys(threshold: number, terminal: Terminal, signal: AbortSignal): Promise<string[]> {
  const prompts = Array.from(
    { length: threshold },
    (_, at) => `Unseal key ${at + 1} of ${threshold} (hidden)`,
  );
  terminal.stderr.write(
    'The backup has a Shamir seal. Enter its unseal keys, or nothing to leave it sealed.\n',
  );
  const typed = await askHidden(prompts, terminal, signal);
  return typed.map((text, at) => decodeKey(text, `unseal key ${at + 1}`));
}

const listSchema = z.array(z.string()).nullish();
/** The names that `bao operator init` and the API use. After a migration to Shamir, the recovery keys are the unseal keys. */
const printedSchema = z.object({
  unseal_keys_b64: listSchema,
  unseal_keys_hex: listSchema,
  keys_base64: listSchema,
  keys: listSchema,
  recovery_keys_b64: listSchema,
});

/** How `bao operator init` and `rekey` print a key. */
const LABELLED = /^(?:unseal |recovery )?key \d+:\s*(.*)$/i;

/**
 * Reads keys in base64 or hex: one to a line, or what `bao operator init` printed, as text or JSON.
 * @returns them in hex
 * @throws {Failure} `config`
 */
function parseUnsealKeys(given: string): string[] {
  // Output that was saved through kubectl exec -it has colours.
  const text = stripVTControlCharacters(given).trim();
  const found = /^[{[]/.test(text) ? keysInJson(text) : keysInLines(text);
  if (found.length > 0) return found.map(([key, place]) => decodeKey(key, words`${FLAG}: ${place}`));
  throw new Failure('config', words`${FLAG}: has no unseal key, or is cut off`, {
    hint: 'Write one unseal key to a line, or name the whole output of bao operator init, as text or JSON.',
  });
}

type FoundKey = readonly [key: string, place: string];

function keysInJson(text: string): FoundKey[] {
  const json = parseJson(text);
  const lists = [listSchema.safeParse(json).data, ...Object.values(printedSchema.safeParse(json).data ?? {})];
  return (lists.find((list) => list?.length) ?? []).map((key, at) => [key, `key ${at + 1}`]);
}

function keysInLines(text: string): FoundKey[] {
  const lines = text.split(/\r*\n|\r/).map((line, at): FoundKey => [line.trim(), `line ${at + 1}`]);
  const labelled = lines.flatMap(([line, place]): FoundKey[] => {
    const key = LABELLED.exec(line)?.[1];
    return key === undefined ? [] : [[key, place]];
  });
  return labelled.length > 0 ? labelled : lines.filter(([line]) => line !== '' && !line.startsWith('#'));
}

function decodeKey(given: string, place: Words): string {
  const text = given.trim();
  if (/^([0-9a-f]{2}){32,33}$/i.test(text)) return text.toLowerCase();
  if (/^[A-Za-z0-9+/]{43}[A-Za-z0-9+/=]$/.test(text)) return Buffer.from(text, 'base64').toString('hex');
  throw text.length >= MIN_PGP_LENGTH
    ? new Failure('config', words`${place} seems to be encrypted with PGP`, {
        hint: 'Its holder decrypts it with: base64 --decode | gpg --decrypt',
      })
    : new Failure('config', words`${place} is no unseal key (${text.length} characters)`, {
        hint: 'An unseal key has 44 characters in base64, or 64 to 66 in hex, and no quotes. Copy it again.',
      });
}

/** A seal with a threshold of one has a whole key, and any other has shares. */
function requireEnough(given: readonly string[], threshold: number): string[] {
  const bytes = WHOLE_KEY_BYTES + Number(threshold > 1);
  const distinct = [...new Set(given)];
  const fitting = distinct.filter((key) => key.length === 2 * bytes);
  if (fitting.length >= threshold) return fitting;
  const needs = `the backup needs ${threshold} unseal ${threshold === 1 ? 'key' : 'keys'}`;
  if (fitting.length < distinct.length) {
    throw new Failure('config', `${needs}, but keys of a seal with another threshold were given`, {
      hint: OTHER_KEYS_HINT,
    });
  }
  const repeated = distinct.length < given.length ? ': a key was given twice' : '';
  throw new Failure('config', `${needs}, but got only ${fitting.length}${repeated}`, {
    hint: 'Get the others from their holders.',
  });
}

/** The failure after every set of the keys was tried. */
export function keysDoNotOpen({ keys, threshold }: UnsealKeys): Failure {
  return keys.length > threshold
    ? new Failure(
        'config',
        `no ${threshold} of the ${keys.length} unseal keys open the backup: they seem to be of another cluster, or of another time`,
        { hint: OTHER_KEYS_HINT },
      )
    : new Failure('config', 'the unseal keys do not open the backup: one is wrong, or of another cluster', {
        hint: words`${OTHER_KEYS_HINT} With more than ${threshold} in ${FLAG}, a wrong one is left out.`,
      });
}

const OTHER_KEYS_HINT =
  'Give the keys that this cluster had when the backup was made: a rekey since does not change old backups.';
