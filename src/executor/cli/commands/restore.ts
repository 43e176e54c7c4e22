import process from 'node:process';
import { allowedDataMs } from '../../../api/data-time.ts';
import type { Settings } from '../../../api/settings.ts';
import { parseObjectKey } from '../../../archive/keys.ts';
import { asFailure, Failure } from '../../../base/failure.ts';
import { confirm, type Question } from '../../../base/prompt.ts';
import { parseTimeout } from '../../../base/units.ts';
import { flag, joinWords, sentences, words } from '../../../base/words.ts';
import { PARTIAL_FLAGS, partialSelectionOf } from '../../../recovery/common/partial-flags.ts';
import { namespaceIn } from '../../../recovery/common/paths.ts';
import { outsideOfWhole } from '../../../recovery/views/outside-effects.ts';
import { hasStore, openRepository } from '../../config/repository.ts';
import { clusterAccess } from '../../config/server.ts';
import { loginCredentials } from '../../config/server-login.ts';
import { snapshotLimits } from '../../config/snapshot-limits.ts';
import { readSideAndKeys } from '../../inspect/snapshot-facts.ts';
import { logInOnce } from '../../operations/restore/leader-session.ts';
import { identifyLeader, planRestore, requirePermission, type RestoreInput } from '../../operations/restore/restore.ts';
import { requireIsolation, requireTestServers } from '../../operations/restore/test-servers.ts';
import { isTokenValid } from '../../operations/restore/token.ts';
import { restoreAndRecord, type Tracking } from '../../operations/restore/track.ts';
import type { Repository } from '../../repository/repository.ts';
import { BACKUP_ARGUMENT, BEFORE, LATEST_SETTINGS, WITHOUT_MANIFEST } from '../backup-selector.ts';
import { type BackupSource, readBackupFacts } from '../backup-source.ts';
import {
  type Command,
  type CommandInput,
  type CommandResult,
  LOCATION_SETTINGS,
  OPEN_SETTINGS,
  SERVER_SETTINGS,
  STORE_SETTINGS,
} from '../command.ts';
import { PARTIAL_TOPIC } from '../help-topics.ts';
import { hasNextSteps, nextSteps, refuseLatest, undoCommand, withNextSteps } from '../restore/advice.ts';
import { withAuditAsCause } from '../restore/audit.ts';
import { obtainConsent } from '../restore/consent.ts';
import { offerFittingBackup } from '../restore/fitting-backup.ts';
import { followUpLines, reportFollowUp, withFollowUp } from '../restore/follow-up.ts';
import { dryRun, logLines, planText, prepare, type Prepared, warningsOf } from '../restore/plan.ts';
import { backUpUnlessEmpty } from '../restore/pre-restore.ts';
import { PREVIEW_HINT } from '../restore/preview.ts';
import { restoredResult } from '../restore/result.ts';
import { tryKeys } from '../restore/try-keys.ts';
import { withBackup } from '../with-backup.ts';

const DEFAULT_WAIT = '5m';

