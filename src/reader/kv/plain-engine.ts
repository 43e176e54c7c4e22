import type { Values } from '../../archive/opened-backup.ts';
import { decodeKeyPart, encodeKeyPart } from '../namespace-storage.ts';
import { type EngineInput, valuesIn } from './engine.ts';

/**
 * What a scope needs of a KV engine of version 1. The key of an entry is the name of a secret, and its value is the
 * JSON.
 */
export class PlainEngine {
  readonly input: EngineInput;
  /** The encrypted values by the secrets' names; undefined where only the name is needed. */
  readonly secrets = new Map<string, Buffer | undefined>();
  readonly #isKept: (path: string) => boolean;

  constructor(input: EngineInput) {
    this.input = input;
    this.#isKept = input.selection.pathFilter(encodeKeyPart);
  }

  /** Takes one of its entries. */
  add(key: string, value: Buffer): void {
    const { prefix, selection, hold } = this.input;
    const path = key.slice(prefix.length);
    if (!this.#isKept(path)) return;
    const name = decodeKeyPart(path);
    this.secrets.set(name, selection.needsValues(name) ? hold(value) : undefined);
  }

  /** The values of one of its {@link secrets}; undefined if they cannot be read. */
  read(name: string): Values | undefined {
    const { prefix, keyring } = this.input;
    const value = this.secrets.get(name);
    return valuesIn(value && keyring.decrypt(prefix + encodeKeyPart(name), value));
  }
}
