import { tmpdir } from 'node:os';
import process from 'node:process';
import type { Inventory } from '../../../api/report.ts';
import type { Settings } from '../../../api/settings.ts';
import { about } from '../../../archive/backup-names.ts';
import { asFailure, Failure } from '../../../base/failure.ts';
import { flag, joinWords, type Words, words } from '../../../base/words.ts';
import { namespaceIn } from '../../../recovery/common/paths.ts';
import { describeRehearsalRun } from '../../../recovery/views/describe-rehearsal.ts';
import { isUnloadable } from '../../../sandbox/unloadable.ts';
import { sweepWorkFolders } from '../../../sandbox/work-folder.ts';
import { sealSettings } from '../../config/sandbox.ts';
import { requireSealOrKeys } from '../../operations/open-sandbox.ts';
import type { SandboxSettings, SettingsFor } from '../../operations/open-settings.ts';
import { type RehearsalResult, rehearse } from '../../operations/rehearse/rehearse.ts';
import { markRehearsed, verifyOlder } from '../../operations/verify/older.ts';
import { summarizeBackups } from '../../repository/inventory.ts';
import type { Repository } from '../../repository/repository.ts';
import { type BackupQuery, backupsToTry, LATEST } from '../../repository/select.ts';
import { BACKUP_ARGUMENT, BEFORE, LATEST_SETTINGS, WITHOUT_MANIFEST } from '../backup-selector.ts';
import { type BackupSource, candidatesOf, openSource } from '../backup-source.ts';
import { type Command, type CommandInput, LOCATION_SETTINGS, SANDBOX_SETTINGS, STORE_SETTINGS } from '../command.ts';
import { choseOlder, REHEARSAL_METRICS } from '../rehearsal-metrics.ts';
import { sandboxSettingsFor } from '../sandbox-settings.ts';
import { withNextOlder } from '../with-backup.ts';
import { runUpgradeRehearsal } from './rehearse-upgrade.ts';

/** `rehearse`: shows that a backup can be restored, and how long that takes. */
export const rehearseCommand: Command = {
  name: 'rehearse',
  notifies: { variables: 'rehearse', choseOlder },
  metrics: REHEARSAL_METRICS,
  summary: 'restore a backup into a sandbox (an OpenBao without a network), and check its data',
  details:
    'The sandbox runs on this machine for as long as the command does. ' +
    'It cannot reach anything, so the leases and passwords of the ' +
    'live cluster stay as they are. ' +
    'If the newest backup is damaged or does not load, the command fails, and tries up to two older ones. ' +
    'After the latest backup has passed, one older backup is verified too, and the command fails if that is damaged.',
  argument: BACKUP_ARGUMENT,
  settings: [
    ...STORE_SETTINGS,
    ...LOCATION_SETTINGS,
    ...LATEST_SETTINGS,
    ...SANDBOX_SETTINGS,
    'knownSecret',
    'verifiedLast',
    'metricsFile',
  ],
  options: [
    BEFORE,
    WITHOUT_MANIFEST,
    {
      flags: '--upgrade-to <program>',
      description: 'also open the backup with this newer bao or vault, and list the answers that differ',
    },
    { flags: '--for-plugin', description: 'fail at once without the seal or the unseal keys', isHidden: true },
  ],
  examples: [
    {
      comment: 'Does this snapshot open?',
      command: 'backup-executor rehearse ./any.snap --seal-file=/etc/openbao/openbao.hcl',
    },
    {
      comment: 'Rehearse the latest backup, and read a known secret',
      command: 'backup-executor rehearse --config bao.yaml --seal-file=/etc/openbao/openbao.hcl --secret=secret/canary',
    },
  ],
  run: async (input) => {
    const { settings, env, now, log, progress, signal } = input;
    // Free the disk space of killed runs before it is measured.
    await sweepWorkFolders(settings.workDir ?? tmpdir());
    if (input.options.upgradeTo !== undefined) return runUpgradeRehearsal(input, input.options.upgradeTo);
    const settingsFor = input.options.forPlugin ? withKeys(sandboxSettingsFor(input)) : sandboxSettingsFor(input);
    if (!mayUnseal(settings)) requireNoSecret(settings, '--seal-file is missing');
    await using source = await openSource(input);
    const selector = { ...source.selector, ignorePredecessor: true };
    const tried = await rehearse({
      reader: source.reader,
      backups: candidatesOf(source, (repository) => backupsToTry(repository, selector, signal), signal),
      settingsFor,
      secret: settings.knownSecret,
      namespace: namespaceIn(env),
      now,
      log,
      progress,
      signal,
    }).catch((error: unknown) => {
      if (asFailure(error).code !== 'object-missing') throw error;
      return { rehearsal: undefined, failure: asFailure(error) };
    });
    const { rehearsal, failure } = await withOlder(judgeSealed(tried, input), source, input);
    const listed = needsInventory(selector, input) ? source.repository : undefined;
    const inventory = await readInventory(listed, { ...selector, now: now() }, signal);
    const text = describeRehearsalRun(rehearsal, failure);
    return { data: { rehearsal, inventory }, text, ...(failure !== undefined && { failure }) };
  },
};

