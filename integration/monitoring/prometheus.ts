import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { stringify } from 'yaml';
import { freePort } from '../../scripts/free-port.ts';
import { ensurePrometheus } from '../../scripts/prometheus.ts';
import { until } from '../servers/until.ts';

/** A series in a response: its labels, and its values with their times in seconds since 1970. */
export interface Series {
  readonly metric: Readonly<Record<string, string>>;
  readonly values: readonly (readonly [time: number, value: string])[];
}

/** A span of time, in seconds since 1970, and the seconds between two values. */
export interface Span {
  readonly start: number;
  readonly end: number;
  readonly step: number;
}

/** A real Prometheus, as a process of this machine. */
export class PrometheusServer implements AsyncDisposable {
  readonly #address: string;
  readonly #process: ChildProcess;
  readonly #folder: string;

  private constructor(address: string, process: ChildProcess, folder: string) {
    this.#address = address;
    this.#process = process;
    this.#folder = folder;
  }

  /**
   * @param config as in prometheus.yml
   * @param storage folder with data that is there already; it is left in place
   */
  static async start(config: object, storage?: string): Promise<PrometheusServer> {
    const { prometheus } = await ensurePrometheus();
    const folder = await mkdtemp(join(tmpdir(), 'prometheus-'));
    const file = join(folder, 'prometheus.yml');
    await writeFile(file, stringify(config));
    const host = `127.0.0.1:${await freePort()}`;
    const child = spawn(
      prometheus,
      [
        `--config.file=${file}`,
        `--storage.tsdb.path=${storage ?? join(folder, 'data')}`,
        // Data of a test may be of any time.
        '--storage.tsdb.retention.time=100y',
        `--web.listen-address=${host}`,
      ],
      { stdio: ['ignore', 'ignore', 'pipe'] },
    );
    const stderr = text(child.stderr);
    const server = new PrometheusServer(`http://${host}`, child, folder);
    try {
      await until('Prometheus is ready', async () => {
        if (child.exitCode !== null) throw new Error(`it ended: ${(await stderr).slice(-2_000)}`);
        return (await fetch(`http://${host}/-/ready`)).ok;
      });
    } catch (error) {
      await server[Symbol.asyncDispose]();
      throw error;
    }
    return server;
  }

  /** What a query gives now, each with one value; or, for a span, all values in it. */
  async query(query: string, span?: Span): Promise<Series[]> {
    const parameters = new URLSearchParams({ query });
    for (const [name, value] of Object.entries(span ?? {})) parameters.set(name, String(value));
    const path = span === undefined ? 'query' : 'query_range';
    const body = await this.#get(`${path}?${parameters.toString()}`);
    const { result } = body as { readonly result: (Series & { readonly value: Series['values'][0] })[] };
    return result.map(({ metric, value, values }) => ({
      metric,
      values: span === undefined ? [value] : values,
    }));
  }

  async #get(path: string): Promise<unknown> {
    const response = await fetch(`${this.#address}/api/v1/${path}`);
    const body = (await response.json()) as { readonly data?: unknown; readonly error?: string };
    if (body.data === undefined) throw new Error(`${decodeURIComponent(path)}: ${body.error ?? ''}`);
    return body.data;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const ended = this.#process.exitCode === null ? once(this.#process, 'exit') : undefined;
    this.#process.kill();
    await ended;
    await rm(this.#folder, { recursive: true });
  }
}
