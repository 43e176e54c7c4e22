import type { Miss, SearchResult } from '../../api/recovered.ts';
import { Failure } from '../../base/failure.ts';
import { openSandbox } from '../../sandbox/sandbox.ts';
import { requireDescribed, type BackupManifest } from '../../snapshot/manifest.ts';
import type { ObjectStore } from '../../stores/store.ts';
import type { Candidate } from '../repository/select.ts';
import type { CommandInput } from '../cli/command.ts';
import { sandboxSettings } from '../config/sandbox.ts';
import { findSecret } from '../inspect/find-secret.ts';
import type { UnsealedSandbox } from '../inspect/kv-reader.ts';
import { DAMAGED } from './rehearse.ts';

/** What a search needs of each backup. */
export interface SearchInput {
  readonly backups: AsyncIterable<Candidate> | Iterable<Candidate>;
  /** Opens a copy of a backup, and closes it when `read` is done. */
  readonly withSandbox: <T>(
    manifest: BackupManifest,
    read: (copy: UnsealedSandbox) => Promise<T>,
  ) => Promise<T>;
  readonly log: (line: string) => void;
}

/**
 * Looks for a secret in backups, one after the other, and stops at the first that has it. Damaged backups are skipped and named.
 * A sealed or locked namespace ends the search, since older backups could have an outdated value.
 * @throws {Failure} that of the first backup if all are damaged
 */
export async function searchSecret(work: SearchInput, path: string): Promise<SearchResult> {
  const searched: BackupManifest[] = [];
  const misses: Partial<Miss>[] = [];
  const damaged = new Map<string, Failure>();
  const skip = (key: string, failure: Failure): void => {
    work.log(`warning: ${key} is skipped: ${failure.message.replace(`${key}: `, '')}`);
    damaged.set(key, failure);
  };
  for await (const { manifest, skipped } of work.backups) {
    skipped.forEach(({ key, failure }) => skip(key, failure));
    const { key, started } = manifest;
    work.log(`looking into ${key}`);
    const found = await work.withSandbox(manifest, (copy) => findSecret(copy, path)).catch(keepDamage);
    if (found instanceof Failure) {
      skip(key, found);
    } else if ('closed' in found) {
      const { code, message, hint } = found.closed;
      const older = `An older backup may have an outdated value: to look there, use --before=${started.toISOString()}`;
      return { miss: { failure: { code, message: `${message} ${key}`, hint: `${hint} ${older}` } } };
    } else if ('secret' in found) {
      return {
        secret: { ...found.secret, backup: key, made: started.toISOString(), damaged: [...damaged.keys()] },
      };
    } else {
      work.log(`${path} is not in it`);
      searched.push(manifest);
      misses.push(found.miss);
    }
  }
  const [first] = damaged;
  if (first !== undefined && searched.length === 0) {
    const [key, { code, message }] = first;
    throw new Failure(code, `${key}: is damaged: ${message}`, {
      hint: 'Name an older backup with --backup or --before.',
    });
  }
  const miss = misses.find(({ failure }) => failure) ?? misses.find(({ readPath }) => readPath);
  return { miss: { failure: notFound(path, searched, [...damaged.keys()]), ...miss } };
}

function keepDamage(error: unknown): Failure {
  if (error instanceof Failure && DAMAGED.has(error.code)) return error;
  throw error;
}

function notFound(
  path: string,
  searched: readonly BackupManifest[],
  damaged: readonly string[],
): Miss['failure'] {
  const skipped = damaged.length === 0 ? '' : `; damaged and not searched: ${damaged.join(', ')}`;
  const isApiPath = /^v1\/|\/data\//.test(path);
  return {
    code: 'object-missing',
    message: `${path}: is not in ${searched.map(({ key }) => key).join(', ')}${skipped}`,
    hint:
      `Check the path: write it as for bao kv get at the time of the backup${isApiPath ? ', without the v1/ and data/ of the API' : ''}. ` +
      `If the secret was deleted earlier, look into older backups with --before=${searched.at(-1)?.started.toISOString() ?? 'TIME'}`,
  };
}

/** Opens the copy of a backup for as long as it is read. */
export function sandboxOpener(
  { settings, env, signal }: Pick<CommandInput, 'settings' | 'env' | 'signal'>,
  store: ObjectStore,
): SearchInput['withSandbox'] {
  return async (manifest, read) => {
    const given = sandboxSettings(settings, env, manifest);
    if (given.seal === undefined) throw sealed(manifest);
    const copy = await openSandbox({
      ...given,
      chunks: async () => (await store.read(manifest.key, signal)).chunks,
      onStage: () => undefined,
      signal,
    });
    try {
      requireDescribed(manifest, copy.archive);
      if (copy.open === undefined) throw sealed(manifest);
      return await read({ node: copy.node, token: copy.open.token, time: manifest.finished, signal });
    } finally {
      await copy.close();
    }
  };
}

function sealed({ key, seal }: BackupManifest): Failure {
  const isShamir = seal.type === 'shamir';
  return new Failure(
    'config',
    isShamir
      ? `${key}: is of a cluster with a Shamir seal, which only people with its unseal keys can open`
      : `${key}: needs the ${seal.type} seal of the cluster, and --seal-file is missing`,
    {
      hint: isShamir
        ? 'Restore it into an empty server, unseal that with these keys, and read the secret there.'
        : 'Give the configuration of the servers in JSON, with the stanza seal.',
    },
  );
}
