import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { parseJson } from '../../src/base/json.ts';
import { ensureEngine } from '../engine.ts';
import { run } from '../run.ts';
import type { Checkout } from './checkout.ts';

/** The record of a candidate, in its folder. */
export const CANDIDATE_FILE = 'candidate.json';

const byTarget = z.object({ 'openbao-operator': z.string(), 'backup-executor': z.string() });

const candidateSchema = z.object({
  version: z.string(),
  commit: z.string(),
  clean: z.boolean(),
  /** Digests by file name. */
  files: z.record(z.string(), z.string()),
  /** Names on the engine. */
  images: byTarget,
  imageIds: byTarget,
  /** Publishing replaces files of the candidate by those that name this registry. */
  publishedTo: z.string().optional(),
});

/** A release that is built, with what it was built from. */
export type Candidate = Readonly<z.output<typeof candidateSchema>>;

/** Digests of files or IDs of images; undefined for one that is missing. */
export type Digests = Readonly<Record<string, string | undefined>>;

/** The current state of the checkout, and of a candidate's files and images. */
export interface Observed extends Checkout {
  readonly files: Digests;
  readonly imageIds: Digests;
}

/** The file name of the packaged chart. */
export const chartFile = (version: string): string => `openbao-operator-${version}.tgz`;

/** Reads a JSON file; undefined if it is missing or does not match the schema. */
export async function readRecord<T>(path: string, schema: z.ZodType<T>): Promise<T | undefined> {
  return existsSync(path) ? schema.safeParse(parseJson(await readFile(path, 'utf8'))).data : undefined;
}

/** The candidate in a folder, if there is one. */
export function readCandidate(folder: string): Promise<Candidate | undefined> {
  return readRecord(join(folder, CANDIDATE_FILE), candidateSchema);
}

/** Writes the record of a candidate into its folder. */
export async function writeCandidate(folder: string, candidate: Candidate): Promise<void> {
  await writeFile(join(folder, CANDIDATE_FILE), `${JSON.stringify(candidate, undefined, 2)}\n`);
}

/** Reads the digests that the files and images of a candidate have now. */
export async function observe(folder: string, candidate: Candidate, checkout: Checkout): Promise<Observed> {
  const present = Object.keys(candidate.files).filter((name) => existsSync(join(folder, name)));
  const files = await fileDigests(folder, present);
  return { ...checkout, files, imageIds: await readImageIds(candidate.images) };
}

/** `sha256:…` of files in a folder, by their names. */
export async function fileDigests(folder: string, names: readonly string[]): Promise<Record<string, string>> {
  const digests = names.toSorted().map(async (name): Promise<[string, string]> => {
    const hash = createHash('sha256').update(await readFile(join(folder, name)));
    return [name, `sha256:${hash.digest('hex')}`];
  });
  return Object.fromEntries(await Promise.all(digests));
}

/** The IDs of images on the engine, by the same keys as their names; empty for one that is missing. */
export async function readImageIds<Key extends string>(
  images: Readonly<Record<Key, string>>,
): Promise<Record<Key, string>> {
  await ensureEngine();
  const ids = Object.entries<string>(images).map(async ([key, name]) => [
    key,
    await run('docker', ['images', '--quiet', '--no-trunc', name]),
  ]);
  return Object.fromEntries(await Promise.all(ids)) as Record<Key, string>;
}
