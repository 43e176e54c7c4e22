import { messageOf } from '../../src/base/failure.ts';
import { sleep } from '../../src/base/time.ts';
import { send } from '../servers/http.ts';
import type { OpenBaoClient } from '../servers/openbao-client.ts';

/** Where clients find a cluster. */
export type Servers = Pick<OpenBaoClient, 'addresses' | 'ca'>;

/** Clients of a cluster: one writes and reads a secret again and again, through whichever node lets it. */
export class Clients implements AsyncDisposable {
  readonly #stop = new AbortController();
  readonly #work: Promise<void>;
  #lastSuccess = performance.now();
  #longest = 0;
  #successes = 0;
  #written = -1;

  constructor(server: Servers, token: string) {
    this.#work = this.#run(server, token);
  }

  /** Milliseconds of the longest time in which no write with its read came through, up to now. */
  get longestStandstill(): number {
    return Math.max(this.#longest, performance.now() - this.#lastSuccess);
  }

  /** Writes that came through so far. */
  get successes(): number {
    return this.#successes;
  }

  /** Ends the clients, and returns the last value that came through: the secret `pulse` must be at least that. */
  async end(): Promise<number> {
    await this[Symbol.asyncDispose]();
    return this.#written;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    await this.#work;
  }

  async #run(server: Servers, token: string): Promise<void> {
    for (let count = 0; !this.#stop.signal.aborted; count += 1) {
      const address = server.addresses[count % server.addresses.length] ?? '';
      if (await writeAndRead(`${address}/v1/secret/pulse`, String(count), { token, ca: server.ca })) {
        const now = performance.now();
        this.#longest = Math.max(this.#longest, now - this.#lastSuccess);
        this.#lastSuccess = now;
        this.#successes += 1;
        this.#written = count;
      }
      await sleep(50);
    }
  }
}

async function writeAndRead(
  url: string,
  value: string,
  { token, ca }: { readonly token: string; readonly ca: string | undefined },
): Promise<boolean> {
  const headers = { 'x-vault-token': token };
  try {
    const written = await send(url, { method: 'POST', headers, body: { value }, ca, timeout: 1_000 });
    const read = await send(url, { headers, ca, timeout: 1_000 });
    return written.status === 204 && read.status === 200;
  } catch (error) {
    if (messageOf(error) === '') throw error;
    return false;
  }
}
