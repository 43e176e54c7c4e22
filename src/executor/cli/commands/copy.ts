import { backupsWithLostData } from '../../../api/losses.ts';
import type { ReportedResult } from '../../../api/report.ts';
import type { Settings } from '../../../api/settings.ts';
import { nameOf, objectProblem } from '../../../archive/backup-names.ts';
import { asFailure, Failure } from '../../../base/failure.ts';
import { formatBytes } from '../../../base/units.ts';
import { joinWords, note, paragraph, sentences, warning, type Words, words } from '../../../base/words.ts';
import { latestBackup } from '../../../history/latest.ts';
import type { Hold } from '../../../history/retention-holds.ts';
import { destinationOf, withDestinationSettings } from '../../config/destination.ts';
import { openRepository } from '../../config/repository.ts';
import { ambiguousAges, policyOf } from '../../config/retention.ts';
import { copyBackups, type CopyResult } from '../../operations/copy/copy.ts';
import { isDamage } from '../../repository/object-faults.ts';
import type { Repository } from '../../repository/repository.ts';
import { type BackupLine, backupLines } from '../backup-lines.ts';
import { withGarbageCollection } from '../collect-garbage.ts';
import { type Command, LOCATION_SETTINGS, STORE_SETTINGS } from '../command.ts';
import { COPY_METRICS } from '../copy-metrics.ts';
import { explainHold } from '../explain-hold.ts';

/** Skipped backups that the summary names: it has to fit a termination message. */
const NAMED = 3;

/** `copy`: brings a second store up to date. */
export const copyCommand: Command = {
  name: 'copy',
  summary: 'copy backups to a second store, and verify each on its way',
  notifies: { variables: 'copy' },
  metrics: COPY_METRICS,
  destinationFile: ({ to }) => to,
  details:
    'Flags, variables and --config name the source. ' +
    'The file of --to has the same form as --config, and is the only source of the ' +
    "destination's store, credentials and retention. What that retention would keep is copied, oldest first. " +
    'Nothing is overwritten, ' +
    'and a deletion in the source deletes nothing. A damaged backup fails the run after the others were copied, ' +
    'unless an earlier run has copied a later one.',
  examples: [
    {
      comment: 'Copy what the second store lacks',
      command: 'backup-executor copy --config backup.yaml --to offsite.yaml',
    },
    { comment: 'List what it has', command: 'backup-executor list --config offsite.yaml' },
  ],
  settings: [...STORE_SETTINGS, ...LOCATION_SETTINGS, 'address', 'origin', 'acceptedBackup', 'metricsFile'],
  options: [
    { flags: '--to <FILE>', description: 'file with the settings of the destination, in YAML or JSON' },
    { flags: '--dry-run', description: 'print what would be copied and deleted, and write nothing' },
  ],
  run: async ({ settings, options, flags, isTerminal = false, env, now, log, progress, signal }) => {
    if (typeof options.to !== 'string' || options.to === '') {
      throw new Failure('config', '--to is missing (file with the settings of the destination)', {
        hint: 'Write its bucket and credentials-dir into a file of the same form as --config.',
      });
    }
    const to = await destinationOf(options.to, settings, env);
    const { origin, acceptedBackup: accepted, address: addresses } = to;
    const policy = policyOf(to);
    for (const each of ambiguousAges(to, (name) => `${name} of the copy`)) log(warning(each));
    const dryRun = options.dryRun === true;
    await using source = await openRepository(settings);
    await using destination = await openRepository(to).catch((error: unknown) => {
      throw withDestinationSettings(asFailure(error));
    });
    const plan = { policy, origin, accepted, addresses, now: now() };
    const onBytes = withGarbageCollection(progress);
    const done = await copyBackups({ source, destination, ...plan, dryRun, log, progress: onBytes, signal });
    const failure = await failureOf(done, destination);
    const copy = summarize(done, plan);
    // A loss is accepted for the cluster, so in the source's settings unless the file has its own.
    const accepting = accepted === settings.acceptedBackup ? settings : to;
    const ofCopy = { config: options.to, namespace: to.namespace, cluster: to.cluster, address: addressOf(settings) };
    // Only a restore from the source ends the alarm in both stores.
    const store = (await hasNamedBackups(source, done.held, signal)) ? flags : ofCopy;
    const hold = done.held === undefined ? [] : [explainHold(done.held, accepting, done.holdsAll, store)];
    const lines = [
      ...linesOf(done, dryRun, backupLines(isTerminal)),
      ...hold,
      totalOf(copy, destination.url, isTerminal),
    ];
    return {
      data: {
        copy,
        held: done.held,
        keptLosses: done.keptLosses,
        dryRun,
        copied: done.copied,
        deleted: done.deleted,
        notes: done.notes,
      },
      text: joinWords(lines, '\n'),
      ...(failure && { failure }),
    };
  },
};

