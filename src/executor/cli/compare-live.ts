/** `compare BACKUP live`. */
import process from 'node:process';
import { nameOf } from '../../archive/backup-names.ts';
import { sideOf } from '../../archive/facts.ts';
import { withWaysBack } from '../../recovery/views/describe-losses.ts';
import { describePreview } from '../../recovery/views/describe-preview.ts';
import { clusterAccess } from '../config/server.ts';
import { loginCredentials, requireLoginSettings } from '../config/server-login.ts';
import { snapshotLimits } from '../config/snapshot-limits.ts';
import { hasSealableNamespaces, keyChangesOf } from '../inspect/key-changes.ts';
import { readSideAndKeys } from '../inspect/snapshot-facts.ts';
import { liveSnapshot } from '../operations/live-snapshot.ts';
import type { BackupToOpen } from '../operations/open-backup.ts';
import { beginLiveData } from '../operations/preview/live-data.ts';
import { previewRestore, requireReadable } from '../operations/preview/preview.ts';
import { backupOpener } from './backup-opener.ts';
import type { CommandInput, CommandResult } from './command.ts';
import { type LiveSource, readPluginInput } from './plugin-input.ts';
import { wayReaderOf } from './way-reader.ts';

/**
 * Where the live data comes from: the plugin, or the servers of the settings.
 * @throws {Failure} `config` at once if their address or the login is wrong
 */
export async function liveSourceOf({ settings, options, env, log, signal }: CommandInput): Promise<LiveSource> {
  if (options.liveFromStdin === true) return readPluginInput(process);
  const cluster = clusterAccess(settings, { env, log, needsAddress: true });
  const credentials = () => loginCredentials(settings, env);
  requireLoginSettings(settings, env);
  const servers = { cluster, credentials, limits: snapshotLimits(settings) };
  return {
    snapshot: () => liveSnapshot(servers, signal),
    [Symbol.dispose]: () => undefined,
  };
}

/** Shows what a restore of a backup would change, and the keys that it would put back. */
export async function compareWithLive(
  input: CommandInput,
  backup: BackupToOpen,
  { snapshot, unsealKeys }: LiveSource,
): Promise<CommandResult> {
  const name = nameOf(backup.facts.key);
  const opener = backupOpener(input, { unsealKeys });
  const proven = requireReadable(await opener.tryKeys(backup));
  const { side, stored } = await readSideAndKeys(backup.facts, backup.reader, input.signal);
  input.log(`comparing ${name} with the live data`);
  await using live = await beginLiveData(snapshot());
  const { preview, archive } = await previewRestore(proven, live, opener);
  const keys = keyChangesOf({
    backup: {
      ...side,
      clusterId: preview.clusters?.backup,
      entries: stored,
      hasSealableNamespaces: hasSealableNamespaces(archive),
    },
    live: { ...sideOf(live.facts), entries: live.stored, clusterId: preview.clusters?.live },
    isForced: false,
  });
  const text = withWaysBack(describePreview(preview, name, keys), preview, wayReaderOf(input, backup.facts));
  return { data: { preview, keys }, text };
}
