import type { TargetInput } from '../../src/api/target.ts';
import type { ObjectInfo } from '../../src/stores/store.ts';
import type { OpenBaoServer } from '../servers/openbao.ts';
import type { StoreServer } from '../servers/store-server.ts';
import { neverAborted, openFor } from '../stores/backups.ts';
import { type Run, type RunningExecutor, type RunOptions, startExecutor, targetEnv } from './program.ts';

/** Name of the cluster in all object keys. */
export const CLUSTER = 'tested';

/** What may differ from run to run. */
export interface HarnessOptions extends Pick<RunOptions, 'program' | 'typed'> {
  /** Addresses in place of the cluster's own: those of a proxy. */
  readonly addresses?: readonly string[];
  readonly target?: Partial<TargetInput>;
  readonly credentials?: Readonly<Record<string, string>>;
  readonly env?: Readonly<Record<string, string>>;
}

/**
 * A real OpenBao and an empty bucket, with the executor between them: a process of its own, set up as a Job sets it up.
 */
export class ExecutorHarness {
  readonly openbao: OpenBaoServer;
  readonly store: StoreServer;
  readonly bucket: string;

  private constructor(openbao: OpenBaoServer, store: StoreServer, bucket: string) {
    this.openbao = openbao;
    this.store = store;
    this.bucket = bucket;
  }

  /** Takes servers that others may share, and a bucket: by default a new one. */
  static async on(openbao: OpenBaoServer, store: StoreServer, bucket?: string): Promise<ExecutorHarness> {
    return new ExecutorHarness(openbao, store, bucket ?? (await store.newBucket()));
  }

  /** The same bucket with another cluster, such as a fresh one to restore into. */
  with(openbao: OpenBaoServer): ExecutorHarness {
    return new ExecutorHarness(openbao, this.store, this.bucket);
  }

  /** Runs a command with a JWT for backups, or with `token`. */
  async run(args: readonly string[], options: HarnessOptions & { readonly token?: string } = {}): Promise<Run> {
    return (await this.start(args, options)).ended;
  }

  /** Starts a command and does not wait for its end. */
  async start(
    args: readonly string[],
    options: HarnessOptions & { readonly token?: string } = {},
  ): Promise<RunningExecutor> {
    const { addresses = this.openbao.addresses, token, env, program, typed } = options;
    const credentials = options.credentials ?? this.store.credentials;
    return startExecutor({
      program,
      typed,
      args,
      files: { ...credentials, 'openbao.pem': this.openbao.ca ?? '', jwt: await this.openbao.jwt() },
      env: {
        BAO_ADDR: addresses.join(),
        ...(this.openbao.ca === undefined ? {} : { BAO_CACERT: '{openbao.pem}' }),
        ...(token === undefined ? { BAO_JWT_ROLE: 'backup', BAO_JWT_FILE: '{jwt}' } : { BAO_TOKEN: token }),
        ...targetEnv(this.store.target(this.bucket, options.target)),
        ...(Object.keys(credentials).length > 0 && { BACKUP_CREDENTIALS_DIR: '{folder}' }),
        BACKUP_CLUSTER: CLUSTER,
        // Servers of tests share two cores, and may be silent for longer than those of users.
        BACKUP_HEALTH_SILENCE: '30s',
        ...env,
      },
    });
  }

  /** Everything in the bucket, as its store lists it. */
  async objects(): Promise<ObjectInfo[]> {
    const store = await openFor(this.store.target(this.bucket), this.store.credentials);
    try {
      return await Array.fromAsync(store.list('', neverAborted));
    } finally {
      store.close();
    }
  }

  /** The keys of all objects in the bucket. */
  async keys(): Promise<string[]> {
    return (await this.objects()).map(({ key }) => key);
  }

  /** The keys of the snapshots in the bucket. */
  async snapshotKeys(): Promise<string[]> {
    return (await this.keys()).filter((key) => key.endsWith('.snap'));
  }
}
