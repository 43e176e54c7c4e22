import type { OnReadOpts } from 'node:net';
import { Duplex } from 'node:stream';
import type { SimulatedProcess } from './process.ts';

/** One end of a connection in memory, with the methods that Node's HTTP client and server call. */
export class MemorySocket extends Duplex implements Duplex {
  /** The process at the client's end. */
  readonly client: SimulatedProcess;
  #peer: MemorySocket | undefined;
  readonly #isClient: boolean;

  private constructor(client: SimulatedProcess, isClient: boolean) {
    super({ allowHalfOpen: false });
    this.client = client;
    this.#isClient = isClient;
  }

  /** Both ends of a new connection. It closes when the process ends, which that process does not notice. */
  static pair(process: SimulatedProcess, onread?: OnReadOpts): { client: MemorySocket; server: MemorySocket } {
    const client = new MemorySocket(process, true);
    const server = new MemorySocket(process, false);
    client.#peer = server;
    server.#peer = client;
    if (onread !== undefined) client.on('data', (chunk: Buffer) => client.#read(chunk, onread));
    server.on('error', () => undefined);
    server.once(
      'close',
      process.onEnd(() => server.destroy()),
    );
    return { client, server };
  }

  override _read(): void {
    // The peer pushes.
  }

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    this.#send(Buffer.from(chunk));
    done();
  }

  override _writev(chunks: { chunk: Buffer }[], done: () => void): void {
    this.#send(Buffer.concat(chunks.map(({ chunk }) => chunk)));
    done();
  }

  override _final(done: () => void): void {
    this.#send(null);
    done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    if (!this.writableFinished) this.#send(null);
    done(error);
  }

  /** Does nothing: options of TCP have no effect in memory. */
  readonly setNoDelay = (): this => this;
  readonly setKeepAlive = this.setNoDelay;
  readonly setTimeout = (): this => this;
  readonly ref = this.setNoDelay;
  readonly unref = this.setNoDelay;

  /** Passes bytes, or the end of the stream, to the peer. The whole latency lies on the way to the server. */
  #send(bytes: Buffer | null): void {
    const deliver = (): void => {
      if (this.#peer?.destroyed === false) this.#peer.push(bytes);
    };
    if (this.#isClient) this.client.afterLatency(deliver);
    else if (!this.client.hasEnded) deliver();
  }

  #read(chunk: Buffer, onread: OnReadOpts): void {
    const target = typeof onread.buffer === 'function' ? onread.buffer() : onread.buffer;
    for (let at = 0; at < chunk.length; at += target.length) {
      if (!onread.callback(chunk.copy(target, 0, at), target)) this.pause();
    }
  }
}
