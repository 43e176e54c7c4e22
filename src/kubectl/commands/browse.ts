import type { Command } from 'commander';
import * as z from 'zod';
import type { Candidate } from '../../api/candidates.ts';
import { readNames } from '../../api/names.ts';
import { unsealKeySource } from '../../api/unseal-keys.ts';
import type { HelpText } from '../../base/help.ts';
import { warning } from '../../base/words.ts';
import { SNAPSHOT_PATH } from '../../openbao/snapshot.ts';
import { describeBrowsed, placeOf, type Browsed } from '../../recovery/browsed.ts';
import { readPermissions } from '../../recovery/live/permissions.ts';
import type { LiveServer } from '../../recovery/live/server.ts';
import { visibleNames } from '../../recovery/live/visible-names.ts';
import { execInSandboxPod, unreadableResult } from '../jobs/exec-executor.ts';
import { copyOption, keyWith, type CopyFlag } from '../jobs/use-copy.ts';
import type { Progress } from '../jobs/wait-for-job.ts';
import { withLiveServer } from '../live/session.ts';
import { findAppliedCluster } from '../state/find-cluster.ts';
import { clusterArgument, newCommand, type Context } from './context.ts';
import {
  asOfFlags,
  asOfOption,
  backupFlags,
  sandboxOption,
  unsealKeysOption,
  type AsOfFlag,
  type BackupFlags,
  type OpenFlags,
} from './flags.ts';
import { administratorLogin } from './recover-login.ts';
import type { BackupSource } from './recover.ts';
import { repeatCommand } from './repeat.ts';

/** The flags of `browse`. */
export interface BrowseOptions extends AsOfFlag, BackupFlags, CopyFlag, OpenFlags {
  readonly recursive?: boolean | undefined;
}

const HELP: HelpText = {
  details: `Without PATH, lists the namespaces, secrets engines, auth methods and policies of a backup, and with PATH the names below it. Values are never shown. A token with read on ${SNAPSHOT_PATH} sees all names, and any other those that it may list. Without a token, it logs in as the administrator.`,
  examples: [
    { comment: 'What does the latest backup have?', command: 'kubectl openbao browse' },
    {
      comment: 'Which secrets did a folder have before it was deleted?',
      command: 'kubectl openbao browse secret/app/ --recursive --before 2026-12-18T09:30:00Z',
    },
  ],
};

/** The executor's warnings about the choice of the backup. */
const notesSchema = z.array(z.string()).catch([]);

/** `kubectl openbao browse`. The user's token goes to the live server only. */
export function browseCommand({ connect, output, process, log, signal }: Context): Command {
  return newCommand('browse', 'list what a backup has, without values', HELP)
    .argument('[PATH]', 'a namespace, a secrets engine, an auth method or a folder', '/')
    .addArgument(clusterArgument())
    .option('--recursive', 'list everything below PATH')
    .option('--before <time>', 'use the newest backup from before a time, such as 2026-12-18T09:30:00Z')
    .option('--backup <ID>', 'ID or name of the backup to use; default: latest')
    .addOption(asOfOption())
    .addOption(copyOption())
    .addOption(unsealKeysOption())
    .addOption(sandboxOption())
    .action(async (path: string, name: string | undefined, options: BrowseOptions, command: Command) => {
      const unsealKeys = unsealKeySource(options.unsealKeysFile, process, { log, signal });
      const access = await connect('change');
      const cluster = await findAppliedCluster(access, name, { log, signal });
      const commandFor = ({ key, id = key }: Candidate): string =>
        repeatCommand(command, access, [path, cluster.metadata.name], { backup: id, before: undefined });
      const { copy, sandbox } = options;
      const runExecutor: BackupSource['runExecutor'] = (args) =>
        execInSandboxPod(access, cluster, args, { log, signal, copy, sandbox, unsealKeys, commandFor });
      const findLogin = () => administratorLogin(access, cluster, { log, signal });
      const backup = options.backup && keyWith(cluster, options, options.backup);
      const browsed = await withLiveServer(
        access,
        cluster,
        { env: process.env, log, signal, findLogin },
        (live) => browseWith(live, { runExecutor, log }, { ...options, backup, path }),
      );
      output(browsed, () => describeBrowsed(browsed));
    });
}

/**
 * Lets the executor list a path, and keeps the names that the token may see.
 * @throws {Failure} as {@link visibleNames}
 */
export async function browseWith(
  live: LiveServer,
  { runExecutor, log }: Pick<BackupSource, 'runExecutor'> & Pick<Progress, 'log'>,
  options: BrowseOptions & { readonly path: string },
): Promise<Browsed> {
  const place = placeOf(live.namespace, options.path);
  const flags = [
    ...(options.recursive === true ? ['--recursive'] : []),
    ...backupFlags(options),
    ...asOfFlags(options),
  ];
  const permissions = await readPermissions(live);
  const report = await runExecutor(['browse', '--for-plugin', ...flags, '--', place.path || '/']);
  for (const note of notesSchema.parse(report.notes)) log(warning(note));
  return visibleNames(live, permissions, readNames(report.names) ?? unreadableResult(), place);
}
