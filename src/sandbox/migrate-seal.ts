import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { SERVER_ENV } from '../api/sandbox.ts';
import { WRONG_KEYS } from '../api/unseal-keys.ts';
import { asFailure, Failure } from '../base/failure.ts';
import { byPlace, field, flag, type Words, words } from '../base/words.ts';
import { makeRootToken } from '../openbao/root-token.ts';
import { KEY_ENTRIES, readCoreEntries } from './core-entries.ts';
import { initializeWithSeal, sendSnapshot, takeSandboxSnapshot } from './requests.ts';
import { snapshotOf } from './rewrite-backup.ts';
import { type Seal, SEAL_NOT_INCLUDED, sealStanzas } from './seal-configuration.ts';
import {
  PROGRAM_SETTING,
  quoteLogOf,
  type Server,
  type ServerInput,
  startServer,
  waitUntilActive,
  waitUntilStored,
} from './server.ts';
import { ANY_KEY_HINT } from './wrong-key.ts';

/** The encrypted root key, and the type of its seal. */
const SEAL_ENTRIES = ['hsm/barrier-unseal-keys', 'seal-config'];

/** What lets a sandbox open a backup without the seal of its cluster. */
export interface MigratedSeal {
  /** Entries of `state.bin` that replace those of the backup. */
  readonly entries: Buffer;
  readonly unsealKey: string;
}

/** A seal, and the backup whose root key it decrypts. */
export interface MigrationInput extends Omit<ServerInput, 'stanzas'> {
  /** Leaves the decryption to the migration, which saves five seconds. */
  readonly isQuick?: boolean | undefined;
  readonly seal: Seal;
  readonly chunks: () => Promise<AsyncIterable<Buffer>>;
}

/**
 * Decrypts a backup's root key with the cluster's seal, and encrypts it with a new Shamir key. This uses OpenBao's own
 * seal migration, so it works for every built-in or plugin seal. The cluster and the backup do not change.
 * @throws {Failure} `rehearsal-failed` if the seal cannot be reached, and with the reason {@link WRONG_KEYS} if it
 * does not decrypt the key; or a failure of the store or backup
 */
export async function migrateSeal(input: MigrationInput): Promise<MigratedSeal> {
  const { folder, signal } = input;
  const keys = await readCoreEntries(await input.chunks(), KEY_ENTRIES);
  const seal = await withPluginFolder(input.seal, folder);
  const withServer = async <T>(options: Seal['options'], work: (server: Server) => Promise<T>): Promise<T> => {
    const stanzas = sealStanzas({ ...seal, options });
    await using server = await startServer({ ...input, stanzas });
    return await work(server).catch(quoteLogOf(server));
  };
  try {
    const unsealKey = await withServer(seal.options, (server) => restoreKeys(server, keys, input));
    const disabled = { ...seal.options, disabled: 'true' };
    const entries = await withServer(disabled, (server) => migrate(server, unsealKey, signal));
    return { entries, unsealKey };
  } catch (error) {
    signal.throwIfAborted();
    throw sealFailure(seal, asFailure(error));
  }
}

/** The failure of a migration. It distinguishes a seal with another key from one that could not be asked. */
function sealFailure({ type }: Seal, cause: Failure): Failure {
  const message = words`the ${type} seal did not unseal the backup: ${cause.words}`;
  if (cause.reason === WRONG_KEYS)
    return new Failure('rehearsal-failed', message, { cause, reason: WRONG_KEYS, hint: ANY_KEY_HINT });
  if (LACKS_SEAL.test(cause.message))
    return new Failure('rehearsal-failed', message, { cause, reason: SEAL_NOT_INCLUDED, hint: missingSealHint(type) });
  return new Failure('rehearsal-failed', message, {
    cause,
    hint:
      'Check that the executor reaches the seal, ' +
      'and that its credentials or workload identity may encrypt and decrypt with the seal key. ' +
      'The seal does not get the login to the store or to the cluster: give it a variable with a prefix, ' +
      `such as ${SERVER_ENV}VAULT_TOKEN.`,
  });
}

/** What OpenBao from 2.6 on, earlier versions, and Vault print for a type of seal that they do not include. */
const LACKS_SEAL = /unknown wrapper|unknown KMS type|has PKCS#11 disabled|requires the Vault Enterprise HSM binary/i;

function missingSealHint(type: string): Words {
  const ofExternal = field('spec.backup.rehearsal.sealSecretRef');
  const plugin = byPlace({
    kubernetes: words`in ${field('spec.unseal.plugin')}, or for external servers in the Secret of ${ofExternal}`,
    machine: words`with its stanza plugin "kms" in ${flag('seal-file')}, and its folder in ${flag('plugin-dir')}`,
  });
  const program = words`Set ${PROGRAM_SETTING} to one that includes it`;
  return words`The sandbox's program lacks the ${type} seal. ${program}, or add the seal's plugin ${plugin}.`;
}

/** OpenBao needs an existing folder for plugin downloads. The configured one may exist only on the members' volumes. */
async function withPluginFolder(seal: Seal, folder: string): Promise<Seal> {
  const { plugin_directory: given } = seal.pluginSettings;
  const plugins = typeof given === 'string' && existsSync(given) ? resolve(given) : join(folder, 'plugins');
  await mkdir(plugins, { recursive: true });
  return { ...seal, pluginSettings: { ...seal.pluginSettings, plugin_directory: plugins } };
}

/**
 * Gives an empty server the keys of the backup, and waits until it has them.
 * @returns its recovery key
 */
async function restoreKeys(server: Server, keys: Buffer, { isQuick, signal }: MigrationInput): Promise<string> {
  const { token, key, clusterId: initialId, recovery } = await initializeWithSeal(server, signal);
  await sendSnapshot(server.node, token, snapshotOf(Buffer.concat([keys, recovery])), signal);
  await (isQuick === true ? waitUntilStored : waitUntilActive)(server, initialId, signal);
  return key;
}

/** Makes the recovery key of a server whose seal is disabled its unseal key. */
async function migrate(server: Server, key: string, signal: AbortSignal): Promise<Buffer> {
  await server.node.request('PUT', 'sys/unseal', { body: { key, migrate: true }, signal }).catch((error: unknown) => {
    // The seal has just decrypted the empty server's root key, so a refusal is about the root key of the backup.
    const failure = asFailure(error);
    throw failure.httpStatus === undefined ? error : failure.with({ reason: WRONG_KEYS });
  });
  await waitUntilActive(server, undefined, signal);
  const token = await makeRootToken(server.node, [key], signal);
  return await readCoreEntries(await takeSandboxSnapshot(server.node, token, signal), SEAL_ENTRIES);
}
