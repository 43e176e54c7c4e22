/** The unseal keys of a Shamir seal, as people give them. No message has a key, or any other part of their file. */
import { readFileSync } from 'node:fs';
import { Failure } from '../base/failure.ts';
import { firstNames } from '../base/first-names.ts';
import { readNamedFile, readRepeatably } from '../base/named-file.ts';
import { askHidden, type Terminal } from '../base/prompt.ts';
import { flag, note, sentences, warning, type Words, words } from '../base/words.ts';
import { findKeys, type FoundKey, readKey } from './unseal-key-text.ts';

const FLAG = flag('unseal-keys-file');
/** Bytes of a key that is not split. A share has one more. */
const WHOLE_KEY_BYTES = 32;
/**
 * Places that a message names for one problem. A PGP message of each holder, in base64 and in hex, stays below this.
 */
const MAX_PLACES = 30;

const OTHER_KEYS_HINT =
  'Give the keys that this cluster had when the backup was made: a rekey since does not change old backups. ' +
  'A search across a rekey needs both sets of keys in one file, or else one named backup.';

/** The `reason` of a failure if keys or a seal were tried, and do not open a backup. */
export const WRONG_KEYS = 'wrong-keys';
/** The `reason` of a failure if a backup needs keys or a seal that were not given. */
export const NO_KEYS = 'no-keys';

/** Enough keys to try a backup with. */
export interface UnsealKeys {
  /**
   * The keys in hex, each once, in the order in which they were given. Some may be for backups with another threshold.
   */
  readonly keys: readonly string[];
  /** How many of them the backup needs. */
  readonly threshold: number;
}

/** Whether a terminal may be asked for keys that are missing. */
export interface KeyPrompting {
  readonly mayAsk: boolean;
}

/** What keys are needed for, in the words of prompts and failures. */
export interface KeyUse {
  readonly kind: 'unseal' | 'recovery';
  /** What needs them, such as `the backup`. */
  readonly subject: string;
  /** The line above the prompts. */
  readonly request: string;
  /** Which keys to give, if those given are of another seal. */
  readonly hint: string;
}

const TO_OPEN_A_BACKUP: KeyUse = {
  kind: 'unseal',
  subject: 'the backup',
  request: 'The backup has a Shamir seal. Enter its unseal keys, or nothing to continue without them.',
  hint: OTHER_KEYS_HINT,
};

/** Gives the keys for a backup; undefined if the user has none. */
export type UnsealKeySource = (threshold: number, asking?: KeyPrompting) => Promise<UnsealKeys | undefined>;

/** A backup stays sealed for lack of unseal keys. The report has their number, so that the plugin can ask for them. */
export class NeedsUnsealKeys extends Failure {
  readonly threshold: number;

  constructor(key: string, threshold: number) {
    super('config', `${key}: has a Shamir seal, and opens only with ${threshold} of its unseal keys`, {
      hint: words`Add ${FLAG}, or run the command in a terminal and enter them.`,
      reason: NO_KEYS,
    });
    this.threshold = threshold;
  }
}

/**
 * Takes the keys from a file, or else asks once on the terminal.
 * @param file `-` is standard input
 * @param terminal undefined if the user must not be asked
 * @param log gets the place of each key that is not used, once, when a backup needs keys
 * @throws {Failure} `config` if the file cannot be read, or has no key
 */
export function unsealKeySource(
  file: string | undefined,
  terminal: Terminal | undefined,
  { log, signal }: { readonly log: (line: Words) => void; readonly signal: AbortSignal },
  use = TO_OPEN_A_BACKUP,
): UnsealKeySource {
  let found = file === undefined ? undefined : readKeyFile(file);
  const logged = new Set<string>();
  const logOnce = ({ text, isDamaged }: Unused): void => {
    if (!logged.has(text)) log((isDamaged ? warning : note)(words`${FLAG}: ${text}, and is not used`));
    logged.add(text);
  };
  return async (threshold, { mayAsk } = { mayAsk: true }) => {
    if (found === undefined && terminal !== undefined && canAskOn(terminal) && mayAsk) {
      // A log line also ends a line of progress.
      log(use.request);
      found = await askForKeys(threshold, use, terminal, signal);
    }
    if (found === undefined || found.length === 0) return undefined;
    // Not part of the failure: the plugin passes these keys on in lines of its own, and shows the executor's failure.
    // Keys that are only tried on the live data were given for the backup, and are not wrong if they do not fit.
    if (file !== undefined && mayAsk) ofOtherThreshold(found, threshold).forEach(logOnce);
    const given = requireEnough(found, threshold, use);
    unusable(found).forEach(logOnce);
    return given;
  };
}

/** Whether a person can be asked for keys. */
export function canAskOn({ stdin, stderr }: Terminal): boolean {
  return stdin.isTTY && stderr.isTTY;
}

/**
 * The keys that can be of the backup's seal. With a threshold of one it has a whole key, and with any other it has
 * shares.
 */
export function fittingKeys({ keys, threshold }: UnsealKeys): string[] {
  return keys.filter((key) => fits(key, threshold));
}

