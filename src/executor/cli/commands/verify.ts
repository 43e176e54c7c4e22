import type { VersionBackup } from '../../../api/version-backups.ts';
import { toleratedWarning } from '../../../archive/archive.ts';
import { objectProblem } from '../../../archive/backup-names.ts';
import { parseObjectKey } from '../../../archive/keys.ts';
import { type BackupManifest, requireDescribed } from '../../../archive/manifest.ts';
import { Failure } from '../../../base/failure.ts';
import { formatBytes } from '../../../base/units.ts';
import { joinWords, note, toned, type Words, words } from '../../../base/words.ts';
import { latestOfEachVersion } from '../../../history/products.ts';
import { readBackupSide } from '../../inspect/snapshot-facts.ts';
import { rootKeyWarning, rootSealKeyOf } from '../../operations/check/root-key.ts';
import { verifyAll } from '../../operations/verify/all.ts';
import { isFailed, type VerifyResult, verifyStored } from '../../operations/verify/stored.ts';
import { LATEST } from '../../repository/select.ts';
import { backupLines } from '../backup-lines.ts';
import { BACKUP_ARGUMENT, BEFORE, LATEST_SETTINGS, WITHOUT_MANIFEST } from '../backup-selector.ts';
import { type BackupSource, openSource, readBackupFacts } from '../backup-source.ts';
import { type Command, type CommandInput, type CommandResult, LOCATION_SETTINGS, STORE_SETTINGS } from '../command.ts';
import { reportingUnused } from '../unused-location.ts';
import { withBackup } from '../with-backup.ts';

/** `verify`: reads a stored backup to its end and verifies it again. */
export const verifyCommand: Command = {
  name: 'verify',
  summary: 'read a stored backup completely and verify it again',
  details:
    'A damaged backup is marked in the store, so that list and latest no longer treat it as usable. ' +
    'It loses the mark when it passes.',
  argument: BACKUP_ARGUMENT,
  settings: [...STORE_SETTINGS, ...LOCATION_SETTINGS, ...LATEST_SETTINGS],
  options: [
    BEFORE,
    WITHOUT_MANIFEST,
    { flags: '--all', description: 'verify every backup, and continue after a damaged one' },
    { flags: '--allow-none', description: 'succeed if no backup can be seen, as for a new cluster', isHidden: true },
  ],
  examples: [
    { comment: 'Verify the latest backup', command: 'backup-executor verify --config bao.yaml' },
    {
      comment: 'Verify one by its ID from list',
      command: 'backup-executor verify kqzmtbxw --config bao.yaml',
    },
    { comment: 'Verify all backups', command: 'backup-executor verify --all --config bao.yaml' },
  ],
  run: (input) => (input.options.all === true ? verifyEvery(input) : reportingUnused(input, verifyOne)),
};

function verifyOne(input: CommandInput): Promise<CommandResult> {
  return withBackup(input, async (backup, reader, source) => {
    const { key, manifest, doubts = [] } = backup;
    const discarded = doubts.find(({ reason }) => reason === 'Restored' || reason === 'UnreadableRecord');
    const { repository } = source;
    const isStored = manifest !== undefined && reader === repository;
    const archive = isStored
      ? await verifyStored(repository, manifest, input)
      : await reader.verify(key, {
          ...input,
          progress: (read, total) => input.progress(read, manifest?.bytes ?? total),
        });
    if (manifest !== undefined) requireDescribed(manifest, archive);
    const { bytes, sha256, raft, sealKeyId, hasAuditDevices } = archive;
    const warnings = [toleratedWarning(archive), rootKeyWarning(archive)].filter((each) => each !== undefined);
    const rootSealKeyId = rootSealKeyOf(archive);
    const { version, ...side } = await readBackupSide(
      await readBackupFacts(source, backup, input.signal),
      reader,
      input.signal,
    );
    const made = {
      started: manifest?.started.toISOString(),
      openbaoVersion: version,
      members: archive.members.length === 0 ? undefined : archive.members.map(({ id }) => id),
      hasAuditDevices,
      databaseBytes: archive.databaseBytes,
      reachesOutside: archive.reachesOutside,
      earlierVersions: await findEarlierVersions(source, manifest, input),
      ...side,
      ...(doubts[0] && { doubt: { reason: doubts[0].reason, alternative: doubts[0].alternative } }),
      ...(discarded && { discarded: { restored: discarded.alternative } }),
    };
    return {
      data: { verified: { key, bytes, sha256, raftIndex: raft.index, sealKeyId, rootSealKeyId, ...made } },
      brief: joinWords(
        warnings.map((warning) => note(warning)),
        '\n',
      ),
      text: joinWords(
        [
          words`${toned('good', 'Verified:')} ${key}`,
          `  ${formatBytes(bytes)}, sha256 ${sha256}, raft index ${raft.index}`,
          ...warnings.map((warning) => note(warning, '  ')),
        ],
        '\n',
      ),
    };
  });
}

/**
 * In a Job, finds the latest backups of earlier versions than the verified backup's. The operator offers them if its
 * cluster is too old for the verified backup.
 */
async function findEarlierVersions(
  { repository }: BackupSource,
  manifest: BackupManifest | undefined,
  { settings, now, signal }: CommandInput,
): Promise<VersionBackup[] | undefined> {
  const folder = manifest && parseObjectKey(manifest.key);
  if (settings.jobName === undefined || manifest === undefined || folder === undefined) return undefined;
  const catalogue = await repository
    ?.at(folder)
    .list(signal)
    .catch(() => undefined);
  const { version: olderThan } = manifest.openbao;
  if (catalogue === undefined || olderThan === undefined) return undefined;
  const earlier = latestOfEachVersion(catalogue, manifest, { now: now() }, { olderThan });
  return earlier.length === 0 ? undefined : earlier;
}

const LABELS: Readonly<Record<VerifyResult['result'], Words>> = {
  verified: toned('good', 'ok     '),
  damaged: toned('bad', 'FAILED '),
  unreadable: toned('bad', 'FAILED '),
  archived: 'skipped',
  gone: 'skipped',
};

/** `verify --all`: one line for each backup, and an error if one cannot be restored. */
async function verifyEvery(input: CommandInput): Promise<CommandResult> {
  const { argument, options, now } = input;
  const refusal = new Failure('config', '--all verifies every backup, but one is selected too', {
    hint: 'Remove --all, or the backup, --before and --without-manifest.',
  });
  if (argument !== LATEST || options.before !== undefined || options.withoutManifest === true) throw refusal;
  await using source = await openSource(input);
  if (source.repository === undefined) throw refusal;
  const { results, failure } = await verifyAll(source.repository, now(), input);
  const verified = results.filter(({ result }) => result === 'verified').length;
  const line = backupLines(input.isTerminal);
  const lineOf = ({ key, result, failure: cause }: VerifyResult): Words =>
    line(LABELS[result], key, cause && objectProblem(cause, key));
  return {
    data: {
      results: results.map(({ key, result, failure }) => ({ key, result, message: failure?.words })),
    },
    brief: joinWords(results.filter(isFailed).map(lineOf), '\n'),
    text: joinWords([...results.map(lineOf), `Verified ${verified} of ${results.length} backups.`], '\n'),
    ...(failure !== undefined && { failure }),
  };
}
