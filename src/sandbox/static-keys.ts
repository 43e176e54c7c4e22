/** The keys of a static seal, found as OpenBao's own wrapper of that seal finds them. */
import { Failure } from '../base/failure.ts';
import { readRepeatably } from '../base/named-file.ts';
import { type Words, words } from '../base/words.ts';
import { KEY_BYTES } from '../reader/gcm.ts';
import { type Seal, unsetVariableHint } from './seal-configuration.ts';

/** One key of a static seal. */
export interface StaticKey {
  readonly id: string;
  readonly bytes: Buffer;
}

type Variables = Readonly<Record<string, string>>;

/**
 * The forms of a key as text, each with its encoding. The server infers the encoding of a key from its length alone, so
 * it takes no line break after one.
 */
const ENCODINGS: readonly (readonly [RegExp, BufferEncoding])[] = [
  [/^[0-9a-f]{64}$/i, 'hex'],
  [/^[A-Za-z0-9+/]{43}=$/, 'base64'],
  [/^[\w-]{43}$/, 'base64url'],
];

/**
 * The current key of a static seal, and the previous one if it has one. No message has a key.
 * @param env the variables that the seal gets
 * @throws {Failure} `rehearsal-failed`, as for a sandbox that does not start with this seal
 */
export function staticKeysOf(seal: Seal, env: Variables): StaticKey[] {
  return ['current_key', 'previous_key'].flatMap((option) => {
    const variable = `BAO_STATIC_SEAL_${option.toUpperCase()}`;
    const value = env[variable] ? Buffer.from(env[variable]) : valueOf(seal, option, env);
    if (value.length === 0 && option === 'previous_key') return [];
    const id = env[`${variable}_ID`] || textOf(seal, `${option}_id`);
    return [{ id, bytes: decode(value, env[variable] ? variable : option) }];
  });
}

function textOf({ options }: Seal, option: string): string {
  const value = options[option];
  return typeof value === 'string' || typeof value === 'number' ? String(value) : '';
}

function valueOf(seal: Seal, option: string, env: Variables): Buffer {
  const text = textOf(seal, option);
  const [, scheme, rest = ''] = /^(env|file|string):\/\/(.*)$/s.exec(text.trim()) ?? [];
  if (scheme === 'file') return readKeyFile(rest, option);
  if (scheme !== 'env') return Buffer.from(scheme === undefined ? text : rest);
  if (env[rest] !== undefined) return Buffer.from(env[rest]);
  throw unusable(option, `is in the variable ${rest}, which is not set`, unsetVariableHint(seal, env));
}

function readKeyFile(path: string, option: string): Buffer {
  try {
    return readRepeatably(path);
  } catch (error) {
    const cause = error instanceof Failure ? 'too large' : (error as NodeJS.ErrnoException).code;
    throw unusable(option, `is in ${path}, which cannot be read (${cause})`, 'Name the file of the seal key.');
  }
}

function decode(value: Buffer, name: string): Buffer {
  if (value.length === KEY_BYTES) return value;
  const text = value.toString('latin1');
  const [, encoding] = ENCODINGS.find(([form]) => form.test(text)) ?? [];
  if (encoding !== undefined) return Buffer.from(text, encoding);
  throw unusable(
    name,
    value.length === 0 ? 'is missing or empty' : `is no seal key (${value.length} bytes)`,
    `A seal key is ${KEY_BYTES} bytes: as they are, in hex or in base64, and without a line break after them.`,
  );
}

function unusable(name: string, problem: string, hint: Words | undefined): Failure {
  return new Failure('rehearsal-failed', words`${name} of the static seal ${problem}`, { hint });
}
