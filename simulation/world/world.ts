import { parseJson } from '../../src/base/json.ts';
import { Random } from '../../src/base/testing/oracle.ts';
import type { HttpRequest, HttpResponse } from '../../src/kube/http.ts';
import { SimulatedClock } from '../machine/clock.ts';
import { contentOf } from '../machine/files.ts';
import { type Launch, SimulatedProcess } from '../machine/process.ts';
import type { MemorySocket } from '../machine/socket.ts';
import { serve } from '../openbao/listener.ts';
import { OpenBao } from '../openbao/openbao.ts';
import type { Server } from '../openbao/server.ts';
import type { ChildResult, OpenedSandbox, Outside } from '../programs/outside.ts';
import type { Programs } from '../programs/programs.ts';
import { Bucket, type BucketOptions } from '../store/bucket.ts';
import type { Right } from '../store/memory-store.ts';
import type { Observation, Report, Run } from './observations.ts';
import { openSandbox } from './sandbox.ts';

/** When every world begins, in milliseconds since the epoch. */
export const START = Date.parse('2027-01-04T09:00:00Z');
/** Milliseconds. */
export const MINUTE = 60_000;
/** Milliseconds. */
export const HOUR = 3_600_000;
/** Milliseconds. */
export const DAY = 86_400_000;
/** Where a Job's report is. */
const TERMINATION_LOG = '/dev/termination-log';

/** What a site with Kubernetes adds to the world. */
export interface KubernetesAccess {
  respond(process: SimulatedProcess, request: HttpRequest): HttpResponse;
  kubectl(args: readonly string[], ended: (result: ChildResult) => void): void;
  /** The server behind the name of a Service. */
  serverAt(host: string): Server | undefined;
}

/** One clock, one source of randomness, the fakes, and the processes that run among them. */
export class World implements Outside {
  readonly clock = new SimulatedClock(START);
  readonly random: Random;
  readonly openbao: OpenBao;
  readonly buckets = new Map<string, Bucket>();
  /** What each access key may do. */
  readonly rights = new Map<string, readonly Right[]>([
    ['backups', ['list', 'read', 'write', 'delete']],
    ['administrator', ['list', 'read', 'write', 'delete']],
    ['reader', ['list', 'read']],
  ]);
  kubernetesAccess: KubernetesAccess | undefined;
  readonly #programs: Programs;
  readonly #observers: ((observation: Observation) => void)[] = [];
  /** Running processes, with the URLs that they have called. */
  readonly #running = new Map<SimulatedProcess, ('success' | 'failure')[]>();
  #acting: SimulatedProcess | undefined;
  /** Whether the last snapshot that a server was sent came from a partial restore. */
  readonly #isMerged = new Map<Server, boolean>();

