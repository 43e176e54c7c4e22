import { RETENTION_SETTING_NAMES } from '../../../api/retention-settings.ts';
import type { Settings } from '../../../api/settings.ts';
import { nameOf } from '../../../archive/backup-names.ts';
import { describeUnlisted } from '../../../archive/engine-list.ts';
import { shortId } from '../../../archive/short-id.ts';
import { formatBytes, formatDuration } from '../../../base/units.ts';
import { joinWords, note, sentences, toned, warning, type Words, words } from '../../../base/words.ts';
import { addTokenRepair } from '../../../openbao/token.ts';
import { backupKindOf } from '../../config/backup-kind.ts';
import { openRepository } from '../../config/repository.ts';
import { policyOf } from '../../config/retention.ts';
import { clusterAccess } from '../../config/server.ts';
import { loginCredentials, requireLoginSettings } from '../../config/server-login.ts';
import type { GivenFlags } from '../../config/settings.ts';
import { requireSetting } from '../../config/settings.ts';
import { snapshotLimits } from '../../config/snapshot-limits.ts';
import { type MaintenanceResult, runMaintenance } from '../../maintenance/maintenance.ts';
import { type BackupResult, makeBackup } from '../../operations/backup/backup.ts';
import { rootKeyFailure } from '../../operations/check/root-key.ts';
import { toReportedBackup } from '../../repository/inventory.ts';
import { predecessorAlarm } from '../../repository/predecessor.ts';
import { BACKUP_METRICS } from '../backup-metrics.ts';
import { type Command, type CommandResult, LOCATION_SETTINGS, SERVER_SETTINGS, STORE_SETTINGS } from '../command.ts';
import { explainHold } from '../explain-hold.ts';

/** `backup`: takes, verifies and stores a snapshot, then applies retention. */
export const backupCommand: Command = {
  name: 'backup',
  onInvalidRules: 'runAnyway',
  notifies: { variables: 'backup', isScheduled: ({ kind }) => kind === 'scheduled' },
  metrics: BACKUP_METRICS,
  summary: 'take a snapshot, verify it, store it, and apply retention',
  details:
    'The object becomes visible only after its whole content was verified, and its manifest is written last. ' +
    'A failed run leaves no object and deletes nothing, and a pre-restore backup deletes nothing either.',
  settings: [
    ...SERVER_SETTINGS,
    ...STORE_SETTINGS,
    ...LOCATION_SETTINGS,
    'origin',
    'kind',
    'jobName',
    ...RETENTION_SETTING_NAMES,
    'acceptedBackup',
    'abandonedAfter',
    'timeBudget',
    'healthSilence',
    'stall',
    'minRate',
    'metricsFile',
    'interval',
  ],
  options: [{ flags: '--wait', description: 'as in kubectl openbao; this command always waits', isHidden: true }],
  examples: [
    {
      comment: 'Back up to S3, with the token in BAO_TOKEN',
      command: 'backup-executor backup --address https://bao:8200 --bucket openbao-backups --cluster production',
    },
    {
      comment: 'From cron: keep 30 backups and 12 monthly ones, and print only problems',
      command: 'backup-executor backup --config bao.yaml --kind scheduled --max-count 30 --keep-monthly 12 --quiet',
    },
  ],
  run: async ({ settings, invalidRules, flags, isTerminal, env, version, now, log, progress, signal }) => {
    const cluster = clusterAccess(settings, { env, log });
    const kind = backupKindOf(settings);
    const policy = policyOf(settings);
    const credentials = () => loginCredentials(settings, env);
    requireSetting(settings, 'cluster');
    requireLoginSettings(settings, env);
    await using repository = await openRepository(settings);
    const { origin, acceptedBackup: accepted } = settings;
    const limits = snapshotLimits(settings);
    const made = await makeBackup({
      cluster,
      credentials,
      limits,
      repository,
      kind,
      maySaveSurvivor: kind === 'manual' && settings.jobName === undefined,
      origin,
      stated: policy.keepLostFor === undefined ? {} : { keepLostSeconds: policy.keepLostFor / 1_000 },
      version,
      now,
      log,
      progress,
      signal,
      // The backup before a restore has the token of that restore.
    }).catch(kind === 'pre-restore' ? undefined : addTokenRepair);
    const done = await runMaintenance({
      repository,
      policy,
      invalidRules,
      made: made.manifest,
      withoutLeader: made.withoutLeader,
      storageClass: settings.storageClass,
      accepted,
      addresses: cluster.addresses,
      now: now(),
      signal,
    });
    const uploadNote = settings.concurrency === undefined ? undefined : repository.uploadNote;
    const notes = [made.warning, rootKeyNote(made), uploadNote, ...done.notes].filter((each) => each !== undefined);
    const remarks = [...notes.map((each) => note(each, '  ')), ...alarmsOf(done, settings, flags)];
    const failure = (await repository.findMisplacement()) ?? done.failure;
    return {
      data: dataOf(made, { ...done, notes }),
      text: textOf(made, done, remarks, isTerminal),
      brief: joinWords(remarks, '\n'),
      ...(failure && { failure }),
    };
  },
};

