import type { Followed } from '../../../api/changes.ts';
import { NeedsUnsealKeys } from '../../../api/unseal-keys.ts';
import { manifestKey, parseObjectKey } from '../../../archive/keys.ts';
import { Failure } from '../../../base/failure.ts';
import { type Words, words } from '../../../base/words.ts';
import { LIST_COMMAND } from '../../../printed/executor.ts';
import { flagsFor } from '../../../recovery/common/doubts.ts';
import { namespaceIn } from '../../../recovery/common/paths.ts';
import {
  describePathChanges,
  describeProgress,
  type Recovery,
  withCommands,
} from '../../../recovery/views/changes/describe.ts';
import { changesFailure, whyUnfollowable } from '../../../recovery/views/changes/failures.ts';
import { pathToFollow, PERIOD_HELP, periodOf } from '../../../recovery/views/changes/request.ts';
import { type BackupsInRange, routeThrough } from '../../operations/changes/backups.ts';
import { follow, type FollowInput } from '../../operations/changes/follow.ts';
import type { Repository } from '../../repository/repository.ts';
import { type BackupQuery, backupsToTry, LATEST } from '../../repository/select.ts';
import { withAsOf } from '../as-of.ts';
import { backupOpener, withNotesOf } from '../backup-opener.ts';
import { LATEST_SETTINGS } from '../backup-selector.ts';
import { openSource } from '../backup-source.ts';
import { repeatWith } from '../choice.ts';
import {
  type Command,
  type CommandInput,
  type CommandResult,
  LOCATION_SETTINGS,
  OPEN_SETTINGS,
  STORE_SETTINGS,
} from '../command.ts';
import { flagsAmong } from '../command-words.ts';
import { recoverCommand } from './recover.ts';

/** `changes`: shows when a secret or an item has appeared, changed or vanished. */
export const changesCommand: Command = {
  name: 'changes',
  summary: 'show when a secret or a policy appeared, changed or vanished',
  details:
    'Reads the path in each backup, with --seal-file or unseal keys. ' +
    'For each change, it names the fields that were changed (~), ' +
    'added (+) or removed (-), and prints the command that recovers the new values. Values are never shown. ' +
    'The path is relative to BAO_NAMESPACE.',
  argument: { kind: 'path', description: 'path of the secret as bao kv get takes it, or of another item' },
  settings: [...STORE_SETTINGS, ...LOCATION_SETTINGS, ...LATEST_SETTINGS, ...OPEN_SETTINGS],
  options: [
    { flags: '--since <time>', description: PERIOD_HELP.since },
    { flags: '--before <time>', description: PERIOD_HELP.before },
    { flags: '--backup <backup>', description: PERIOD_HELP.backup },
    {
      flags: '--for-plugin',
      description: 'leave it to kubectl openbao to judge and show the result',
      isHidden: true,
    },
  ],
  examples: [
    {
      comment: 'When has a secret changed in the last week?',
      command:
        'backup-executor changes secret/app/db --since 7d --config bao.yaml --seal-file=/etc/openbao/openbao.hcl',
    },
    {
      comment: 'When has a policy changed?',
      command: 'backup-executor changes sys/policies/acl/app --config bao.yaml --seal-file=/etc/openbao/openbao.hcl',
    },
  ],
  run: async (input) => {
    const { argument, options, env, log, now, signal } = input;
    const isForPlugin = options.forPlugin === true;
    // The plugin has applied its user's namespace.
    const path = pathToFollow(isForPlugin ? '' : namespaceIn(env), argument);
    const { since } = periodOf(options, now());
    const opener = backupOpener(input);
    const wanted = typeof options.backup === 'string' ? options.backup : LATEST;
    await using source = await openSource({ ...input, argument: wanted });
    const { reader, repository = notAStore(wanted) } = source;
    const notes: Words[] = [];
    const selector = isForPlugin ? { ...source.selector, warn: (line: Words) => notes.push(line) } : source.selector;
    let unsealKeysNeeded: number | undefined;
    const following: FollowInput = {
      route: await findRoute(repository, selector, since, signal),
      since,
      withBackup: (facts, scope, read) => opener.open({ facts, reader }, scope, read),
      log,
      isGone: async (key) => !(await repository.exists(manifestKey(key), signal)),
      onProgress: (progress) => log(isForPlugin ? JSON.stringify(progress) : describeProgress(progress)),
      onNotOpened: (failure) => {
        if (failure instanceof NeedsUnsealKeys) unsealKeysNeeded ??= failure.threshold;
      },
    };
    const followed = await follow(following, path);
    if (!isForPlugin) return withNotesOf(opener, present(followed, input));
    const text = 'Add --output=json to get the result.';
    return withNotesOf(opener, { data: { followed, notes, unsealKeysNeeded }, text });
  },
};

function notAStore(file: string): never {
  throw new Failure('config', `--backup: ${file} is a file, and changes goes through the backups of a store`, {
    hint: 'The command compare shows the differences between two files.',
  });
}

async function findRoute(
  repository: Repository,
  selector: BackupQuery,
  since: Date | undefined,
  signal: AbortSignal,
): Promise<BackupsInRange> {
  const { wanted, now } = selector;
  for await (const { manifest: last } of backupsToTry(repository, { ...selector, withoutManifest: false }, signal)) {
    const location = parseObjectKey(last.key);
    if (location === undefined) break;
    const before = wanted === LATEST ? selector.before : new Date(last.finished.getTime() + 1);
    return routeThrough(await repository.at(location).list(signal), { last, since, before, now });
  }
  throw new Failure('config', `--backup: ${wanted} is not among the backups of a cluster`, {
    hint: words`To see their IDs: ${LIST_COMMAND}`,
  });
}

function present(followed: Followed, input: CommandInput): CommandResult {
  const refusal = whyUnfollowable(followed);
  if (refusal !== undefined) throw refusal;
  const changes = withCommands(followed, (recovery) => commandFor(recovery, input));
  const failure = changesFailure(changes);
  return { data: { changes }, text: describePathChanges(changes), ...(failure && { failure }) };
}

/** The user's command line, as one of `recover`. */
function commandFor({ path, backup, ...own }: Recovery, input: CommandInput): string {
  const argument = path.slice(namespaceIn(input.env).length);
  const flags = flagsAmong(input.flags ?? {}, [...recoverCommand.settings, 'config']);
  // Without a destination, the executor only lists the versions of a secret.
  const to = own.overwrite === true ? undefined : argument;
  const typed = { ...input, argument, flags, options: { ...own, to, asOf: input.options.asOf } };
  return repeatWith('undoChange', backup, withAsOf(recoverCommand), typed) ?? flagsFor({ backup });
}
