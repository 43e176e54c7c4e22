/** Puts the same questions to the reader and to a server, and keeps the differences. */
import { appendFile, mkdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import { expect } from '@jest/globals';
import type { OpenedBackup } from '../../src/archive/opened-backup.ts';
import { messageOf } from '../../src/base/failure.ts';
import { isRecord } from '../../src/base/json.ts';
import { pathOf } from '../../src/reader/testing/reading.ts';

/** One line of JSON for each server, with the number of cases in which the reader agreed with it. */
const RESULTS = 'test-results/reader.jsonl';

/**
 * Fields that the reader lacks. `last_updated_by` is Vault's record of who wrote a secret, and the others describe the
 * running program of a mount.
 */
const NOT_READ = ['deprecation_status', 'running_plugin_version', 'running_sha256', 'last_updated_by'];
/** Only some versions have these fields, and a snapshot does not show which. So `false` equals their absence. */
const ONLY_IF_SET = ['case_sensitive_alias'];
/** Fields whose keys are the user's. Their order counts, since the product compares them as text. */
const ORDERED = ['data', 'custom_metadata'];
/** How many differences a failure shows. Further ones have the same cause. */
const SHOWN = 8;

/** The cases of one server. */
export class Agreement {
  /** The number of cases, by the names of the methods and functions. */
  readonly #cases: Record<string, number> = {};
  #differences: string[] = [];

  /**
   * Compares one result. It is a difference if the reader fails.
   * @param what the method or function, under which the case is counted
   * @param about its arguments
   */
  async compare<T>(what: string, about: string, server: T, read: () => Promise<T>): Promise<void> {
    const expected = textOf(server);
    const received = await read().then(textOf, (error: unknown) => `failed: ${messageOf(error)}`);
    if (received === expected) this.#cases[what] = (this.#cases[what] ?? 0) + 1;
    else this.#differences.push(`${what} ${JSON.stringify(about)}\n${contrast(expected, received)}`);
  }

  /** Fails if a result has differed since the last call. */
  expectNoDifference(): void {
    const differences = this.#differences;
    this.#differences = [];
    expect({ count: differences.length, first: differences.slice(0, SHOWN) }).toEqual({
      count: 0,
      first: [],
    });
  }

  /** Adds the counts to the test results. */
  async record(run: object): Promise<void> {
    const total = Object.values(this.#cases).reduce((sum, count) => sum + count, 0);
    await mkdir(dirname(RESULTS), { recursive: true });
    await appendFile(RESULTS, `${JSON.stringify({ ...run, total, cases: this.#cases })}\n`);
  }
}

/** JSON with the original digits of numbers, in which the order of fields and of maps does not count. */
function textOf(result: unknown): string {
  return JSON.stringify({ result }, (key, value: unknown) => {
    if (ORDERED.includes(key)) return JSON.stringify(value);
    if (value instanceof Map) return sortedByKey([...(value as Map<string, unknown>)]);
    if (value instanceof Set) return [...(value as Set<string>)].sort();
    if (!isRecord(value)) return value;
    const fields = Object.entries(value).filter(
      ([field, given]) => !NOT_READ.includes(field) && !(ONLY_IF_SET.includes(field) && given === false),
    );
    return Object.fromEntries(sortedByKey(fields));
  });
}

/** The two texts around the place where they part. */
function contrast(server: string, reader: string): string {
  let same = 0;
  while (server[same] === reader[same]) same++;
  const around = (text: string): string => text.slice(Math.max(0, same - 150), same + 250);
  return `server: ${around(server)}\nreader: ${around(reader)}`;
}

/** Entries in an order that does not depend on who listed them. */
export function sortedByKey<T>(entries: readonly [string, T][]): [string, T][] {
  return entries.toSorted(([one], [other]) => (one < other ? -1 : 1));
}

/**
 * A server that repeats its first response to each request, so that its undeletes do not show in metadata that it has
 * returned before.
 */
export function remembering(server: OpenedBackup): OpenedBackup {
  const responses = new Map<string, Promise<unknown>>();
  const once = <T>(request: readonly unknown[], send: () => Promise<T>): Promise<T> => {
    const key = JSON.stringify(request);
    if (!responses.has(key)) responses.set(key, send());
    return responses.get(key) as Promise<T>;
  };
  return {
    ...server,
    mounts: (namespace, table) => once([table, namespace], () => server.mounts(namespace, table)),
    list: (folder) => once(['list', pathOf(folder)], () => server.list(folder)),
    metadata: (secret) => once(['metadata', pathOf(secret)], () => server.metadata(secret)),
    readVersion: (secret, version, state) =>
      once([version, pathOf(secret)], () => server.readVersion(secret, version, state)),
  };
}
