import process from 'node:process';
import { unsealKeySource, type UnsealKeySource } from '../../api/unseal-keys.ts';
import { warning } from '../../base/words.ts';
import type { BackupFacts } from '../../archive/facts.ts';
import { sandboxSettings } from '../config/sandbox.ts';
import { ambiguousFiles, replacedOptions } from '../config/sandbox-seal.ts';
import { readSnapshotFacts } from '../inspect/snapshot-facts.ts';
import type { SandboxSettings, SettingsFor } from '../operations/open-backup.ts';
import type { SnapshotReader } from '../repository/snapshot-reader.ts';
import type { CommandInput } from './command.ts';
import { containerCommand } from './container-command.ts';

/**
 * Reads the settings of a command's sandboxes, with the advice for a machine that cannot run any. Call it once for a command, so that
 * it asks for unseal keys only once.
 * @throws {Failure} `config` at once for what is wrong whichever backup is opened
 */
export function sandboxSettingsFor(input: CommandInput): SettingsFor {
  const { settings, env, signal } = input;
  sandboxSettings(settings, env);
  const source = unsealKeySource(settings.unsealKeysFile, process, signal);
  return async (facts, reader) => {
    const sandbox = sandboxSettings(settings, env, facts);
    const { seal } = sandbox;
    const keys = seal === undefined ? await unsealKeysFor(facts, reader, source, signal) : {};
    if (settings.jobName !== undefined) return { ...sandbox, ...keys };
    if (seal !== undefined && settings.sealFile !== undefined) {
      const warnings = [...ambiguousFiles(seal, settings.sealFile), ...replacedOptions(seal, sandbox.env)];
      for (const line of warnings) input.log(warning(line));
    }
    return { ...sandbox, ...keys, containerCommand: () => containerCommand(input, sandbox, process) };
  };
}

async function unsealKeysFor(
  facts: BackupFacts,
  reader: SnapshotReader,
  source: UnsealKeySource,
  signal: AbortSignal,
): Promise<Pick<SandboxSettings, 'threshold' | 'unsealKeys'>> {
  // No manifest has the threshold, and an adopted one lacks the type of seal too.
  if (!['shamir', 'unknown'].includes(facts.seal.type)) return {};
  const { shares } = await readSnapshotFacts(facts.key, await reader.read(facts.key, signal));
  if (shares === undefined) return {};
  const threshold = Number.parseInt(shares);
  return { threshold, unsealKeys: await source(threshold) };
}