type Summary = NonNullable<ReportedResult['copy']>;

function summarize(
  { backups, copied, skipped }: CopyResult,
  { now, origin }: { readonly now: Date; readonly origin: string | undefined },
): Summary {
  const latest = latestBackup(backups, now, { origin });
  return {
    count: backups.length,
    bytes: backups.reduce((sum, { bytes }) => sum + bytes, 0),
    copied: copied.length,
    latest: latest && { key: latest.key, finished: latest.finished.toISOString() },
    ...(skipped.size > 0 && { skipped: [...skipped.keys()].slice(0, NAMED) }),
  };
}

async function failureOf(done: CopyResult, destination: Repository): Promise<Failure | undefined> {
  return (await destination.findMisplacement()) ?? skippedFailure(done) ?? done.failure;
}

function skippedFailure({ skipped }: CopyResult): Failure | undefined {
  const [key, cause] = [...skipped][0] ?? [];
  if (key === undefined || cause === undefined) return undefined;
  const more = skipped.size > 1 ? ` and ${skipped.size - 1} more` : '';
  const fix =
    'Make a new backup, or replace the damaged one in the source. ' +
    'Once the copy has a later backup, the next run succeeds. ' +
    'If later backups lack data of the damaged one, that loss must be accepted too.';
  return new Failure(cause.code, words`${key}${more} could not be copied: ${objectProblem(cause, key)}`, {
    hint: sentences(
      'All others were copied.',
      isDamage(cause) && cause.code !== 'object-archived' ? fix : cause.hintWords,
    ),
    cause,
  });
}

function linesOf(done: CopyResult, dryRun: boolean, line: BackupLine): Words[] {
  return [
    ...done.copied.map((key) => line(dryRun ? 'would copy' : 'copied and verified', key)),
    ...[...done.skipped].map(([key, failure]) => line('not copied', key, objectProblem(failure, key))),
    ...done.deleted.map((key) => line(dryRun ? 'would delete' : 'deleted by retention', key)),
    ...done.notes.map((each) => note(each)),
  ];
}

function totalOf({ count, bytes, latest }: Summary, url: string, isTerminal: boolean): Words {
  const newest = latest === undefined ? '' : `; the latest is ${isTerminal ? nameOf(latest.key) : latest.key}`;
  return paragraph('', `${url} has ${count} backup(s), ${formatBytes(bytes)}${newest}`);
}

/** The addresses of the servers, as a flag has them. */
const addressOf = ({ address }: Settings): string | undefined => address?.join();

/** Whether a store has every backup that a hold names. Never rejects. */
async function hasNamedBackups(store: Repository, hold: Hold | undefined, signal: AbortSignal): Promise<boolean> {
  if (hold === undefined) return false;
  const listing = await store.listObjects(signal).catch(() => undefined);
  const ids = new Set(listing?.snapshots.map(({ key }) => nameOf(key)));
  return [nameOf(hold.key), ...backupsWithLostData(hold)].every((id) => ids.has(id));
}
