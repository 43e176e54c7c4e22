/**
 * More secrets than a server could be given by requests. They are written straight into its storage, validly encrypted.
 */
import { createHash } from 'node:crypto';
import { Namespace } from '../../src/reader/testing/namespace.ts';
import type { Storage } from '../../src/reader/testing/storage.ts';

/** The secrets of one KV engine. Names and values follow from their numbers, which begin at 0. */
export interface ManySecrets {
  readonly engine: 1 | 2;
  /** With a trailing slash. */
  readonly mount: string;
  readonly count: number;
  /** Average length of a value. */
  readonly valueBytes: number;
}

const FOLDERS = 100;
/** The length of a value differs from the average by up to this, so that entries end at all places of a chunk. */
const SPREAD = 15;

/** The name of a secret in its engine. */
export function nameOf(number: number): string {
  return `team-${String(number % FOLDERS).padStart(2, '0')}/app-${String(number).padStart(6, '0')}`;
}

/** The values of a secret. No two secrets or versions have the same. */
export function valuesOf({ mount, valueBytes }: ManySecrets, number: number, version = 1): { value: string } {
  const length = valueBytes - SPREAD + (number % (2 * SPREAD + 1));
  const hash = createHash('shake256', { outputLength: length }).update(`${mount} ${number} ${version}`);
  return { value: hash.digest('base64url').slice(0, length) };
}

/** The numbers of some secrets, evenly spread from the first to the last. */
export function sampleOf({ count }: ManySecrets, size: number): number[] {
  return Array.from({ length: size }, (_, at) => Math.round((at * (count - 1)) / (size - 1)));
}

/** Writes all the secrets. Their engine is enabled if it is missing. */
export function addSecrets(storage: Storage, secrets: ManySecrets): void {
  const write = writerOf(storage, secrets);
  for (let number = 0; number < secrets.count; number += 1) write(number, 1);
}

/** Gives some of the secrets their second version. */
export function changeSecrets(storage: Storage, secrets: ManySecrets, numbers: readonly number[]): void {
  const write = writerOf(storage, secrets);
  for (const number of numbers) write(number, 2);
}

function writerOf(storage: Storage, secrets: ManySecrets): (number: number, latest: number) => void {
  const root = new Namespace(storage);
  if (secrets.engine === 1) {
    const engine = root.kv1(secrets.mount);
    return (number, latest) => engine.put(nameOf(number), valuesOf(secrets, number, latest));
  }
  const engine = root.kv2(secrets.mount);
  return (number, latest) =>
    engine.put(
      nameOf(number),
      Array.from({ length: latest }, (_, at) => ({ data: valuesOf(secrets, number, at + 1) })),
    );
}
