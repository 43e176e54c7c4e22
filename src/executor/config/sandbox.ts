import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { programName } from '../../api/product.ts';
import { SPACE_FACTOR } from '../../api/sandbox.ts';
import type { Settings } from '../../api/settings.ts';
import { type BackupFacts, sideOf } from '../../archive/facts.ts';
import { fitOf } from '../../archive/fit.ts';
import { Failure } from '../../base/failure.ts';
import { byPlace, flag, joinWords, words } from '../../base/words.ts';
import type { ServerHealth } from '../../openbao/node.ts';
import { requireSandboxMemory, requireWorkSpace } from '../../sandbox/room.ts';
import type { Seal } from '../../sandbox/seal-configuration.ts';
import type { MachineSettings, SealSettings } from '../operations/open-settings.ts';
import { sandboxEnvironment } from './sandbox-environment.ts';
import { isKeyFile, type SealNeeds, sealOfKeyFile, withRetiredKeys } from './sandbox-keys.ts';
import { readSeal, requireAddress, requireReferences, requireType } from './sandbox-seal.ts';

/**
 * Reads the seal that opens a backup.
 * @param manifest of the backup, whose seal decides which one that is
 * @throws {Failure} `config`
 */
export function sealSettings(settings: Settings, env: NodeJS.ProcessEnv, manifest?: BackupFacts): SealSettings {
  const seal = sealFor(settings, env, manifest);
  const variables = sandboxEnvironment(settings, env, seal);
  // A Job goes on, so that the operator learns how far the backup gets. Only the backup decides which seal is needed.
  if (seal !== undefined && manifest !== undefined && settings.jobName === undefined) {
    requireType(seal, manifest.seal.type);
    requireAddress(seal, env, variables);
    requireReferences(seal, variables);
  }
  return { seal, env: variables, disabled: disabledSeal(settings, env, seal) };
}

/**
 * Finds the program and the folder of a sandbox.
 * @param manifest of the backup, whose size has to fit
 * @throws {Failure} `config`
 */
export function machineSettings(
  { serverBinary, workDir: folder = tmpdir() }: Settings,
  env: NodeJS.ProcessEnv,
  manifest?: BackupFacts,
): MachineSettings {
  const { bytes = 0 } = manifest ?? {};
  requireWorkSpace(folder, SPACE_FACTOR * bytes, 'a sandbox for this backup');
  requireSandboxMemory(bytes);
  return {
    program: serverBinary ?? findProgram(env.PATH ?? '', manifest),
    maker: manifest && programName(manifest.product, manifest.openbao.version),
    requireFit: manifest && ((server) => requireFit(manifest, server)),
    folder,
    bytes,
  };
}

/**
 * The disabled seal of the same type as the enabled one, if the configuration has one. No backup says which of two
 * seals of one type it needs.
 */
function disabledSeal(settings: Settings, env: NodeJS.ProcessEnv, enabled: Seal | undefined): SealSettings['disabled'] {
  const { sealFile } = settings;
  if (enabled === undefined || enabled.replacedBy !== undefined || sealFile === undefined) return undefined;
  if (isKeyFile(sealFile)) return undefined;
  const found = readSeal(sealFile, env, enabled.type, { isDisabled: true });
  const seal = found && { ...found, pluginSettings: enabled.pluginSettings };
  return seal && { seal, env: sandboxEnvironment(settings, env, seal) };
}

/**
 * Fails if the sandbox's program cannot use a backup. A sandbox has no data to lose, so it tries whatever a restore may
 * force.
 */
function requireFit(facts: BackupFacts, { product, version }: ServerHealth): void {
  const backup = sideOf(facts);
  const servers = { product, version };
  const fit = fitOf(backup, servers, { isForced: true });
  if (fit.fits) return;
  throw new Failure(
    'rehearsal-failed',
    `was made by ${programName(backup.product, backup.version)}, ` +
      `whose secrets engines ${programName(product, version)} does not see`,
    {
      hint: joinWords([
        'Use the product and version that made the backup: ',
        words`set ${byPlace({ kubernetes: 'spec.backup.rehearsal.image', machine: flag('server-binary') })}.`,
      ]),
    },
  );
}

/** Finds `bao` or `vault` on the PATH, and prefers the product that made the backup. */
function findProgram(path: string, manifest: BackupFacts | undefined): string {
  const found = (manifest?.product === 'vault' ? ['vault', 'bao'] : ['bao', 'vault'])
    .flatMap((name) => path.split(delimiter).map((folder) => join(folder, name)))
    .find((file) => existsSync(file));
  if (found !== undefined) return found;
  // Other systems cannot run a sandbox, and get the command for a container instead.
  if (process.platform !== 'linux') return 'bao';
  throw new Failure('config', '--server-binary is missing, and neither bao nor vault is on the PATH', {
    hint: 'Install the version of OpenBao that the cluster runs: the sandbox needs only its program.',
  });
}

function sealFor(
  { sealFile, pluginDir }: Settings,
  env: NodeJS.ProcessEnv,
  manifest: BackupFacts | undefined,
): Seal | undefined {
  const needs: SealNeeds = manifest?.seal ?? {};
  const { type } = needs;
  if (sealFile === undefined || type === 'shamir') return undefined;
  const seal = sealOfKeyFile(sealFile, needs) ?? withRetiredKeys(readSeal(sealFile, env, type), needs);
  if (seal === undefined && type !== undefined) {
    throw new Failure(
      'config',
      words`${flag('seal-file')}: ${sealFile} has no seal, but the backup needs its ${type} seal`,
      {
        hint: 'Name the file with the stanza seal, or the whole folder that the servers get as -config.',
      },
    );
  }
  if (seal === undefined || pluginDir === undefined) return seal;
  return { ...seal, pluginSettings: { ...seal.pluginSettings, plugin_directory: pluginDir } };
}

/**
 * Checks the settings of the seal, before a backup is chosen.
 * @throws {Failure} `config`, as {@link sealSettings}
 */
export function requireSealSettings(settings: Settings, env: NodeJS.ProcessEnv): void {
  sealSettings(settings, env);
}

/**
 * Checks that a sandbox has its program and its folder, before a backup is chosen.
 * @throws {Failure} `config`, as {@link machineSettings}
 */
export function requireMachineSettings(settings: Settings, env: NodeJS.ProcessEnv): void {
  machineSettings(settings, env);
}