/** What calls the URL for failures although the backup was made. */
function alarmsOf(
  { held, holdsAll, inventory }: MaintenanceResult,
  settings: Settings,
  flags: GivenFlags | undefined,
): Words[] {
  if (held !== undefined) return [explainHold(held, settings, holdsAll, flags)];
  if (inventory?.predecessor === undefined) return [];
  const next = 'list shows the backups to choose from, and how to accept this one.';
  return [warning(`${predecessorAlarm(inventory.predecessor)}. ${next}`)];
}

function rootKeyNote({ manifest }: BackupResult): Words | undefined {
  const failure = rootKeyFailure(manifest);
  return failure && sentences(failure.words, failure.hintWords);
}

function dataOf(
  { manifest, stored, waited, withoutLeader, tokenEnd }: BackupResult,
  done: MaintenanceResult,
): CommandResult['data'] {
  return {
    backup: {
      ...toReportedBackup(manifest),
      ...(manifest.seal.rootKeyId !== undefined && { rootKeyRead: true }),
      raftIndex: manifest.raft.index,
      parts: stored.parts,
      clusterId: manifest.cluster.id,
      openbaoVersion: manifest.openbao.version,
    },
    waited,
    withoutLeader,
    tokenEnd,
    held: done.held,
    keptLosses: done.keptLosses,
    verdict: done.verdict,
    inventory: done.inventory,
    recent: done.recent,
    retention: { deleted: done.deleted.length, adopted: done.adopted.length, swept: done.swept.length },
    notes: done.notes,
  };
}

/** Says what retention cannot follow by its ID. It is no note, since cron would mail one every night. */
function unlistedLine({ contents }: BackupResult['manifest']): string[] {
  const unlisted = contents === undefined ? [] : describeUnlisted(contents);
  return unlisted.length === 0 ? [] : [`  too many to follow by ID, and only counted: ${unlisted.join(', ')}`];
}

function textOf(
  { manifest, stored, waited }: BackupResult,
  done: MaintenanceResult,
  remarks: readonly Words[],
  isTerminal = false,
): Words {
  const took = manifest.finished.getTime() - manifest.started.getTime();
  const rate = formatBytes(manifest.bytes / Math.max(took / 1000, 0.001));
  const count = (keys: readonly string[], what: string): string[] =>
    keys.length === 0
      ? []
      : [`  ${what}: ${keys.length}`, ...keys.map((key) => `    ${isTerminal ? nameOf(key) : key}`)];
  return joinWords(
    [
      words`${toned('good', 'Backed up and verified:')} ${manifest.key}`,
      `  id         ${shortId(manifest.key)}`,
      `  size       ${formatBytes(manifest.bytes)} in ${formatDuration(took)} (${rate}/s), ${stored.parts} part(s)`,
      `  sha256     ${manifest.sha256}`,
      `  raft       index ${manifest.raft.index}, term ${manifest.raft.term}`,
      ...(manifest.source === undefined ? [] : [`  read from  ${manifest.source.address} (${manifest.source.role})`]),
      `  verified   ${manifest.provenBy}`,
      `  waited     ${formatDuration(waited.serverSeconds * 1_000)} for the server, ` +
        `${formatDuration(waited.storeSeconds * 1_000)} for the store`,
      ...unlistedLine(manifest),
      ...count(done.deleted, 'old backups deleted'),
      ...count(done.adopted, 'manifests written for runs that were killed'),
      ...count(done.swept, 'abandoned uploads aborted'),
      ...(done.keptLosses?.losses === undefined
        ? []
        : [`  losses whose last backup is kept for a time: ${done.keptLosses.losses.length} (see list)`]),
      ...remarks,
    ],
    '\n',
  );
}
