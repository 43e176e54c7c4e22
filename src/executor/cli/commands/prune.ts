import process from 'node:process';
import { RETENTION_SETTING_NAMES } from '../../../api/retention-settings.ts';
import { nameOf } from '../../../archive/backup-names.ts';
import { Failure } from '../../../base/failure.ts';
import { confirm } from '../../../base/prompt.ts';
import { joinWords, note, type Words } from '../../../base/words.ts';
import { openRepository } from '../../config/repository.ts';
import { policyOf } from '../../config/retention.ts';
import { planRefusal } from '../../maintenance/refusals.ts';
import { deleteChosen } from '../../operations/prune/chosen.ts';
import { prune, type PruneResult } from '../../operations/prune/prune.ts';
import type { Repository } from '../../repository/repository.ts';
import { backupLines } from '../backup-lines.ts';
import { type Command, type CommandInput, type CommandResult, LOCATION_SETTINGS, STORE_SETTINGS } from '../command.ts';
import { operandsIn } from '../command-words.ts';
import { explainHold } from '../explain-hold.ts';

/** `prune`: applies retention without making a backup, or deletes the backups that are named. */
export const pruneCommand: Command = {
  name: 'prune',
  onInvalidRules: 'refuse',
  summary: 'delete the backups that exceed the limits, or named ones',
  details:
    'Before anything is deleted, the newest backup is read and verified. ' +
    'It is always kept, and so is everything without a manifest. ' +
    'If you name backups, it asks, and deletes only those. It refuses the newest, a pinned one, and one that is kept ' +
    'for a loss. ' +
    'Ages are counted up to the last change in the store. Unfinished uploads are removed by backup, not here. ' +
    'Give the same --address as to backup: no server is contacted, but it shows which restores went into this cluster.',
  argument: { kind: 'backups', description: 'IDs or names of backups to delete, whatever the limits are' },
  settings: [
    ...STORE_SETTINGS,
    ...LOCATION_SETTINGS,
    'address',
    'origin',
    ...RETENTION_SETTING_NAMES,
    'acceptedBackup',
    'abandonedAfter',
  ],
  options: [
    { flags: '--dry-run', description: 'print the plan and delete nothing' },
    { flags: '--yes', description: 'delete named backups without asking' },
  ],
  asks: (options, argument) => argument !== '' && options.dryRun !== true,
  examples: [
    {
      comment: 'Show what keeping 30 backups and 12 monthly ones would delete',
      command: 'backup-executor prune --config bao.yaml --max-count 30 --keep-monthly 12 --dry-run',
    },
  ],
  run: async (input) => {
    const { settings, storeConflict, argument, options, now, signal } = input;
    const policy = policyOf(settings);
    const names = operandsIn(argument);
    if (names.length === 0 && (policy.maxCount ?? policy.maxAge) === undefined) {
      throw new Failure('config', 'neither --max-count nor --max-age is given, so nothing would be deleted', {
        hint: 'Give one of them, or the ID of a backup.',
      });
    }
    const { origin, acceptedBackup: accepted, address: addresses } = settings;
    const dryRun = options.dryRun === true;
    if (storeConflict !== undefined && !dryRun) {
      throw storeConflict.with({
        message: 'nothing is deleted while the variables and --config name different stores',
      });
    }
    await using repository = await openRepository(settings);
    const pruning = { repository, policy, origin, accepted, addresses, dryRun, now: now(), signal };
    if (names.length === 0) return resultOf(input, await prune(pruning), repository);
    const ask = (keys: readonly string[]): Promise<void> => askToDelete(input, keys, repository);
    const { failure, ...plan } = await deleteChosen({ ...pruning, names, ask });
    return {
      data: dataOf(input, plan),
      text: joinWords(linesOf(input, { ...plan, keep: [] }), '\n'),
      ...(failure && { failure }),
    };
  },
};

function resultOf(input: CommandInput, plan: PruneResult, { prefix, url }: Repository): CommandResult {
  const { settings, flags } = input;
  const failure = planRefusal(plan);
  const lines = [
    ...(plan.keep.length + plan.delete.length === 0 ? [`No backups below ${prefix} in ${url}.`] : []),
    ...(plan.held === undefined ? [] : [explainHold(plan.held, settings, plan.holdsAll, flags)]),
    ...linesOf(input, plan),
  ];
  return {
    ...(failure && { failure }),
    data: dataOf(input, plan),
    text: joinWords(lines, '\n'),
  };
}

function dataOf({ options }: CommandInput, plan: PruneResult): CommandResult['data'] {
  return { dryRun: options.dryRun === true, ...plan, newPeriods: undefined };
}

function linesOf({ options, isTerminal }: CommandInput, plan: PruneResult): Words[] {
  const line = backupLines(isTerminal);
  const [deleted, kept] = options.dryRun === true ? ['would delete', 'would keep'] : ['deleted', 'kept'];
  return [
    ...plan.delete.map(({ key, because }) => line(deleted, key, because)),
    ...plan.keep.map(({ key, because }) => line(kept, key, because)),
    ...plan.notes.map((each) => note(each)),
  ];
}

async function askToDelete(
  { options, log, signal }: CommandInput,
  keys: readonly string[],
  { url }: Repository,
): Promise<void> {
  if (options.yes === true) return;
  log(`This deletes from ${url}, with all data that no other backup has:`);
  for (const key of keys) log(`  ${nameOf(key)}  ${key}`);
  await confirm(
    { prompt: 'Type "delete" to delete', expected: 'delete', otherwise: 'nothing was deleted' },
    process,
    signal,
  );
}
