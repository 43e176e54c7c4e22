import { pack, sumsOf } from './generate.ts';

/**
 * A snapshot in the form of Consul 1.7: the files of OpenBao without the sealed checksums, and MessagePack in
 * `state.bin`.
 * @param header the first value in `state.bin`; by default Consul's
 */
export function consulSnapshot(header = '\x81\xa9LastIndex\x07'): Buffer {
  const state = { name: 'state.bin', content: Buffer.from(`${header}\x00\x81\xa4Node\xa3one`, 'latin1') };
  const described = {
    Version: 1,
    ID: '2-7-1798723827155',
    Index: 7,
    Term: 2,
    Configuration: { Servers: [{ Suffrage: 0, ID: 'one', Address: '127.0.0.1:8300' }] },
    ConfigurationIndex: 1,
    Size: state.content.length,
  };
  const meta = { name: 'meta.json', content: Buffer.from(`${JSON.stringify(described)}\n`) };
  return Buffer.concat([...pack([meta, state, sumsOf([meta, state])], 6)]);
}
