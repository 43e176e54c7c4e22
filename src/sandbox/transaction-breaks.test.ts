import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { expect, test } from '@jest/globals';
import { encodeEntry, entryAt } from '../archive/state.ts';
import { pack, snapshotFiles } from '../archive/testing/generate.ts';
import { readState } from '../archive/testing/read-state.ts';
import { rewriteBackup } from './rewrite-backup.ts';
import { TRANSACTION_BYTES } from './transaction-breaks.ts';
import { unpackBackup } from './unpack-backup.ts';

test.each([700, 100_000, 3_000_000])(
  'with values of %d bytes, a sandbox gets every entry whole, and no large transaction',
  async (valueBytes) => {
    const entries = Array.from({ length: Math.ceil((2 * TRANSACTION_BYTES) / valueBytes) }, (_, number) =>
      encodeEntry(`logical/a/${number}`, Buffer.alloc(valueBytes, number)),
    );
    const content = Buffer.concat(entries);
    const backup = unpackBackup(Readable.from(pack(snapshotFiles({ stateBytes: 0, content }), 0)));
    const tar = await Array.fromAsync(rewriteBackup(backup, Buffer.alloc(0), () => undefined));

    const { state } = await readState([gzipSync(Buffer.concat(tar), { level: 0 })]);

    const kept: Buffer[] = [];
    const transactionEnds: number[] = [];
    for (let at = 0, count = 1; at < state.length; count += 1) {
      const entry = entryAt(state, at);
      if (typeof entry !== 'object') throw new Error(`no entry at ${at}`);
      if (entry.key.length > 1) kept.push(state.subarray(at, entry.end));
      at = entry.end;
      if (count % 50_000 === 0 || at === state.length) transactionEnds.push(at);
    }
    expect(Buffer.concat(kept).equals(content)).toBe(true);
    const sizes = transactionEnds.map((end, number) => end - (transactionEnds[number - 1] ?? 0));
    expect(Math.max(...sizes)).toBeLessThan(1.1 * TRANSACTION_BYTES + valueBytes);
  },
);
