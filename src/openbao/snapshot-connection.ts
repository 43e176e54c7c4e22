import { validateHeaderValue } from 'node:http';
import type { Socket } from 'node:net';
import { addAbortSignal } from 'node:stream';
import { connect } from './connection.ts';
import { type ResponseHead, ResponseParser } from './response-parser.ts';
import { type RequestBase, requestBase, type Route } from './route.ts';

/** Bytes that are read at a time at the most. */
const READ = 2 ** 16;
/** Bytes that are handed on at a time, but for the last. */
const BATCH = 2 ** 19;

/** A response whose body is read through {@link SnapshotConnection}. */
export interface StreamedResponse extends ResponseHead {
  /** Each chunk is valid only until the next one is requested. */
  readonly body: AsyncIterable<Buffer>;
}

/**
 * One connection for large responses, one request at a time.
 *
 * It reads into memory that it uses again and again. Node's HTTP client takes fresh memory for each of the 16 KB that
 * TLS gives at a time, which costs more than all decryption.
 */
export class SnapshotConnection {
  readonly #base: RequestBase;
  readonly #socket: Socket;
  #reader = new ResponseParser(() => undefined);
  #failure: Error | undefined;
  #data = Promise.withResolvers<undefined>();
  #filling = Buffer.allocUnsafeSlow(BATCH);
  #filled = 0;
  #received = 0;
  readonly #full: Buffer<ArrayBuffer>[] = [];
  readonly #free: Buffer<ArrayBuffer>[] = [];

  /** @param signal breaks the connection */
  constructor(route: Route, signal: AbortSignal) {
    this.#base = requestBase(route);
    this.#socket = connect(route, {
      buffer: Buffer.allocUnsafeSlow(READ),
      callback: (length, buffer) => this.#take(buffer as Buffer, length),
    });
    // Only a regular close ends a body without a length; after an error it is truncated.
    this.#socket.on('end', () => this.#reader.end());
    this.#socket.on('error', (error) => this.#end(error));
    this.#socket.on('close', () => this.#end(new Error('the connection was closed')));
    addAbortSignal(signal, this.#socket);
  }

  /** Requests `/v1/<path>`. The body of the previous response has to be read to its end. */
  async get(path: string, headers: Readonly<Record<string, string>> = {}): Promise<StreamedResponse> {
    for (const [name, value] of Object.entries(headers)) validateHeaderValue(name, value);
    const reader = new ResponseParser((from, start, end) => this.#keep(from, start, end));
    this.#reader = reader;
    this.#received = 0;
    const lines = Object.entries({ ...this.#base.headers, ...headers }).map(([name, value]) => `${name}: ${value}`);
    this.#socket.write([`GET ${this.#base.prefix}${path} HTTP/1.1`, ...lines, '', ''].join('\r\n'));
    while (!reader.head) await this.#waitForData();
    return { ...reader.head, body: this.#bodyOf(reader) };
  }

  /** Bytes that have arrived of the last response's body. */
  get received(): number {
    return this.#received;
  }

  /** Whether the last response has arrived whole, so that the server is done with it. */
  get isComplete(): boolean {
    return this.#reader.done;
  }

  /** Breaks the connection. */
  close(): void {
    this.#socket.destroy();
  }

  async *#bodyOf(reader: ResponseParser): AsyncGenerator<Buffer> {
    for (;;) {
      const batch = this.#full.shift();
      if (batch) {
        this.#socket.resume();
        yield batch;
        this.#free.push(batch);
      } else if (reader.done) {
        const rest = this.#filling.subarray(0, this.#filled);
        this.#filled = 0;
        if (rest.length > 0) yield rest;
        return;
      } else {
        await this.#waitForData();
      }
    }
  }

  /** Reads what has come; false stops the connection until the reader of the body has caught up. */
  #take(buffer: Buffer, length: number): boolean {
    const hadHead = this.#reader.head !== undefined;
    try {
      this.#reader.write(buffer.subarray(0, length));
    } catch (error) {
      this.#socket.destroy(error as Error);
    }
    if (this.#reader.done || !hadHead) this.#wakeReader();
    return this.#full.length === 0;
  }

  /** Copies a piece of the body out of the memory that the next read will use. */
  #keep(from: Buffer, start: number, end: number): void {
    this.#received += end - start;
    for (let at = start; at < end;) {
      const copied = from.copy(this.#filling, this.#filled, at, end);
      at += copied;
      this.#filled += copied;
      if (this.#filled < BATCH) return;
      this.#full.push(this.#filling);
      this.#filling = this.#free.pop() ?? Buffer.allocUnsafeSlow(BATCH);
      this.#filled = 0;
      this.#wakeReader();
    }
  }

  #end(error: Error): void {
    this.#failure ??= error;
    this.#wakeReader();
  }

  #wakeReader(): void {
    this.#data.resolve(undefined);
    this.#data = Promise.withResolvers();
  }

  async #waitForData(): Promise<void> {
    if (this.#failure) throw this.#failure;
    await this.#data.promise;
  }
}
