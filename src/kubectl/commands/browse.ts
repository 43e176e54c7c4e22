import type { Command } from 'commander';
import { readNames } from '../../api/names.ts';
import type { HelpText } from '../../base/help.ts';
import { SNAPSHOT_PATH } from '../../openbao/snapshot.ts';
import { readPermissions } from '../../recovery/live/permissions.ts';
import type { LiveServer } from '../../recovery/live/server.ts';
import { type Browsed, describeBrowsed, placeOf } from '../../recovery/views/browsed.ts';
import { visibleNames } from '../../recovery/views/visible-names.ts';
import { unreadableResult } from '../jobs/exec-executor.ts';
import { copyOption } from '../jobs/use-copy.ts';
import { clusterArgument, type Context, newCommand } from './context.ts';
import { asOfOption, executorAsOfFlags, executorBackupFlags, sandboxOption, unsealKeysOption } from './flags.ts';
import { type Executor, fetchReport, type LookFlags, lookInto } from './look-into.ts';

/** The flags of `browse`. */
export interface BrowseOptions extends LookFlags {
  readonly recursive?: boolean | undefined;
}

const HELP: HelpText = {
  details:
    'Without PATH, lists the namespaces, secrets engines, auth methods and policies of a backup, ' +
    `and with PATH the names below it. Values are never shown. A token with read on ${SNAPSHOT_PATH} sees all names, ` +
    'and any other those that it may list. Without a token, it logs in as the administrator.',
  examples: [
    { comment: 'What does the latest backup have?', command: 'kubectl openbao browse' },
    {
      comment: 'Which secrets did a folder have before it was deleted?',
      command: 'kubectl openbao browse secret/app/ --recursive --before 2026-12-18T09:30:00Z',
    },
  ],
};

/** `kubectl openbao browse`. The user's token goes to the live server only. */
export function browseCommand(context: Context): Command {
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
    .action(async (path: string, _name: unknown, options: BrowseOptions, command: Command) => {
      const browsed = await lookInto(context, command, (look) =>
        browseWith(look.live, look, { ...options, backup: look.backup, path }),
      );
      context.output(browsed, () => describeBrowsed(browsed));
    });
}

/**
 * Lets the executor list a path, and keeps the names that the token may see.
 * @throws {Failure} as {@link visibleNames}
 */
export async function browseWith(
  live: LiveServer,
  executor: Executor,
  options: BrowseOptions & { readonly path: string },
): Promise<Browsed> {
  const place = placeOf(live.namespace, options.path);
  const flags = [
    ...(options.recursive === true ? ['--recursive'] : []),
    ...executorBackupFlags(options),
    ...executorAsOfFlags(options),
  ];
  const permissions = await readPermissions(live);
  const report = await fetchReport(executor, ['browse', '--for-plugin', ...flags, '--', place.path || '/']);
  return visibleNames(live, permissions, readNames(report.names) ?? unreadableResult(), place);
}