/** `restore`: replaces the data of an OpenBao cluster by a backup. */
export const restoreCommand: Command = {
  name: 'restore',
  pluginCommand: 'restore',
  summary: 'restore a backup into a cluster: all, or only what was lost',
  details:
    'The backup is verified before any of it is sent. ' +
    'The current data is backed up first, and on a terminal the command asks. ' +
    'Give the addresses of all servers: it waits for each member, ' +
    'and names the standbys that you have to restart. ' +
    'Afterwards tokens, policies and keys are those of the backup. ' +
    'With --unseal-keys-file or --seal-file, nothing is sent unless those open it.',
  argument: BACKUP_ARGUMENT,
  settings: [
    ...SERVER_SETTINGS,
    ...STORE_SETTINGS,
    ...LOCATION_SETTINGS,
    ...LATEST_SETTINGS,
    ...OPEN_SETTINGS,
    'test',
    'isolated',
    'takeOver',
  ],
  options: [
    BEFORE,
    ...PARTIAL_FLAGS.map((option) => ({ ...option, topic: PARTIAL_TOPIC })),
    { flags: '--pre-restore-backup <key>', description: 'the one that the operator has just made', isHidden: true },
    {
      flags: '--typed-keys <folder>',
      description: 'ask the plugin for unseal keys, through this folder',
      isHidden: true,
    },
    { flags: '--plan <id>', description: 'refuse any other plan than this one of a dry run', isHidden: true },
    {
      flags: '--managed <path>',
      description: 'leave out what the operator sets up itself',
      isHidden: true,
      isRepeatable: true,
    },
    {
      flags: '--dry-run',
      description: 'check everything, show the plan, and change nothing; with keys, name the secrets that would change',
    },
    { flags: '--yes', description: 'do not ask, even if no backup can be made' },
    { flags: '--skip-backup', description: 'do not back up the current data' },
    {
      flags: '--force',
      description:
        'skip the checks of seal and version, as a backup of a different cluster with a Shamir seal needs; ' +
        'one of OpenBao never goes into Vault',
    },
    WITHOUT_MANIFEST,
    {
      flags: '--wait [duration]',
      description: `how long to wait for the cluster (default: ${DEFAULT_WAIT}, plus 10m per GB); it always waits`,
    },
  ],
  examples: [
    {
      comment: 'Show what a restore of the latest backup would change',
      command: 'backup-executor restore --config bao.yaml --dry-run --seal-file=/etc/openbao/openbao.hcl',
    },
    { comment: 'Check a snapshot file', command: 'backup-executor restore ./any.snap --dry-run' },
    {
      comment: 'Restore a backup from before a rekey, once its unseal keys are proven',
      command: 'backup-executor restore kqzmtbxw --config bao.yaml --force --unseal-keys-file=old-keys.txt',
    },
    {
      comment: 'Restore the last backup before an accident',
      command: 'backup-executor restore --config bao.yaml --before 2026-12-18T09:30:00Z',
    },
  ],
  run: async (input) => {
    const { settings, options, env, log, progress, signal } = input;
    const selection = partialSelectionOf({ ...options, takeOver: input.flags?.takeOver }, () => namespaceIn(env));
    const cluster = clusterAccess(settings, { env, log, needsAddress: true, obeysNamespace: selection !== undefined });
    const credentials = () => loginCredentials(settings, env);
    // Fail early if credentials are missing.
    const { kind } = credentials();
    const timeoutFor = timeoutOf(options.wait);
    const force = options.force === true;
    const stated = statedBy(settings);
    const use: Parameters<typeof withBackup>[1] = async (backup, repository, source) => {
      await using resources = new AsyncDisposableStack();
      const destination = await destinationOf(input, source, backup.key, resources);
      const facts = await readBackupFacts(source, backup, signal);
      const restore = {
        cluster,
        // Nobody can give a new secret ID here, and this one may be good for a single login.
        credentials:
          kind === 'approle' && !process.stdin.isTTY
            ? await logInOnce({ cluster, credentials, signal }, resources)
            : credentials,
        repository,
        backup,
        facts,
        ...(await readSideAndKeys(facts, repository, signal)),
        limits: snapshotLimits(settings),
        force,
        timeoutFor,
        log,
        progress,
        signal,
      };
      if (stated.isTest) await requireTestServers(restore, destination, { ...stated, now: input.now() });
      if (selection !== undefined) {
        const { restorePartly } = await import('../restore/partial.ts');
        return await restorePartly(input, { ...restore, selection }, destination, restoreCommand);
      }
      if (options.dryRun === true) return await dryRun(input, restore);
      const plan = await planRestore(restore);
      requireIsolation(settings, outsideOfWhole(plan.archive));
      const prepared = await prepare(input, restore, plan, await tryKeys(input, restore));
      return await replace(input, prepared, { ...stated, destination });
    };
    const useOrOffer: typeof use = (backup, repository, source) =>
      use(backup, repository, source).catch(offerFittingBackup(source, backup, restoreCommand, input));
    return await withBackup(input, useOrOffer, {
      refusal: refuseLatest,
      addresses: cluster.addresses,
      askServers: async () => {
        const servers = await identifyLeader(cluster, signal);
        // A drill replaces neither side of a clone, so it is no rebuild.
        return stated.isTest ? { raftAddress: servers.raftAddress } : servers;
      },
    });
  },
};

