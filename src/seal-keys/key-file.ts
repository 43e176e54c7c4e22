import { isUtf8 } from 'node:buffer';
import { parseAllDocuments, stringify } from 'yaml';
import * as z from 'zod';
import { LOADED, RETIRED_PREFIX } from '../api/cluster/unseal-rotation.ts';
import { digestOf } from '../base/digest.ts';
import { Failure } from '../base/failure.ts';
import { readText } from '../base/given-text.ts';
import { mapValues } from '../base/map-values.ts';
import { requireShallowYaml } from '../base/yaml-depth.ts';
import { sharedKubectlCommands } from '../printed/kubectl.ts';

export { RETIRED_PREFIX };

/** Static seal keys by their names in the Secret. `key` is the current one. */
export type KeyEntries = Readonly<Record<string, Buffer>> & { readonly key: Buffer };

/** Seal keys by their names in a Secret, which may lack the current one. */
export type SomeKeys = Readonly<Record<string, Buffer>>;

/** The key file: a manifest of the Secret with all seal keys of a cluster. */
export interface SealKeyFile {
  /** Name of the Secret; undefined if the file has only a bare key. */
  readonly name: string | undefined;
  readonly keys: KeyEntries;
}

/** Whether OpenBao takes these bytes as a static key: 32 bytes, as they are or in hex or base64. */
export function isSealKey(bytes: Buffer): boolean {
  return bytes.length === 32 || /^([0-9a-fA-F]{64}|[A-Za-z0-9+/]{43}=|[\w-]{43})$/.test(bytes.toString().trim());
}

/** The keys in the `data` of a Secret. Other entries are left out. */
export function keysInData(data: Readonly<Record<string, string>> = {}): Record<string, Buffer> {
  const entries = Object.entries(data).map(([name, value]) => [name, Buffer.from(value, 'base64')] as const);
  return Object.fromEntries(entries.filter(([, bytes]) => isSealKey(bytes)));
}

/** Keys as the `data` of a Secret. */
export function dataOfKeys(keys: SomeKeys): Record<string, string> {
  return mapValues(keys, (key) => key.toString('base64'));
}

/** The distinct keys by their IDs, the current one first. */
export function keysById({ key, ...others }: SomeKeys): Map<string, Buffer> {
  const all = [...(key === undefined ? [] : [key]), ...Object.values(others)];
  return new Map(all.map((bytes) => [digestOf(bytes), bytes]));
}

/** The IDs of keys, the current one first. */
export function idsIn(keys: SomeKeys): string[] {
  return [...keysById(keys).keys()];
}

/** The IDs whose keys are in none of the sets. */
export function lacking(ids: readonly string[], ...sets: readonly SomeKeys[]): string[] {
  return ids.filter((id) => !sets.some((keys) => keysById(keys).has(id)));
}

/** `keys`, plus the keys that only `others` have as retired ones. */
export function withRetired(keys: KeyEntries, ...others: readonly SomeKeys[]): KeyEntries {
  const known = keysById(keys);
  const more = others.flatMap((other) => [...keysById(other)]).filter(([id]) => !known.has(id));
  return { ...keys, ...Object.fromEntries(more.map(([id, key]) => [RETIRED_PREFIX + id, key])) };
}

/**
 * The text of a key file. It has no namespace and no owner, so `kubectl apply` takes it anywhere. The Secret is
 * immutable, so that applying an earlier file cannot overwrite its keys.
 * @param name of the Secret
 */
export function formatSealKeyFile(name: string, keys: KeyEntries): string {
  const ids = Object.entries(keys).map(([entry, key]) => `# ${entry} has the ID ${digestOf(key)}`);
  const metadata = { annotations: { [LOADED]: 'file' }, name };
  // kubectl's order: a file that is cut off in its keys lacks kind and name, and is refused.
  const secret = { apiVersion: 'v1', data: dataOfKeys(keys), immutable: true, kind: 'Secret', metadata };
  return [
    '# Seal keys of OpenBao. They decrypt its data and backups: keep this file safe, and apart from them.',
    `# To put them back: ${sharedKubectlCommands([]).loadSealKey({ fromFile: true })}`,
    ...ids,
    stringify(secret, { lineWidth: 0, sortMapEntries: true }),
  ].join('\n');
}

