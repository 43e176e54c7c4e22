import { machineSettings, requireMachineSettings } from '../config/sandbox.ts';
import { BackupOpener } from '../operations/open-backup.ts';
import type { CommandInput, CommandResult } from './command.ts';
import { type KeyOptions, onMachine, sealSettingsFor } from './sandbox-settings.ts';

/**
 * Opens the backups of a command that has `OPEN_SETTINGS`. Call it once for a command: it keeps the keys that were
 * entered or found.
 * @throws {Failure} `config` at once for what is wrong whichever backup is opened
 */
export function backupOpener(input: CommandInput, keys: KeyOptions = {}): BackupOpener {
  const { settings, env, log, progress, signal } = input;
  const sealFor = sealSettingsFor(input, keys);
  const usesSandbox = settings.sandbox === true;
  if (usesSandbox) requireMachineSettings(settings, env);
  return new BackupOpener({
    sealFor,
    sandboxFor: (facts, seal) => onMachine(input, machineSettings(settings, env, facts), seal),
    usesSandbox,
    log,
    progress,
    signal,
  });
}

/** A result whose report also has the notes of an opener. The plugin sees only the report. */
export function withNotesOf({ notes }: BackupOpener, result: CommandResult): CommandResult {
  if (notes.length === 0) return result;
  return { ...result, data: { ...result.data, sandboxNotes: notes } };
}
