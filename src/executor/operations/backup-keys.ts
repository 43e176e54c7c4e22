/** From the seal or the unseal keys of a backup to the keys that the reader takes. */
import { keysDoNotOpen, type UnsealKeys } from '../../api/unseal-keys.ts';
import type { VerifiedArchive } from '../../archive/archive.ts';
import { type BackupFacts, requireFacts } from '../../archive/facts.ts';
import { sealKeyId } from '../../archive/seal.ts';
import { asFailure } from '../../base/failure.ts';
import { words } from '../../base/words.ts';
import { openCore, type OpenedCore } from '../../reader/core.ts';
import { UnknownLayout } from '../../reader/failures.ts';
import { decryptRootKey, KEYRING, type Keys, opensKeyring, STORED_ROOT_KEY } from '../../reader/keys.ts';
import { storedRootKeyIn } from '../../sandbox/core-entries.ts';
import type { Seal } from '../../sandbox/seal-configuration.ts';
import { staticKeysOf } from '../../sandbox/static-keys.ts';
import { wrongStaticKey } from '../../sandbox/wrong-key.ts';
import { type CoreEntries, readFactsAndKeys } from '../inspect/snapshot-facts.ts';
import type { SnapshotReader } from '../repository/snapshot-reader.ts';
import { type SandboxSettings, type SealSettings, withEitherSeal } from './open-settings.ts';

/** A backup, and where it is read from. */
export interface BackupToOpen {
  readonly facts: BackupFacts;
  readonly reader: SnapshotReader;
}

/** The keys of a backup. Those of a static seal may be wrong: only reading shows that. */
export interface FoundKeys {
  readonly keys: Keys;
  /** The settings with the seal that the keys are from. */
  readonly used: SealSettings;
  /** The IDs of static keys. */
  readonly ids?: readonly string[];
}

/** What finding keys needs. */
export interface KeyFinderInput {
  /**
   * The settings of a sandbox for a backup. It is called only when a temporary server is about to start.
   * @throws {Failure} `config` if this machine lacks the program or the room
   */
  readonly sandboxFor: (facts: BackupFacts, seal: SealSettings) => SandboxSettings;
  readonly signal: AbortSignal;
}

/**
 * Finds the keys of backups, and remembers the root keys for which it had to ask a seal, and the shares that it has
 * combined.
 */
export class KeyFinder {
  readonly #input: KeyFinderInput;
  readonly #rootKeys: Buffer[] = [];
  readonly #sealKeys: Buffer[] = [];

  constructor(input: KeyFinderInput) {
    this.#input = input;
  }

