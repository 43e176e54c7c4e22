import process from 'node:process';
import { type UnsealKeySource, unsealKeySource } from '../../api/unseal-keys.ts';
import type { BackupFacts } from '../../archive/facts.ts';
import { warning } from '../../base/words.ts';
import { machineSettings, requireMachineSettings, requireSealSettings, sealSettings } from '../config/sandbox.ts';
import { ambiguousFiles, replacedOptions } from '../config/sandbox-seal.ts';
import { readFactsAndKeys } from '../inspect/snapshot-facts.ts';
import type { MachineSettings, SandboxSettings, SealSettings, SettingsFor } from '../operations/open-settings.ts';
import type { SnapshotReader } from '../repository/snapshot-reader.ts';
import type { CommandInput } from './command.ts';
import { containerCommand } from './container-command.ts';

/** Where a command gets unseal keys. */
export interface KeyOptions {
  /** Whether it asks on a terminal at all. */
  readonly mayAsk?: boolean;
  /** A source of unseal keys to use in place of the file and the terminal. */
  readonly unsealKeys?: UnsealKeySource | undefined;
}

/**
 * Reads the seal or the unseal keys of a command's backups. Call it once for a command, so that it asks for unseal keys
 * only once.
 * @throws {Failure} `config` at once for what is wrong whichever backup is opened
 */
export function sealSettingsFor(
  input: CommandInput,
  { mayAsk = true, unsealKeys }: KeyOptions = {},
): SettingsFor<SealSettings> {
  const { settings, env, signal } = input;
  requireSealSettings(settings, env);
  const source = unsealKeys ?? unsealKeySource(settings.unsealKeysFile, mayAsk ? process : undefined, input);
  return async (facts, reader, asking) => {
    const given = sealSettings(settings, env, facts);
    const keys: UnsealKeySource = (threshold) => source(threshold, asking);
    const { seal } = given;
    if (seal === undefined) return { ...given, ...(await unsealKeysFor(facts, reader, keys, signal)) };
    if (settings.jobName === undefined && settings.sealFile !== undefined) {
      const warnings = [...ambiguousFiles(seal, settings.sealFile), ...replacedOptions(seal, given.env)];
      for (const line of warnings) input.log(warning(line));
    }
    return given;
  };
}

/** As {@link sealSettingsFor}, for a command that always starts a sandbox. */
export function sandboxSettingsFor(input: CommandInput, keys: KeyOptions = {}): SettingsFor<SandboxSettings> {
  const sealFor = sealSettingsFor(input, keys);
  requireMachineSettings(input.settings, input.env);
  return async (facts, reader) => {
    // First, so that the user does not enter unseal keys in vain.
    const machine = machineSettings(input.settings, input.env, facts);
    return onMachine(input, machine, await sealFor(facts, reader));
  };
}

/** The settings of a sandbox, with the advice for a machine that cannot run any. */
export function onMachine(input: CommandInput, machine: MachineSettings, seal: SealSettings): SandboxSettings {
  const sandbox = { ...machine, ...seal, progress: input.progress };
  if (input.settings.jobName !== undefined) return sandbox;
  return { ...sandbox, containerCommand: () => containerCommand(input, sandbox, process) };
}

async function unsealKeysFor(
  { key, seal }: BackupFacts,
  reader: SnapshotReader,
  source: UnsealKeySource,
  signal: AbortSignal,
): Promise<Pick<SealSettings, 'threshold' | 'unsealKeys' | 'stored'>> {
  // No manifest has the threshold, and an adopted one lacks the type of seal too.
  if (!['shamir', 'unknown'].includes(seal.type)) return {};
  const { facts, stored } = await readFactsAndKeys(key, await reader.read(key, signal));
  if (facts.shares === undefined) return {};
  const threshold = Number.parseInt(facts.shares);
  return { threshold, unsealKeys: await source(threshold), stored };
}
