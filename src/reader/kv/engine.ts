import type { Values } from '../../archive/opened-backup.ts';
import { isRecord, parseExactJson } from '../../base/json.ts';
import type { Keyring } from '../keys.ts';
import type { StoredMount } from '../tables.ts';
import type { KvSelection } from './selection.ts';

/** What a secrets engine is read with. */
export interface EngineInput {
  /** The beginning of the keys of all its entries. */
  readonly prefix: string;
  readonly mount: StoredMount;
  readonly selection: KvSelection;
  readonly keyring: Keyring;
  /** Copies bytes that are kept until the end. */
  readonly hold: (bytes: Buffer) => Buffer;
}

/** The values in the JSON of a secret; undefined if it is no object. */
export function valuesIn(json: Buffer | undefined): Values | undefined {
  const values = json && parseExactJson(json.toString());
  return isRecord(values) ? values : undefined;
}