  /**
   * Finds the keys of a backup.
   * @param settings has a seal or unseal keys
   * @throws {Failure} `config` for wrong unseal keys, and `rehearsal-failed` if a seal does not open the backup; that
   * of the damage if it has any; {@link UnknownLayout}
   */
  async find(backup: BackupToOpen, settings: SealSettings): Promise<FoundKeys> {
    const { seal, unsealKeys, disabled } = settings;
    if (seal?.type === 'static' && disabled === undefined) return staticKeys(settings);
    const { signal } = this.#input;
    const stored = await this.#storedIn(backup, settings);
    const rootKey = stored.get(STORED_ROOT_KEY);
    const keyring = stored.get(KEYRING);
    if (rootKey === undefined || keyring === undefined)
      throw new UnknownLayout('has no stored root key or no keyring where they are expected');
    if (unsealKeys !== undefined) return { keys: await this.#combine(backup, unsealKeys, rootKey), used: settings };
    const known = this.#rootKeys.filter((key) => opensKeyring(keyring, key));
    if (known.length > 0) return { keys: { rootKeys: known }, used: settings };
    return withEitherSeal(settings, signal, async (used) =>
      seal?.type === 'static' ? provenStaticKeys(used, rootKey) : this.#migrate(backup, used),
    ).catch(async (error: unknown) => {
      if (asFailure(error).code === 'rehearsal-failed') await requireWhole(backup, signal);
      throw error;
    });
  }

  /**
   * Finds the keys of a backup, and proves them on its beginning. The rest is read only if they fail.
   * @throws {Failure} as {@link find}, also for a static seal
   */
  async prove(backup: BackupToOpen, settings: SealSettings): Promise<OpenedCore & FoundKeys> {
    const stored = await this.#storedIn(backup, settings);
    const { keys, used, ids = [] } = await this.find(backup, { ...settings, stored });
    const core = openCore(stored, keys);
    if (core !== undefined) return { ...core, keys, used };
    throw wrongStaticKey(await requireWhole(backup, this.#input.signal), ids);
  }

  async #storedIn({ facts: { key }, reader }: BackupToOpen, { stored }: SealSettings): Promise<CoreEntries> {
    return stored ?? (await readFactsAndKeys(key, await reader.read(key, this.#input.signal))).stored;
  }

  async #combine(backup: BackupToOpen, given: UnsealKeys, stored: Buffer): Promise<Keys> {
    const known = this.#sealKeys.filter((key) => decryptRootKey(stored, key) !== undefined);
    if (known.length > 0) return { sealKeys: known };
    const { signal } = this.#input;
    const { combineShares } = await import('../../reader/shamir.ts');
    const combined = await combineShares(given, stored, signal);
    if (combined === undefined) {
      await requireWhole(backup, signal);
      throw keysDoNotOpen(given);
    }
    this.#sealKeys.push(combined.sealKey);
    return { sealKeys: [combined.sealKey] };
  }

  async #migrate({ facts, reader }: BackupToOpen, used: SealSettings): Promise<FoundKeys> {
    const { sandboxFor, signal } = this.#input;
    const { migrateAlone } = await import('../../sandbox/migrate-alone.ts');
    const seal = used.seal as Seal;
    const chunks = () => reader.read(facts.key, signal);
    // The server gets only the keys, so it needs no room for the data.
    const { entries, unsealKey } = await Promise.try(() =>
      migrateAlone({ ...sandboxFor({ ...facts, bytes: 0 }, used), seal, chunks, signal }),
    ).catch((error: unknown) => {
      const failure = asFailure(error);
      if (failure.code !== 'config') throw error;
      const message = words`a temporary server has to ask the ${seal.type} seal for the root key: ${failure.words}`;
      throw failure.with({ message, cause: error });
    });
    const stored = storedRootKeyIn(entries);
    const rootKey = stored && decryptRootKey(stored, Buffer.from(unsealKey, 'hex'));
    if (rootKey === undefined) throw new UnknownLayout('has a root key that its server stores in an unknown way');
    this.#rootKeys.push(rootKey);
    return { keys: { rootKeys: [rootKey] }, used };
  }
}

function staticKeys(used: SealSettings): Required<FoundKeys> {
  const keys = used.seal === undefined ? [] : staticKeysOf(used.seal, used.env);
  return { keys: { sealKeys: keys.map(({ bytes }) => bytes) }, used, ids: keys.map(({ id }) => id) };
}

/**
 * Returns the keys of a static seal, and fails unless one of them decrypts the stored root key. Beside a disabled seal,
 * only that shows which of the two seals opens a backup.
 */
function provenStaticKeys(used: SealSettings, stored: Buffer): FoundKeys {
  const found = staticKeys(used);
  if (found.keys.sealKeys?.some((key) => decryptRootKey(stored, key) !== undefined)) return found;
  throw wrongStaticKey({ sealKeyId: sealKeyId(stored) }, found.ids);
}

/** Verifies a whole backup, since damage to the stored keys looks like a wrong key. */
async function requireWhole({ facts, reader }: BackupToOpen, signal: AbortSignal): Promise<VerifiedArchive> {
  const archive = await reader.verify(facts.key, { signal });
  requireFacts(facts, archive);
  return archive;
}