/** Whether a file is meant as a Kubernetes manifest, even if it is damaged. */
export function isManifest(bytes: Uint8Array): boolean {
  const text = readText(bytes, 'file', 'any');
  return /^(apiVersion|kind|data|stringData):|^[ \u00A0]+kind:\sSecret\b|^\{\s*"apiVersion"|"kind"\s*:\s*"Secret"/m.test(
    text,
  );
}

/**
 * Reads a key file, any manifest of the Secret in YAML or JSON, or a bare key. No message has a part of the content.
 * @param source flag and path, for messages
 * @throws {Failure} `config`
 */
export function parseSealKeyFile(bytes: Buffer, source: string): SealKeyFile {
  const refuse = (problem: string, hint = ANOTHER_COPY): Failure =>
    new Failure('config', `${source} ${problem}`, { hint });
  const text = readText(bytes, source, 'document').replaceAll(/\r\n?/g, '\n').replaceAll('\u00A0', ' ');
  if (text === '') throw refuse('is empty');
  if (!isManifest(bytes)) return { name: undefined, keys: { key: bareKey(bytes, text.trim(), refuse) } };
  requireShallowYaml(text, source);
  const { metadata, data, stringData } = onlySecret(text, refuse);
  const entries = Object.entries({
    ...mapValues(data, fromBase64),
    ...mapValues(stringData, (value) => Buffer.from(value)),
  });
  const damaged = entries.find(isDamaged)?.[0];
  if (damaged !== undefined) throw refuse(`is damaged: the entry ${damaged} is not a complete key`);
  const { key, ...others } = Object.fromEntries(entries.filter(([, value]) => isSealKey(value)));
  if (key === undefined) throw refuse('has no seal key: its Secret has no entry "key"');
  requireNotedIds(text, { key, ...others }, refuse);
  return { name: metadata.name, keys: { key, ...others } };
}

/**
 * Throws if a key has another ID than the comment of {@link formatSealKeyFile} notes. A key with a typo is still a
 * valid key, so only that comment reveals it.
 */
function requireNotedIds(text: string, keys: KeyEntries, refuse: Refuse): void {
  for (const [, entry = '', id = ''] of text.matchAll(/^ *# (key|previous) has the ID ([0-9a-f]{8})[ \t]*$/gm)) {
    const key = keys[entry];
    if (key === undefined || digestOf(key) === id) continue;
    const hint = `${ANOTHER_COPY} If you have replaced that key on purpose, delete the comment.`;
    throw refuse(`is damaged: the entry ${entry} has the ID ${digestOf(key)}, but its comment names ${id}`, hint);
  }
}

/**
 * Whether an entry with the name of a key has no valid key, or not the one it names. Other entries need not be keys.
 */
function isDamaged([name, value]: readonly [string, Buffer]): boolean {
  if (name === 'key' || name === 'previous') return !isSealKey(value);
  return new RegExp(`^${RETIRED_PREFIX}[0-9a-f]{8}$`).test(name) && name !== RETIRED_PREFIX + digestOf(value);
}

const ANOTHER_COPY = 'Name the file that kubectl openbao seal-key save wrote, or another copy of it.';

type Refuse = (problem: string, hint?: string) => Failure;

/** The key in a file without a manifest. Earlier recovery cards had the user keep the base64 of `data.key`. */
function bareKey(bytes: Buffer, text: string, refuse: Refuse): Buffer {
  const decoded = fromBase64(text);
  if (isSealKey(decoded)) return decoded;
  // Text of 32 or 43 characters is more likely a file that was cut off.
  const isRaw = bytes.length === 32 && !isUtf8(bytes);
  if (isRaw || /^[0-9a-f]{64}$/i.test(text)) return isRaw ? bytes : Buffer.from(text);
  throw refuse('is neither the manifest of a Secret nor a seal key');
}

/** Decodes base64. The result is empty unless all of the text is base64: Node.js would skip what is not. */
function fromBase64(text: string): Buffer {
  const compact = text.replaceAll(/\s/g, '');
  const bytes = Buffer.from(compact, 'base64');
  return bytes.toString('base64') === compact ? bytes : Buffer.alloc(0);
}

const entriesSchema = z.record(z.string(), z.string()).catch({});
const secretSchema = z.object({
  kind: z.literal('Secret'),
  metadata: z.object({ name: z.string().min(1) }),
  data: entriesSchema,
  stringData: entriesSchema,
});
const listSchema = z.object({ items: z.array(z.unknown()) });

function onlySecret(text: string, refuse: Refuse): z.output<typeof secretSchema> {
  const objects = objectsIn(text, refuse);
  if (objects.some((object) => z.object({ sops: z.object({}) }).safeParse(object).success))
    throw refuse('is encrypted with SOPS', 'Decrypt it first.');
  const secrets = objects.flatMap((object) => secretSchema.safeParse(object).data ?? []);
  const [only, ...others] =
    secrets.length > 1 ? secrets.filter(({ metadata }) => metadata.name.endsWith('-unseal-key')) : secrets;
  if (only !== undefined && others.length === 0) return only;
  if (secrets.length === 0) throw refuse('is cut off, or is not a Secret: it lacks "kind: Secret" or a name');
  const names = secrets.map(({ metadata }) => metadata.name).join(', ');
  throw refuse(`has several Secrets: ${names}`, 'Copy the one with the seal key into a file of its own.');
}

function objectsIn(text: string, refuse: Refuse): unknown[] {
  // The parser's messages and warnings quote the content.
  const documents = parseAllDocuments(text, { schema: 'failsafe', logLevel: 'silent' });
  const [error] = documents.flatMap(({ errors }) => errors);
  const invalid = 'is cut off or damaged: it is not valid YAML or JSON';
  if (error !== undefined) throw refuse(`${invalid} (line ${error.linePos?.[0].line ?? 1})`);
  try {
    return documents
      .map((document) => document.toJS() as unknown)
      .flatMap((object) => listSchema.safeParse(object).data?.items ?? [object]);
  } catch {
    throw refuse(invalid);
  }
}
