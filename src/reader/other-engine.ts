import { isLastingEntry } from '../archive/lasting-entries.ts';
import type { EngineInput } from './kv/engine.ts';

/** The lasting entries of a secrets engine that is not KV, as they are stored. */
export class OtherEngine {
  readonly input: EngineInput;
  /** The encrypted values by their keys, relative to the engine. */
  readonly entries = new Map<string, Buffer>();

  constructor(input: EngineInput) {
    this.input = input;
  }

  /** Takes one of its entries. */
  add(key: string, value: Buffer): void {
    const { prefix, mount, hold } = this.input;
    const relative = key.slice(prefix.length);
    if (isLastingEntry('mounts', mount.type, relative)) this.entries.set(relative, hold(value));
  }

  /**
   * Whether a comparison needs an entry that both snapshots share: the issuers and settings of a PKI engine refer to
   * each other.
   */
  isReferredTo(key: string): boolean {
    const { prefix, mount } = this.input;
    return mount.type === 'pki' && !key.startsWith('revoked/', prefix.length);
  }
}
