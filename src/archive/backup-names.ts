/** How messages name a backup. */
import { posix } from 'node:path';
import { NeedsUnsealKeys } from '../api/unseal-keys.ts';
import type { Failure } from '../base/failure.ts';
import { byPlace, Phrase, type Words } from '../base/words.ts';
import { parseObjectKey } from './keys.ts';
import { shortId } from './short-id.ts';

/**
 * A backup in a sentence: its ID, which the commands of both programs take. A file or a snapshot of another tool has
 * only its path.
 * @param own a backup of the reader's cluster, if `key` may be of another. An ID is looked up only in that folder
 */
export function nameOf(key: string, own = key): string {
  const hasId = parseObjectKey(key) !== undefined && posix.dirname(key) === posix.dirname(own);
  return hasId ? shortId(key) : key;
}

/**
 * Like {@link nameOf}, for a backup that the reader may restore next: `source.key` of an OpenBaoRestore takes no ID.
 */
export function nameToRestore(key: string): Words {
  return byPlace({ kubernetes: key, machine: nameOf(key) });
}

class AboutObject extends Phrase {
  readonly key: string;
  readonly problem: Words;

  constructor(key: string, problem: Words) {
    super([`${key}: `, ...(problem instanceof Phrase ? problem.parts : [problem])]);
    this.key = key;
    this.problem = problem;
  }
}

/**
 * `KEY: problem`, for a fault of an object, which people look for in the store by its full name. It keeps both parts.
 */
export function about(key: string, problem: Words): Phrase {
  return new AboutObject(key, problem);
}

/** What a failure says of an object, for a sentence that names that object already. */
export function objectProblem({ words }: Failure, key: string): Words {
  return words instanceof AboutObject && words.key === key ? words.problem : words;
}

/** The key of the object that a failure is about, if it names one. */
export function keyIn({ words }: Failure): string | undefined {
  return words instanceof AboutObject ? words.key : undefined;
}

/** A failure that names the backup that it is about. */
export function withKey(key: string, failure: Failure): Failure {
  const { words } = failure;
  // The key of a manifest begins with that of its backup.
  const isNamed = words instanceof AboutObject && words.key.startsWith(key);
  if (isNamed || failure instanceof NeedsUnsealKeys) return failure;
  return failure.with({ message: about(key, words), cause: failure });
}
