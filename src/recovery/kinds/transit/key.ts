import * as z from 'zod';
import { UnreadableEntry, type Values } from '../../../archive/opened-backup.ts';
import { parseJson } from '../../../base/json.ts';
import { isRefusedFor, Refused } from '../../../openbao/refusal.ts';
import { readHealth } from '../../live/identity.ts';
import { ignoreForbidden } from '../../live/permissions.ts';
import { isEmptyFolder, requestServer } from '../../live/requests.ts';
import type { ItemKind, ItemTarget } from '../kind.ts';
import { hideServerText, PLAIN_NAME, requestLive } from '../requests.ts';
import { textOf } from '../stored-text.ts';
import { compareKey, compareRestored } from './compare.ts';
import { apiFields, type Entries, entriesSchema, isMlDsa, parseKey, restorable } from './stored.ts';
import { findUnusableKeys } from './trial.ts';

const POLICY = 'policy/';

/** The keys of a transit engine. They come back through its endpoint `restore`, which refuses a name that exists. */
export const transitKey: ItemKind<Entries> = {
  noun: ['transit key', 'transit keys'],
  types: ['transit'],
  folder: 'keys/',
  // `restore` takes other names too, but such a key can be neither used nor deleted.
  names: PLAIN_NAME,
  schema: entriesSchema,
  hasPrivateKeys: true,
  limitsOf: () =>
    'If a transit key was rotated after the backup, those versions are not back, ' +
    'and a rotation gives their numbers to other versions.',
  list: async ({ storage }) => {
    const keys = new Map<string, Values>();
    for (const entry of storage.keys.filter((each) => each.startsWith(POLICY))) {
      const name = entry.slice(POLICY.length);
      // The engine makes `import/wrapping-key` for itself, and no endpoint takes it back.
      if (!name.includes('/')) keys.set(name, apiFields(await textOf(storage, entry)) ?? { damaged: true });
    }
    return keys;
  },
  read: async ({ storage }, name) => {
    if (!PLAIN_NAME.test(name)) throw new UnreadableEntry('no endpoint for keys accepts its name');
    const entries = {
      policy: await textOf(storage, POLICY + name),
      archive: await textOf(storage, `archive/${name}`),
    };
    parseKey(entries);
    return entries;
  },
  createdAt: (content) => {
    // After a trim, the oldest version is not the first.
    const first = parseKey(content).versions.find(({ number }) => number === 1);
    return first && first.created * 1_000;
  },
  rights: ({ name }) => [['update', `restore/${name}`]],
  compare: (target, { name, content }) => compareKey(target, name, parseKey(content)),
  write: async (target, { name, content }) => {
    const key = parseKey(content);
    const backup = restorable(content, (await readHealth(target.live)) ?? key);
    await requestLive(target, 'POST', `restore/${name}`, { backup }).catch(explainRefusal);
    if (isMlDsa(key.type)) await reloadEngine(target);
  },
  readBack: (target, { name, content }) => compareRestored(target, name, parseKey(content)),
  defectsOf: (target, items) =>
    findUnusableKeys(
      target,
      items.map(({ name, content }) => ({ name, key: parseKey(content) })),
    ),
};

/** OpenBao 2.7 keeps a restored ML-DSA key in memory without its signer, and panics at each signature. */
async function reloadEngine({ live, namespace, mount }: ItemTarget): Promise<void> {
  const body = { mounts: [mount] };
  await requestServer(live, 'POST', `${namespace}sys/plugins/reload/backend`, { body }).catch(ignoreForbidden);
}

const configSchema = z.object({ disable_upsert: z.boolean() });

/**
 * `config/keys`, unless it is the default. It keeps `encrypt` from creating a key in the place of one that is not back
 * yet.
 */
export const transitConfig: ItemKind<z.output<typeof configSchema>> = {
  noun: ['transit setting', 'transit settings'],
  types: ['transit'],
  folder: 'config/',
  names: /^keys$/,
  isEngineSetting: true,
  schema: configSchema,
  list: async ({ storage }) => {
    const config = configSchema.safeParse(parseJson(await textOf(storage, 'config/keys'))).data;
    return new Map(config?.disable_upsert ? [['keys', config]] : []);
  },
  read: () => Promise.resolve({ disable_upsert: true }),
  rights: () => [['update', 'config/keys']],
  compare: async (target, { content }) => {
    const found = configSchema.parse(await requestLive(target, 'GET', 'config/keys'));
    if (found.disable_upsert === content.disable_upsert) return { state: 'same' };
    const details = ['disable_upsert: false now, true in the backup'];
    // In the backup's own engine, or one that has keys, the default may be a choice that applications rely on.
    const keys = `${target.namespace}${target.mount}keys/`;
    const isEmpty = target.isOwn !== true && (await isEmptyFolder(target.live, keys).catch(ignoreForbidden));
    return isEmpty ? { state: 'missing', details } : { state: 'changed', found, details };
  },
  write: async (target, { content }) => {
    await requestLive(target, 'POST', 'config/keys', content);
  },
};

function explainRefusal(error: unknown): never {
  if (isRefusedFor(error, 'key-exists'))
    hideServerText(error, ['a key of this name was created meanwhile, and it stays', 'Run the command again.']);
  if (isRefusedFor(error, 'string-too-long') || (error instanceof Refused && error.httpStatus === 413))
    hideServerText(error, [
      'the key has more versions than fit into one request',
      'Raise max_json_string_value_length (Vault) or max_request_size in the listener, or the limit of a proxy.',
    ]);
  hideServerText(error);
}