/** Shows the plan, asks on a terminal, backs up, and restores. */
async function replace(
  input: CommandInput,
  prepared: Prepared,
  { destination, ...stated }: ReturnType<typeof statedBy> & { readonly destination: Repository | undefined },
): Promise<CommandResult> {
  const { log, now } = input;
  const { restore, plan, trial } = prepared;
  const isShown = process.stdin.isTTY;
  if (isShown || input.options.skipBackup !== true) await requirePermission(restore, plan);
  const summary = isShown ? [words`\n${planText(input, prepared)}`, PREVIEW_HINT] : logLines(input, prepared);
  for (const line of [...summary, ...warningsOf(plan, restore)]) log(line);
  const preRestoreBackup = await askAndBackUp(input, prepared, destination);
  const undo = preRestoreBackup && undoCommand(preRestoreBackup, input, plan, restore.cluster.addresses);
  const tracking = { ...stated, repository: stated.isTest ? undefined : destination, now, undo };
  const steps = reportFollowUp(input, plan.followUp);
  const ifApplied = (failure: Failure): Failure => withFollowUp(failure, input, plan.followUp);
  try {
    const { cluster, hasTakenOver } = await restoreAndRecord(restore, plan, { ...tracking, ifApplied });
    const keysTried = trial.opened !== undefined;
    const { data, text } = restoredResult(plan, cluster, { preRestoreBackup, undo, keysTried });
    const next = hasNextSteps(input)
      ? nextSteps(input, plan, { hasTakenOver, tokenValid: await isTokenValid(restore) })
      : [];
    return {
      data: { ...data, ...steps },
      text: joinWords([text, ...followUpLines(input, plan.followUp), ...next], '\n'),
    };
  } catch (error) {
    const failure = asFailure(error);
    if (failure.code !== 'restore-unsettled') throw error;
    return {
      data: { keys: plan.keys, ...steps },
      text: '',
      failure: withNextSteps(withAuditAsCause(failure, plan), input),
    };
  }
}

/**
 * Turns `--wait` into a function that gives the timeout in milliseconds for a backup's size. The `--wait` of kubectl
 * openbao needs no value, so a backup may follow it by mistake.
 */
function timeoutOf(wait: string | boolean | undefined): RestoreInput['timeoutFor'] {
  if (typeof wait !== 'string')
    return (bytes) => parseTimeout(DEFAULT_WAIT, '--wait') + allowedDataMs(bytes, 'restore');
  try {
    const givenMs = parseTimeout(wait, '--wait');
    return () => givenMs;
  } catch (error) {
    const failure = asFailure(error);
    throw failure.with({ hint: sentences(failure.hintWords, 'If it is a backup, name it with --backup.') });
  }
}

/** Where the cluster's backups go. Without `--cluster`, that is where the restored backup is. A file needs no store. */
async function destinationOf(
  { settings }: CommandInput,
  { repository }: BackupSource,
  key: string,
  resources: AsyncDisposableStack,
): Promise<Repository | undefined> {
  if (repository === undefined)
    return hasStore(settings) ? resources.use(await openRepository(settings)).live : undefined;
  const location = settings.cluster === undefined ? parseObjectKey(key) : undefined;
  return location === undefined ? repository.live : repository.live.at(location);
}

/** What the settings say about the servers. */
function statedBy({
  test,
  takeOver,
  origin,
  acceptedBackup,
}: Settings): Pick<Tracking, 'isTest' | 'takesOver' | 'origin' | 'accepted'> {
  if (test === true && takeOver === true) {
    throw new Failure('config', words`${flag('test')} and ${flag('take-over')} contradict each other`, {
      hint: "Give --take-over if these servers are the cluster's from now on, and --test if they are not.",
    });
  }
  return { isTest: test === true, takesOver: takeOver === true, origin, accepted: acceptedBackup };
}

function askAndBackUp(
  input: CommandInput,
  { restore, plan }: Prepared,
  destination: Repository | undefined,
): Promise<string | undefined> {
  const { options, log, signal } = input;
  const hasAgreed = options.yes === true;
  const ask = (question: Question): Promise<void> => confirm(question, process, signal);
  return obtainConsent({
    ask: process.stdin.isTTY && !hasAgreed ? ask : undefined,
    hasAgreed,
    backUp: options.skipBackup === true ? undefined : () => backUpUnlessEmpty(input, restore, plan, destination),
    log,
    signal,
  });
}
