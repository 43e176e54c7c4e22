/** Starts sandboxes with the user's seal or unseal keys. */
import { NeedsUnsealKeys, NO_KEYS } from '../../api/unseal-keys.ts';
import { toleratedWarning, type VerifiedArchive } from '../../archive/archive.ts';
import { about } from '../../archive/backup-names.ts';
import type { BackupFacts } from '../../archive/facts.ts';
import { Failure } from '../../base/failure.ts';
import { flag, warning, type Words, words } from '../../base/words.ts';
import type { SandboxAccess } from '../../sandbox/engines.ts';
import type { Sandbox, SandboxInput } from '../../sandbox/sandbox.ts';
import { type SandboxSettings, type SealSettings, withEitherSeal } from './open-settings.ts';

/**
 * Starts a sandbox with the seal of the settings or, failing that, the disabled one.
 * @returns also the settings that opened it
 * @throws {Failure} as `openSandbox`, of the first seal
 */
export async function openWithEitherSeal(
  settings: SandboxSettings,
  input: Omit<SandboxInput, keyof SandboxSettings>,
): Promise<{ readonly sandbox: Sandbox; readonly used: SandboxSettings }> {
  // The import is late, because most runs of recover and compare start no sandbox.
  const { openSandbox } = await import('../../sandbox/sandbox.ts');
  return withEitherSeal(settings, input.signal, async (used) => ({
    sandbox: await openSandbox({ ...used, ...input }),
    used,
  }));
}

/** A snapshot to look into. */
export interface SandboxVisit extends Pick<SandboxInput, 'chunks' | 'signal'> {
  readonly facts: BackupFacts;
  readonly settings: SandboxSettings;
  /** Rewords the failure of a sandbox that does not start. */
  readonly explain?: (error: unknown) => never;
  /** Gets the verified snapshot and the seal that has opened it, before any request. It throws to refuse them. */
  readonly accept?: (archive: VerifiedArchive, used: SandboxSettings) => void;
}

/** A sandbox that takes requests. */
export interface UnsealedSandbox extends Pick<Sandbox, 'plugins' | 'readAuditDevices'> {
  readonly access: SandboxAccess;
  readonly clusterId: string;
}

/**
 * Opens a snapshot in a sandbox, calls `use`, and closes the sandbox. The error of a request quotes the server's log.
 * @throws {Failure} as {@link openWithEitherSeal} and {@link keysMissing}
 */
export async function withUnsealedSandbox<T>(
  { facts, settings, chunks, explain, accept, signal }: SandboxVisit,
  use: (sandbox: UnsealedSandbox) => Promise<T>,
): Promise<T> {
  const input = { chunks, isQuick: true, onStage: () => undefined, signal };
  const { sandbox, used } = await openWithEitherSeal(settings, input).catch(explain);
  try {
    const { archive, node, open, plugins, readAuditDevices } = sandbox;
    accept?.(archive, used);
    if (open === undefined) throw keysMissing(facts, settings);
    const access = { node, token: open.token, signal };
    return await use({ access, clusterId: open.clusterId, plugins, readAuditDevices }).catch(sandbox.quoteLog);
  } finally {
    await sandbox.close();
  }
}

/** @throws {Failure} {@link keysMissing}, unless the settings have a seal or unseal keys */
export function requireSealOrKeys(facts: BackupFacts, settings: SealSettings): void {
  if ((settings.seal ?? settings.unsealKeys) === undefined) throw keysMissing(facts, settings);
}

/** The failure for a snapshot for which neither a seal nor unseal keys were given. */
export function keysMissing({ key, seal }: BackupFacts, { threshold }: SealSettings): Failure {
  if (threshold !== undefined) return new NeedsUnsealKeys(key, threshold);
  return new Failure(
    'config',
    about(key, words`needs the ${seal.type} seal of the cluster, and ${flag('seal-file')} is missing`),
    {
      hint:
        'Name the configuration file of the servers, which has the stanza seal. ' +
        'Unseal and recovery keys do not open such a backup.',
      reason: NO_KEYS,
    },
  );
}

/** Says if a saved file is not as OpenBao wrote it. */
export function warnOfForm(archive: VerifiedArchive, log: (line: Words) => void): void {
  const oddity = toleratedWarning(archive);
  if (oddity !== undefined) log(warning(oddity));
}
