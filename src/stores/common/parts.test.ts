import { describe, expect, test } from '@jest/globals';
import { PartWriter, type UploadPart } from './parts.ts';

interface Sent {
  number: number;
  offset: number;
  text: string;
  last: boolean;
}

const keep = (sent: Sent[]) => async (part: UploadPart) => {
  await Promise.resolve();
  sent.push({ number: part.number, offset: part.offset, text: part.body.toString(), last: part.last });
};

describe('PartWriter', () => {
  test('cuts chunks of any size into parts of one size', async () => {
    const sent: Sent[] = [];
    const writer = new PartWriter({ partSize: 4, concurrency: 2, maxParts: 10, send: keep(sent) });
    for (const chunk of ['a', 'bcdefg', 'hi', 'j']) await writer.write(Buffer.from(chunk));
    await writer.finish();
    expect(sent).toEqual([
      { number: 1, offset: 0, text: 'abcd', last: false },
      { number: 2, offset: 4, text: 'efgh', last: false },
      { number: 3, offset: 8, text: 'ij', last: true },
    ]);
    expect(writer.bytes).toBe(10);
  });

  test('enlarges its parts only for an object that would need too many, and keeps what it has', async () => {
    const partsOf = async (rest: string) => {
      const sent: Sent[] = [];
      const writer = new PartWriter({ partSize: 4, concurrency: 1, maxParts: 3, send: keep(sent) });
      await writer.write(Buffer.from('ab'));
      writer.growPartsFor(2 + rest.length);
      await writer.write(Buffer.from(rest));
      await writer.finish();
      return sent.map(({ text }) => text);
    };
    expect(await partsOf('cde')).toEqual(['abcd', 'e']);
    expect(await partsOf('cdefghijklm')).toEqual(['abcdefghijklm']);
  });

  test('marks a full part as the last when nothing follows it', async () => {
    const sent: Sent[] = [];
    const writer = new PartWriter({ partSize: 4, concurrency: 1, maxParts: 10, send: keep(sent) });
    await writer.write(Buffer.from('abcdefgh'));
    await writer.finish();
    expect(sent.map((part) => [part.text, part.last])).toEqual([
      ['abcd', false],
      ['efgh', true],
    ]);
  });

  test('never sends more parts at a time than allowed, and waits instead of buffering more', async () => {
    let now = 0;
    let most = 0;
    const writer = new PartWriter({
      partSize: 2,
      concurrency: 3,
      maxParts: 100,
      send: async () => {
        now += 1;
        most = Math.max(most, now);
        await new Promise((resolve) => setImmediate(resolve));
        now -= 1;
      },
    });
    await writer.write(Buffer.alloc(40));
    await writer.finish();
    expect(most).toBe(3);
    expect(writer.parts).toBe(20);
  });

  test('throws the first error of a part at the next call and settles the others', async () => {
    const writer = new PartWriter({
      partSize: 1,
      concurrency: 2,
      maxParts: 100,
      send: ({ number }) => Promise.reject(new Error(`part ${number}`)),
    });
    await expect(writer.write(Buffer.alloc(9))).rejects.toThrow('part 1');
    await expect(writer.finish()).rejects.toThrow('part 1');
    await writer.settled();
  });

  test('names partSize when the store takes no more parts', async () => {
    const writer = new PartWriter({
      partSize: 1,
      concurrency: 1,
      maxParts: 3,
      send: () => Promise.resolve(),
    });
    await expect(writer.write(Buffer.alloc(9))).rejects.toThrow(/^target\.partSize: .* more than 3 parts of 1 bytes/);
  });
});
