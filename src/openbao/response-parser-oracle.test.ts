import http from 'node:http';
import { Duplex } from 'node:stream';
import { expect, test } from '@jest/globals';
import { forAll, oracleTimeout, type Random } from '../base/testing/oracle.ts';
import { ResponseParser } from './response-parser.ts';

/** A complete response, with the headers that we use. */
interface Parsed {
  readonly status: number | undefined;
  readonly type: string | undefined;
  readonly location: string | undefined;
  readonly body: string;
}

/** Undefined if the response is refused or incomplete. */
function parseWithOurs(chunks: readonly Buffer[]): Parsed | undefined {
  let body = '';
  const parser = new ResponseParser((from, start, end) => void (body += from.toString('latin1', start, end)));
  try {
    for (const chunk of chunks) parser.write(chunk);
  } catch (error) {
    expect(String(error)).toContain('the response is not valid HTTP');
    return undefined;
  }
  parser.end();
  if (!parser.done || !parser.head) return undefined;
  const { status, headers } = parser.head;
  return { status, type: headers['content-type'], location: headers['location'], body };
}

/** Node's client, on a connection in memory. Like ours, it may ignore what follows a complete response. */
function parseWithNode(bytes: Buffer): Promise<Parsed | undefined> {
  const connection = new Duplex({ read: () => undefined, write: (_chunk, _encoding, done) => done() });
  return new Promise((resolve) => {
    const request = http.get({ host: 'localhost', createConnection: () => connection });
    let result = (): Parsed | undefined => undefined;
    request.on('response', (response) => {
      const { statusCode: status, headers } = response.on('error', () => undefined);
      // Taken from the parser directly: an error after the end of the response would discard what the stream has
      // buffered.
      let body = '';
      response.push = (chunk: Buffer | null) => ((body += chunk?.toString('latin1') ?? ''), true);
      const type = headers['content-type'];
      const location = headers.location;
      result = () => (response.complete ? { status, type, location, body } : undefined);
    });
    request.on('error', () => undefined);
    connection.on('close', () => resolve(result()));
    request.on('socket', () => {
      connection.push(bytes);
      connection.push(null);
      setImmediate(() => connection.destroy());
    });
  });
}

const TOKENS = [
  ...['\r\n', '\r', '\n', ' ', '\t', '\0', '\xa0', ':', ';', '=', '"', '\\', ',', '-', '+', '0', '0x', 'f'.repeat(16)],
  ...['Content-Length: 3\r\n', 'Transfer-Encoding: chunked\r\n', 'gzip, ', 'Connection: close\r\n', '0\r\n\r\n'],
  ...['Connection: upgrade\r\nUpgrade: h2c\r\n', 'HTTP/1.1 100 Continue\r\n\r\n', `X: ${'x'.repeat(16_400)}\r\n`],
];

function generate(random: Random): Buffer {
  const pieces = random.list(0, 3, () => random.bytes(random.int(1, 20)).toString('latin1'));
  const body = pieces.join('');
  const extension = (): string => random.pick(['', '', ';a', ';a=b', ';a="b c";d']);
  const chunks = pieces.map((piece) => `${piece.length.toString(16)}${extension()}\r\n${piece}\r\n`).join('');
  const framed = random.pick([
    `Content-Length: ${body.length}\r\n\r\n${body}`,
    `Transfer-Encoding: chunked\r\n\r\n${chunks}0\r\n${random.pick(['', 'X-Sum: 1\r\n'])}\r\n`,
    `\r\n${body}`,
  ]);
  const headers = ['Content-Type: application/gzip', 'location:\t/a ', 'X-Empty:', 'Connection: keep-alive'];
  const lines = [
    ...random.list(0, 1, () => random.pick(['HTTP/1.1 100 Continue\r\n', 'HTTP/1.1 103 Hints\r\nLocation: /b\r\n'])),
    `HTTP/1.${random.int(0, 1)} ${random.pick(['200 OK', '200', '204 No Content', '304 ', '307 Moved', '503 No'])}`,
    ...random.list(0, 3, () => random.pick(headers)),
    framed,
  ];
  return Buffer.from(lines.join('\r\n'), 'latin1');
}

test(
  "valid responses are parsed as by Node's client",
  async () => {
    await forAll(60, async (random) => {
      const bytes = generate(random);
      const expected = await parseWithNode(bytes);
      expect(expected).toBeDefined();
      expect(parseWithOurs(random.chunks(bytes))).toEqual(expected);
    });
  },
  oracleTimeout(),
);

test(
  "a mutated response is accepted only if Node's client parses it in the same way",
  async () => {
    await forAll(600, async (random) => {
      let bytes = generate(random);
      for (let edits = random.int(1, 3); edits > 0; edits--) bytes = random.mutate(bytes, TOKENS);
      const ours = parseWithOurs(random.chunks(bytes));
      expect(parseWithOurs([bytes])).toEqual(ours);
      if (ours === undefined) return;
      const input = JSON.stringify(bytes.toString('latin1'));
      expect({ input, parsed: ours }).toEqual({ input, parsed: await parseWithNode(bytes) });
    });
  },
  oracleTimeout(),
);