  constructor(programs: Programs, seed: number) {
    this.#programs = programs;
    this.random = new Random(seed);
    this.openbao = new OpenBao(this.clock, this.random);
    this.openbao.onRestore = (restore) =>
      this.report({ type: 'restore', restore, isPartial: this.#isMerged.get(restore.leader) === true });
  }

  /** Whether no program runs but the operator. */
  get isIdle(): boolean {
    return this.#running.keys().every(({ launch }) => launch.isDaemon === true);
  }

  /** Calls `observer` with all that happens from now on. */
  observe(observer: (observation: Observation) => void): void {
    this.#observers.push(observer);
  }

  /** Passes something on to the observers. */
  report(observation: Observation): void {
    for (const observer of this.#observers) observer(observation);
  }

  /** Creates a bucket. */
  addBucket(name: string, options: BucketOptions = {}): Bucket {
    const bucket = new Bucket(this.clock, options);
    bucket.onChange((change) => this.report({ type: 'object', bucket: name, change, by: this.#acting }));
    this.buckets.set(name, bucket);
    return bucket;
  }

  /** @throws if there is no such bucket */
  bucketNamed(name: string): Bucket {
    const bucket = this.buckets.get(name);
    if (bucket === undefined) throw new Error(`there is no bucket ${name}`);
    return bucket;
  }

  /** Whether the credentials of backups have all these rights. */
  mayBackups(...rights: readonly Right[]): boolean {
    return rights.every((right) => this.rights.get('backups')?.includes(right));
  }

  /** Starts a program. */
  start(program: Run['program'], launch: Launch): SimulatedProcess {
    const process = new SimulatedProcess(this.clock, launch);
    const notified: ('success' | 'failure')[] = [];
    this.#running.set(process, notified);
    process.onEnd(() => {
      this.#running.delete(process);
      const { args, files } = launch;
      const text = contentOf(files, TERMINATION_LOG)?.toString() ?? process.stdout;
      const report = program === 'operator' ? undefined : (parseJson(text) as Report | undefined);
      this.report({
        type: 'run',
        run: { program, process, args, files, notified, report, exitCode: process.exitCode ?? 0 },
      });
    });
    const { clock, random } = this;
    const crashed = (error: unknown): void => this.report({ type: 'crash', error });
    this.#programs[program].start({ process, outside: this, clock, random, crashed });
    return process;
  }

  /** Waits for a process. After `patience` milliseconds, its user presses Ctrl-C. */
  async finish(process: SimulatedProcess, patience = 2 * HOUR): Promise<Run> {
    const runs: Run[] = [];
    const collect = (observation: Observation): void => {
      if (observation.type === 'run' && observation.run.process === process) runs.push(observation.run);
    };
    this.observe(collect);
    if (!(await this.clock.run(patience, () => process.hasEnded))) process.signal('SIGINT');
    await this.clock.run(5 * MINUTE, () => process.hasEnded);
    this.#observers.splice(this.#observers.indexOf(collect), 1);
    const [run] = runs;
    if (run === undefined) throw new Error(`${process.launch.args.join(' ')} does not end`);
    return run;
  }

  /** Lets time pass. While nothing but the operator's idle polls would run, the clock jumps. */
  async pass(milliseconds: number): Promise<void> {
    const { clock } = this;
    const end = clock.now() + milliseconds;
    while (clock.now() < end) {
      await clock.run(Math.min(20_000, end - clock.now()));
      if (this.isIdle) clock.skipTo(end);
    }
    await clock.run(0);
  }

  /** Ends all processes without a report, so that another world can use the programs. */
  async end(): Promise<void> {
    this.#observers.length = 0;
    for (const process of this.#running.keys()) process.end(0);
    await this.clock.run(0, () => true);
  }

  bucket(name: string, accessKey = ''): { bucket: Bucket; rights: readonly Right[] } | undefined {
    const bucket = this.buckets.get(name);
    return bucket && { bucket, rights: this.rights.get(accessKey) ?? [] };
  }

  asProcess<T>(process: SimulatedProcess, work: () => T): T {
    this.#acting = process;
    try {
      return work();
    } finally {
      this.#acting = undefined;
    }
  }

  accept(socket: MemorySocket, host: string, ca: string | undefined): string | undefined {
    const { openbao } = this;
    const server = openbao.raft.at(host) ?? this.kubernetesAccess?.serverAt(host);
    if (server === undefined) return 'ECONNREFUSED';
    if (server.settings.ca !== undefined && ca?.includes(server.settings.ca.trim()) !== true)
      return 'UNABLE_TO_VERIFY_LEAF_SIGNATURE';
    const by = socket.client;
    serve(socket, { openbao, server }, ({ method, path }, { body }) => {
      if (method === 'POST' && path.includes('raft/snapshot'))
        this.#isMerged.set(
          server,
          by.launch.args.some((word) => word.startsWith('--only')),
        );
      if (Buffer.isBuffer(body)) this.report({ type: 'snapshot', server, archive: body, by });
      if (method === 'POST' || method === 'DELETE') by.wrote();
    });
    return undefined;
  }

  kubernetes(process: SimulatedProcess, request: HttpRequest): HttpResponse {
    return this.#requireKubernetes().respond(process, request);
  }

  kubectl(args: readonly string[], ended: (result: ChildResult) => void): void {
    this.#requireKubernetes().kubectl(args, ended);
  }

  notify(process: SimulatedProcess, url: URL): void {
    this.#running.get(process)?.push(url.pathname === '/success' ? 'success' : 'failure');
  }

  openSandbox(...args: Parameters<Outside['openSandbox']>): OpenedSandbox | undefined {
    return openSandbox(this, ...args);
  }

  #requireKubernetes(): KubernetesAccess {
    if (this.kubernetesAccess === undefined) throw new Error('this world has no Kubernetes');
    return this.kubernetesAccess;
  }
}
