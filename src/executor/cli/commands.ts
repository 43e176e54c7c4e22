import type { Command } from './command.ts';

/** A command that reads backups, with `--as-of`. */
async function readsAsOf(command: Command): Promise<Command> {
  return (await import('./as-of.ts')).withAsOf(command);
}

/** The commands by their names. A run loads only its own, since startup is most of the time of a small backup. */
export const COMMANDS: ReadonlyMap<string, () => Promise<Command>> = new Map([
  ['backup', async () => (await import('./commands/backup.ts')).backupCommand],
  ['list', async () => readsAsOf((await import('./commands/list.ts')).listCommand)],
  ['verify', async () => readsAsOf((await import('./commands/verify.ts')).verifyCommand)],
  ['rehearse', async () => readsAsOf((await import('./commands/rehearse.ts')).rehearseCommand)],
  ['browse', async () => readsAsOf((await import('./commands/browse.ts')).browseCommand)],
  ['changes', async () => readsAsOf((await import('./commands/changes.ts')).changesCommand)],
  ['recover', async () => readsAsOf((await import('./commands/recover.ts')).recoverCommand)],
  ['compare', async () => readsAsOf((await import('./commands/compare.ts')).compareCommand)],
  ['restore', async () => readsAsOf((await import('./commands/restore.ts')).restoreCommand)],
  ['generate-root', async () => (await import('./commands/generate-root.ts')).generateRootCommand],
  ['copy', async () => readsAsOf((await import('./commands/copy.ts')).copyCommand)],
  ['prune', async () => (await import('./commands/prune.ts')).pruneCommand],
  ['check', async () => (await import('./commands/check.ts')).checkCommand],
  ['check-isolation', async () => (await import('./commands/check-isolation.ts')).checkIsolationCommand],
  [
    'read-audit-devices',
    async () => readsAsOf((await import('./commands/read-audit-devices.ts')).readAuditDevicesCommand),
  ],
]);
