import type { Command } from 'commander';
import { type Followed, readFollowed, readProgress } from '../../api/changes.ts';
import { engineOf } from '../../api/kv-engine.ts';
import { nameOf } from '../../archive/backup-names.ts';
import type { HelpText } from '../../base/help.ts';
import { apiPath, folderPath } from '../../recovery/common/paths.ts';
import { liveLocation, resolvePath } from '../../recovery/live/mounts.ts';
import { type Permissions, readPermissions } from '../../recovery/live/permissions.ts';
import type { LiveServer } from '../../recovery/live/server.ts';
import {
  describePathChanges,
  describeProgress,
  type Recovery,
  type ShownChanges,
  withCommands,
} from '../../recovery/views/changes/describe.ts';
import { changesFailure, whyUnfollowable } from '../../recovery/views/changes/failures.ts';
import { pathToFollow, PERIOD_HELP, periodOf } from '../../recovery/views/changes/request.ts';
import type { Access } from '../connection/access.ts';
import { unreadableResult } from '../jobs/exec-executor.ts';
import { copyOption } from '../jobs/use-copy.ts';
import { clusterArgument, type Context, newCommand } from './context.ts';
import { asOfOption, executorAsOfFlags, executorBackupFlags, sandboxOption, unsealKeysOption } from './flags.ts';
import { type Executor, fetchReport, type LookFlags, lookInto, type LookIntoContext } from './look-into.ts';
import { repeatCommand } from './repeat.ts';

/** The flags of `changes`. */
export interface ChangesOptions extends LookFlags {
  readonly since?: string | undefined;
}

const HELP: HelpText = {
  details:
    'Reads PATH in each backup. For each change, it names the fields that were changed (~), ' +
    'added (+) or removed (-), and prints the command that recovers the new values. Values are never shown. ' +
    'Your token needs read on PATH. Without a token, it logs in as the administrator.',
  examples: [
    {
      comment: 'When has a secret changed in the last week?',
      command: 'kubectl openbao changes secret/app/db --since 7d',
    },
    { comment: 'When has a policy changed?', command: 'kubectl openbao changes sys/policies/acl/app' },
  ],
};

/** `kubectl openbao changes`. The user's token goes to the live server only. */
export function changesCommand(context: Context): Command {
  return newCommand('changes', 'show when a secret or a policy appeared, changed or vanished', HELP)
    .argument('<PATH>', 'path of the secret as for bao kv get, or of another item')
    .addArgument(clusterArgument())
    .option('--since <time>', PERIOD_HELP.since)
    .option('--before <time>', PERIOD_HELP.before)
    .option('--backup <ID>', PERIOD_HELP.backup)
    .addOption(asOfOption())
    .addOption(copyOption())
    .addOption(unsealKeysOption())
    .addOption(sandboxOption())
    .action(async (path: string, _name: unknown, options: ChangesOptions, command: Command) => {
      const takeProgress = (line: string): boolean => {
        const progress = readProgress(line);
        if (progress !== undefined) context.log(describeProgress(progress));
        return progress !== undefined;
      };
      const follow = async (look: LookIntoContext): Promise<ShownChanges> => {
        const followed = await changesWith(look.live, look, { ...options, backup: look.backup, path });
        const typed = {
          command,
          access: look.access,
          cluster: look.cluster.metadata.name,
          namespace: look.live.namespace,
        };
        return withCommands(followed, (recovery) => commandToRecover(recovery, typed));
      };
      const shown = await lookInto(context, command, follow, { takeProgress });
      const text = describePathChanges(shown);
      context.output(shown, text === '' ? undefined : () => text);
      const failure = changesFailure(shown);
      if (failure !== undefined) throw failure;
    });
}

/** The user's command line of `changes`. */
export interface Typed {
  readonly command: Command;
  readonly access: Pick<Access, 'typed'>;
  /** The name of the OpenBaoCluster. */
  readonly cluster: string;
  /** The OpenBao namespace in `BAO_NAMESPACE`. */
  readonly namespace: string;
}

/** The command line as one of `recover`. */
export function commandToRecover(
  { path, backup, ...own }: Recovery,
  { command, access, cluster, namespace }: Typed,
): string {
  const recover = command.parent?.commands.find((each) => each.name() === 'recover') ?? command;
  const options = command.opts<ChangesOptions>();
  // An ID is looked up only in the cluster's own folder, and a full name may be of another.
  const name = options.backup?.includes('/') === true ? backup : nameOf(backup);
  const changes = { ...options, ...own, backup: name, before: undefined, output: undefined };
  return repeatCommand('undoChange', recover, access, { operands: [path.slice(namespace.length), cluster], changes });
}

/**
 * Lets the executor follow a path. Nothing of the result is shown until the live server confirms that the token may
 * read it.
 * @throws {Failure} `server-forbidden` if it may not, whether or not a backup has the path; `config` if that cannot be
 * followed
 */
export async function changesWith(
  live: LiveServer,
  executor: Executor,
  options: ChangesOptions & { readonly path: string },
): Promise<Followed> {
  const path = pathToFollow(live.namespace, options.path);
  const { since } = periodOf(options, new Date());
  const flags = [
    ...(since === undefined ? [] : [`--since=${since.toISOString()}`]),
    ...executorBackupFlags(options),
    ...executorAsOfFlags(options),
  ];
  const permissions = await readPermissions(live);
  const report = await fetchReport(executor, ['changes', '--for-plugin', ...flags, '--', path]);
  const followed = readFollowed(report.followed) ?? unreadableResult();
  const isFolder = followed.isFolder && (await mayList(live, permissions, followed));
  const refusal = whyUnfollowable({ ...followed, isFolder });
  if (!isFolder || refusal === undefined) await requireRead(live, permissions, followed);
  if (refusal !== undefined) throw refusal;
  return followed;
}

/** Checks the API paths that the live server's policies apply to. */
async function requireRead(live: LiveServer, permissions: Permissions, followed: Followed): Promise<void> {
  const {
    result: { path },
    refusal,
    locations,
    readPaths,
  } = followed;
  const paths = new Set(readPaths);
  for (const each of locations) paths.add(apiPath(await liveLocation(live, each), 'data'));
  // A token must not learn whether a backup has the engine.
  if (paths.size === 0 && refusal === undefined && !(await permissions.allow('read', path)))
    paths.add(await liveReadPath(live, path));
  for (const each of paths) await permissions.requireRead(each, path);
}

/** The API path that `bao kv get` would read now. */
async function liveReadPath(live: LiveServer, path: string): Promise<string> {
  const { namespace, mount, rest: name } = await resolvePath(live, path);
  return mount === undefined ? path : apiPath({ namespace, mount: mount.path, engine: engineOf(mount), name }, 'data');
}

/** Whether the token may list the path as a folder. Only such a token learns that the path is a folder. */
async function mayList(live: LiveServer, permissions: Permissions, followed: Followed): Promise<boolean> {
  const location = followed.locations.at(-1);
  const folder = location ? folderPath(await liveLocation(live, location)) : `${followed.result.path}/`;
  return permissions.allow('list', folder);
}
