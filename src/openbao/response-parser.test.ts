import { describe, expect, test } from '@jest/globals';
import { ResponseParser } from './response-parser.ts';

/** Gives a response to a reader in pieces of `size` bytes, all in the same memory, as a connection does. */
function read(response: string, size: number): { reader: ResponseParser; body: string } {
  let body = '';
  const reader = new ResponseParser((from, start, end) => void (body += from.toString('latin1', start, end)));
  const memory = Buffer.alloc(size);
  for (let at = 0; at < response.length; at += size) {
    const length = memory.write(response.slice(at, at + size), 'latin1');
    reader.write(memory.subarray(0, length));
  }
  return { reader, body };
}

const OK = 'HTTP/1.1 200 OK\r\nContent-Type: application/gzip\r\n';

describe.each([1, 2, 3, 7, 1_000])('in pieces of %i bytes', (size) => {
  test('a chunked body comes without its coding', () => {
    const { reader, body } = read(
      `${OK}Transfer-Encoding: chunked\r\n\r\n5\r\nhello\r\n9;x=y\r\n, \r\nworld\r\n0\r\n\r\n`,
      size,
    );
    expect(body).toBe('hello, \r\nworld');
    expect(reader).toMatchObject({
      done: true,
      head: { status: 200, headers: { 'content-type': 'application/gzip' } },
    });
  });

  test('a body with a length ends there', () => {
    const { reader, body } = read(`${OK}Content-Length: 5\r\n\r\nhello`, size);
    expect([body, reader.done]).toEqual(['hello', true]);
  });

  test('an empty body is whole', () => {
    expect(read(`${OK}Content-Length: 0\r\n\r\n`, size).reader.done).toBe(true);
    expect(read(`${OK}Transfer-Encoding: chunked\r\n\r\n0\r\n\r\n`, size).reader.done).toBe(true);
  });

  test('a body without a length ends with its connection', () => {
    const { reader, body } = read(`${OK}\r\nhello`, size);
    expect([body, reader.done]).toEqual(['hello', false]);
    reader.end();
    expect(reader.done).toBe(true);
  });

  test.each([
    ['a length', `${OK}Content-Length: 6\r\n\r\nhello`],
    ['chunks', `${OK}Transfer-Encoding: chunked\r\n\r\n5\r\nhello\r\n`],
    ['no head', 'HTTP/1.1 200 OK\r\n'],
  ])('a response with %s that is cut is never whole', (_what, response) => {
    const { reader } = read(response, size);
    reader.end();
    expect(reader.done).toBe(false);
  });
});

test('informational responses are skipped', () => {
  const early = 'HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n';
  const { reader, body } = read(`${early}HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nhi`, 5);
  expect([reader.head, body]).toEqual([{ status: 200, headers: { 'content-length': '2' } }, 'hi']);
});

const CHUNKED = `${OK}Transfer-Encoding: chunked\r\n\r\n`;

test('the limit on headers does not add up over many chunks', () => {
  expect(read(`${CHUNKED}${'1\r\nx\r\n'.repeat(5_000)}0\r\n\r\n`, 1_000).body).toHaveLength(5_000);
});

test.each([
  ['no HTTP', 'SSH-2.0-OpenSSH_9.2\r\n\r\n', 'bad status line'],
  ['no end of a line', 'x'.repeat(20_000), 'its headers exceed'],
  ['endless headers', `${OK}${'X: y\r\n'.repeat(3_000)}`, 'its headers exceed'],
  ['endless early hints', 'HTTP/1.1 103 Early Hints\r\n\r\n'.repeat(1_000), 'its headers exceed'],
  ['endless trailers', `${CHUNKED}0\r\n${'X: y\r\n'.repeat(3_000)}`, 'its headers exceed'],
  ['another protocol', 'HTTP/1.1 101 Switching\r\n\r\n', 'it switches the protocol'],
  ['early hints in HTTP/1.0', 'HTTP/1.0 103 Early Hints\r\n\r\n', 'HTTP/1.0 has no'],
  ['early hints that close', 'HTTP/1.1 103 Early Hints\r\nConnection: close\r\n\r\n', 'an informational'],
  ['a header without a name', `${OK}nothing\r\n\r\n`, 'bad header'],
  ['a length that is no number', `${OK}Content-Length: abc\r\n\r\n`, 'bad content-length'],
  ['two lengths', `${OK}Content-Length: 1\r\nContent-Length: 2\r\n\r\n`, 'content-length is repeated'],
  ['a length with chunks', `${OK}Content-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n`, 'it has both'],
  ['another coding', `${OK}Transfer-Encoding: gzip, chunked\r\n\r\n`, 'unsupported transfer-encoding'],
  ['a chunk without a size', `${CHUNKED}hello\r\n`, 'bad chunk size'],
  ['a negative chunk size', `${CHUNKED}-5\r\n`, 'bad chunk size'],
  ['letters after a chunk size', `${CHUNKED}5zz\r\n`, 'bad chunk size'],
  ['a chunk that is too long', `${CHUNKED}1\r\nab\r\n`, 'a chunk is longer'],
])('%s is refused', (_what, response, problem) => {
  expect(() => read(response, 1_000)).toThrow(`the response is not valid HTTP: ${problem}`);
});