/** Refuses a backup that would stay sealed, so that the plugin asks for keys before the download. */
function withKeys(settingsFor: SettingsFor<SandboxSettings>): SettingsFor<SandboxSettings> {
  return async (facts, reader) => {
    const settings = await settingsFor(facts, reader);
    requireSealOrKeys(facts, settings);
    return settings;
  };
}

/** The outcome of trying to rehearse. Without a backup there is only a failure. */
type Tried = Pick<RehearsalResult, 'failure' | 'gaveUpAt'> & {
  readonly rehearsal: RehearsalResult['rehearsal'] | undefined;
};

/**
 * Fails a rehearsal whose sandbox stayed sealed, if the user has given keys or a secret. Jobs are exempt: the operator
 * reports their level as a condition, while a script sees only the exit code.
 */
function judgeSealed(tried: Tried, { settings, env }: CommandInput): Tried {
  const { rehearsal, failure } = tried;
  if (failure !== undefined || rehearsal === undefined || rehearsal.level >= 3) return tried;
  requireNoSecret(settings, rehearsal.why ?? 'it stayed sealed');
  // The configuration of servers with a Shamir seal has no key.
  const hasKeys = (settings.unsealKeysFile ?? sealSettings(settings, env).seal) !== undefined;
  if (!hasKeys || settings.jobName !== undefined) return tried;
  const [given, needed] =
    rehearsal.reason === 'ShamirSeal'
      ? [
          words`the seal in ${flag('seal-file')} does`,
          words`It has a Shamir seal: give its unseal keys with ${flag('unseal-keys-file')}.`,
        ]
      : [
          words`the keys in ${flag('unseal-keys-file')} do`,
          joinWords([
            'It has no Shamir seal, and recovery keys open no backup: ',
            words`give the configuration of the servers with ${flag('seal-file')}.`,
          ]),
        ];
  const message = about(rehearsal.key, words`${given} not open it`);
  return { rehearsal, failure: new Failure('rehearsal-failed', message, { hint: needed }) };
}

/**
 * Follows a rehearsal: marks the backups that it found damaged, and names the next to try if none has loaded. If the
 * latest has passed, it verifies an older one.
 */
async function withOlder(tried: Tried, { repository, selector }: BackupSource, input: CommandInput): Promise<Tried> {
  const { rehearsal } = tried;
  if (repository === undefined || rehearsal === undefined) return tried;
  await markRehearsed(repository, rehearsal.damaged ?? [], input);
  if (tried.failure !== undefined && tried.gaveUpAt !== undefined && isUnloadable(tried.failure)) {
    const source = { repository, selector };
    return { rehearsal, failure: await withNextOlder(tried.failure, tried.gaveUpAt, source, input) };
  }
  if (tried.failure !== undefined || selector.wanted !== LATEST || selector.before !== undefined) return tried;
  const turn = { rehearsed: rehearsal.key, previous: input.settings.verifiedLast, now: input.now() };
  const { failure, ...found } = await verifyOlder(repository, turn, input);
  return { rehearsal: { ...rehearsal, ...found }, failure };
}

function mayUnseal({ sealFile, unsealKeysFile }: Settings): boolean {
  return (sealFile ?? unsealKeysFile) !== undefined || process.stdin.isTTY;
}

/** Fails if a known secret is to be read from a sealed sandbox, except in a Job. */
function requireNoSecret({ knownSecret, jobName }: Settings, cause: Words): void {
  if (knownSecret === undefined || jobName !== undefined) return;
  throw new Failure('config', words`${flag('secret')}: ${knownSecret} cannot be read from a sealed sandbox: ${cause}`, {
    hint: joinWords([
      words`Give the seal of the servers with ${flag('seal-file')}, `,
      words`or the keys of a Shamir seal with ${flag('unseal-keys-file')}. Or remove ${flag('secret')}.`,
    ]),
  });
}

/**
 * Whether the run has to list the bucket. The metrics, and the success of a scheduled run, depend on whether a named
 * backup is the latest.
 */
function needsInventory({ wanted }: BackupQuery, { settings, options }: CommandInput): boolean {
  return wanted === LATEST || settings.metricsFile !== undefined || options.scheduled === true;
}

/** What the bucket has, so that the operator can correct its history. A failed listing does not fail the rehearsal. */
async function readInventory(
  repository: Repository | undefined,
  selector: BackupQuery,
  signal: AbortSignal,
): Promise<Inventory | undefined> {
  if (repository === undefined) return undefined;
  const { now, origin, accepted } = selector;
  const catalogue = await repository.list(signal).catch(() => undefined);
  return catalogue && summarizeBackups(catalogue, { now, origin, accepted });
}