/** The failure after every set of the keys was tried. */
export function keysDoNotOpen(given: UnsealKeys): Failure {
  const { threshold } = given;
  const count = fittingKeys(given).length;
  return count > threshold
    ? new Failure(
        'config',
        `no ${threshold} of the ${count} unseal keys open the backup: they seem to be of another cluster, ` +
          'or of another time',
        { hint: OTHER_KEYS_HINT, reason: WRONG_KEYS },
      )
    : new Failure('config', 'the unseal keys do not open the backup: one is wrong, or of another cluster', {
        hint: words`${OTHER_KEYS_HINT} With more than ${threshold} in ${FLAG}, a wrong one is left out.`,
        reason: WRONG_KEYS,
      });
}

function fits(key: string, threshold: number): boolean {
  return key.length === 2 * (WHOLE_KEY_BYTES + Number(threshold > 1));
}

function readKeyFile(file: string): FoundKey[] {
  const read = file === '-' ? () => readFileSync(0) : readRepeatably;
  const found = findKeys(readNamedFile(file, FLAG, 'lines', read));
  if (usableKeys(found).length > 0) return found;
  throw withUnused(
    words`${FLAG}: has no unseal key`,
    unusable(found),
    'Write one unseal key to a line, or name the whole output of bao operator init or rotate-keys.',
  );
}

async function askForKeys(
  threshold: number,
  { kind }: KeyUse,
  terminal: Terminal,
  signal: AbortSignal,
): Promise<FoundKey[]> {
  const prompts = Array.from(
    { length: threshold },
    (_, at) => `${kind === 'unseal' ? 'Unseal' : 'Recovery'} key ${at + 1} of ${threshold} (hidden)`,
  );
  const typed = await askHidden(prompts, terminal, signal);
  return typed.map((text, at) => {
    const reading = readKey(text.trim());
    const place = `${kind} key ${at + 1}`;
    if ('key' in reading) return { ...reading, place, isInComment: false };
    throw new Failure('config', `${place} ${reading.problem}`, { hint: reading.hint });
  });
}

function requireEnough(found: readonly FoundKey[], threshold: number, { kind, subject, hint }: KeyUse): UnsealKeys {
  const usable = usableKeys(found);
  const given = { keys: [...new Set(usable)], threshold };
  const count = fittingKeys(given).length;
  if (count >= threshold) return given;
  const needs = `${subject} needs ${threshold} ${kind} ${threshold === 1 ? 'key' : 'keys'}`;
  if (count < given.keys.length) {
    const message = `${needs}, but got ${count}, and keys of a seal with another threshold`;
    throw withUnused(message, unusable(found), hint);
  }
  const repeated = count < usable.length ? ': a key was given twice' : '';
  const message = `${needs}, but got only ${count}${repeated}`;
  throw withUnused(message, unusable(found), 'Get the others from their holders.');
}

/**
 * The keys that were found outside of comments. A key in a comment is not used: a test of some keys must not succeed
 * with others.
 */
function usableKeys(found: readonly FoundKey[]): string[] {
  return found.flatMap((one) => ('key' in one && !one.isInComment ? [one.key] : []));
}

/** The places of keys that are not used for one reason, and that reason. */
interface Unused {
  readonly text: string;
  readonly isDamaged: boolean;
  readonly hint?: string | undefined;
}

/** What opens no backup. */
function unusable(found: readonly FoundKey[]): Unused[] {
  const usable = new Set(usableKeys(found));
  const damaged = found.flatMap((one) => ('problem' in one && !one.isInComment ? [one] : []));
  const commented = found.filter((one) => 'key' in one && !usable.has(one.key));
  return [
    ...[...Map.groupBy(damaged, ({ problem }) => problem)].flatMap(([problem, alike]) =>
      describe(alike, problem).map((text) => ({ text, isDamaged: true, hint: alike[0]?.hint })),
    ),
    ...describe(commented, 'is commented out').map((text) => ({ text, isDamaged: false })),
  ];
}

function ofOtherThreshold(found: readonly FoundKey[], threshold: number): Unused[] {
  const others = found.filter((one) => 'key' in one && !one.isInComment && !fits(one.key, threshold));
  const problem = `has the wrong length for a seal with a threshold of ${threshold}`;
  return describe(others, problem).map((text) => ({ text, isDamaged: false }));
}

/** One sentence that names the places of some keys and their problem, or none without any keys. */
function describe(alike: readonly FoundKey[], problem: string): string[] {
  const places = alike.map(({ place }) => place);
  if (places.length === 0) return [];
  return [`${places.length > 1 ? 'each of ' : ''}${firstNames(places, MAX_PLACES)} ${problem}`];
}

function withUnused(message: Words, unused: readonly Unused[], hint: string): Failure {
  const causes = firstNames(
    unused.map(({ text }) => text),
    MAX_PLACES,
  );
  return new Failure('config', unused.length === 0 ? message : words`${message}; ${causes}`, {
    hint: sentences(...new Set(unused.map((one) => one.hint)), hint),
  });
}
