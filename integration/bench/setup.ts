import { mkdir, mkdtemp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { targetEnv } from '../executor/program.ts';
import type { StoreServer } from '../servers/store-server.ts';
import { measure, type Usage } from './measure.ts';
import type { Source } from './sources.ts';

/** A bundled executor. */
export interface Executor {
  /** Added to the names of its rows. */
  readonly suffix: string;
  readonly path: string;
  /** The Node that it is bundled for. */
  readonly node: string;
}

/** What all benchmarks share. */
export interface Bench {
  /** A temporary folder with the program `bao`. */
  readonly folder: string;
  readonly executors: readonly Executor[];
  /** Whether a row with this name was selected. */
  readonly isSelected: (name: string) => boolean;
  /** Whether real servers have a few large secrets instead of many small entries. */
  readonly hasLargeSecrets: boolean;
  /** Overrides how often each row runs. */
  readonly rounds: number | undefined;
  /** A folder that gets copies of the backups that are read. */
  readonly keep: string | undefined;
}

/** Name of the cluster in all object keys. */
export const CLUSTER = 'bench';

/** A source and an empty bucket, and how programs reach them. */
export interface Setup {
  readonly source: Source;
  readonly store: StoreServer;
  readonly bucket: string;
  /** A folder for temporary files. Its folder `store` has the store's credentials. */
  readonly folder: string;
  /** The variables for the executor and `bao`. */
  readonly env: Readonly<Record<string, string> & { BAO_CACERT: string }>;
}

/** Creates a bucket, and writes the credentials as a Job mounts them. */
export async function createSetup(bench: Bench, source: Source, store: StoreServer): Promise<Setup> {
  const folder = await mkdtemp(join(bench.folder, 'setup-'));
  const bucket = await store.newBucket();
  const credentials = Object.entries(store.credentials);
  await mkdir(join(folder, 'store'));
  for (const [name, value] of credentials) await writeFile(join(folder, 'store', name), value);
  await writeFile(join(folder, 'openbao.pem'), source.ca);
  const env = {
    ...targetEnv(store.target(bucket)),
    ...(credentials.length > 0 && { BACKUP_CREDENTIALS_DIR: join(folder, 'store') }),
    BACKUP_CLUSTER: CLUSTER,
    BAO_ADDR: source.address,
    BAO_CACERT: join(folder, 'openbao.pem'),
    BAO_CLIENT_TIMEOUT: '10m',
    BAO_TOKEN: source.token,
  };
  return { source, store, bucket, folder, env };
}

/** Runs a command of an executor, such as `prune --max-count=9`. */
export function measureExecutor(
  { node, path }: Executor,
  command: string,
  env: Readonly<Record<string, string>> = {},
): Promise<Usage> {
  return measure([node, path, ...command.split(' ')], env);
}
