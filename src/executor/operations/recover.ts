import type { Miss, SearchResult } from '../../api/recovered.ts';
import { asFailure, Failure } from '../../base/failure.ts';
import type { BackupFacts } from '../../snapshot/facts.ts';
import { findSecret } from '../inspect/find-secret.ts';
import { isDamage } from '../repository/object-faults.ts';
import type { SandboxCandidate, WithSandbox } from './open-backup.ts';

/** What a search for a secret works with. */
export interface SearchInput {
  readonly backups: AsyncIterable<SandboxCandidate> | Iterable<SandboxCandidate>;
  readonly withSandbox: WithSandbox;
  /** Finds the key of a pre-restore backup that may have the secret. Called only if no backup has it. */
  readonly findReplaced?: () => Promise<string | undefined>;
  readonly log: (line: string) => void;
}

/**
 * Looks for a secret in backups, one after the other, and stops at the first that has it. Damaged backups are skipped and named.
 * A sealed or locked namespace ends the search, since older backups could have an outdated value.
 * @throws {Failure} that of the first backup if all are damaged
 */
export async function searchSecret(input: SearchInput, path: string): Promise<SearchResult> {
  const searched: BackupFacts[] = [];
  const misses: Partial<Miss>[] = [];
  const damaged = new Map<string, Failure>();
  const skip = (key: string, failure: Failure): void => {
    input.log(`warning: ${key} is skipped: ${failure.message.replace(`${key}: `, '')}`);
    damaged.set(key, failure);
  };
  for await (const { manifest, skipped } of input.backups) {
    skipped.forEach(({ key, failure }) => skip(key, failure));
    const { key, started } = manifest;
    input.log(`looking into ${key}`);
    const found = await input.withSandbox(manifest, (sandbox) => findSecret(sandbox, path)).catch(keepDamage);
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
      input.log(`${path} is not in it`);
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
  const failure = notFound(path, searched, [...damaged.keys()], await input.findReplaced?.());
  return { miss: { failure, ...miss } };
}

function keepDamage(error: unknown): Failure {
  if (isDamage(error)) return asFailure(error);
  throw error;
}

function notFound(
  path: string,
  searched: readonly BackupFacts[],
  damaged: readonly string[],
  replaced: string | undefined,
): Miss['failure'] {
  const skipped = damaged.length === 0 ? '' : `; damaged and not searched: ${damaged.join(', ')}`;
  const isApiPath = /^v1\/|\/data\//.test(path);
  return {
    code: 'object-missing',
    message: `${path}: is not in ${searched.map(({ key }) => key).join(', ')}${skipped}`,
    hint:
      `Check the path: write it as for bao kv get at the time of the backup${isApiPath ? ', without the v1/ and data/ of the API' : ''}. ` +
      (replaced === undefined
        ? ''
        : `If a restore has removed the secret, look into the data from before it with --backup=${replaced}. `) +
      `If the secret was deleted earlier, look into older backups with --before=${searched.at(-1)?.started.toISOString() ?? 'TIME'}`,
  };
}
