import { RETENTION_SETTING_NAMES } from '../../../api/retention-settings.ts';
import { Failure } from '../../../base/failure.ts';
import { joinWords, note } from '../../../base/words.ts';
import { openRepository } from '../../config/repository.ts';
import { policyOf } from '../../config/retention.ts';
import { planRefusal } from '../../maintenance/refusals.ts';
import { prune } from '../../operations/prune/prune.ts';
import { backupLines } from '../backup-lines.ts';
import { type Command, LOCATION_SETTINGS, STORE_SETTINGS } from '../command.ts';
import { explainHold } from '../explain-hold.ts';

/** `prune`: applies retention without making a backup. */
export const pruneCommand: Command = {
  name: 'prune',
  onInvalidRules: 'refuse',
  summary: 'delete the backups that exceed the retention limits',
  details:
    'Before anything is deleted, the newest backup is read and verified. ' +
    'It is always kept, and so is everything without a manifest. ' +
    'Ages are counted up to the last change in the store. Unfinished uploads are removed by backup, not here. ' +
    'Give the same --address as to backup: no server is contacted, but it shows which restores went into this cluster.',
  settings: [
    ...STORE_SETTINGS,
    ...LOCATION_SETTINGS,
    'address',
    'origin',
    ...RETENTION_SETTING_NAMES,
    'acceptedBackup',
    'abandonedAfter',
  ],
  options: [{ flags: '--dry-run', description: 'print the plan and delete nothing' }],
  examples: [
    {
      comment: 'Show what keeping 30 backups and 12 monthly ones would delete',
      command: 'backup-executor prune --config bao.yaml --max-count 30 --keep-monthly 12 --dry-run',
    },
  ],
  run: async ({ settings, storeConflict, options, flags, isTerminal, now, signal }) => {
    const policy = policyOf(settings);
    if (policy.maxCount === undefined && policy.maxAge === undefined && policy.keep === undefined) {
      throw new Failure('config', 'neither --max-count nor --max-age is given, so nothing would be deleted', {
        hint: 'Give one of them, or a period such as --keep-daily.',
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
    const plan = await prune({ repository, policy, origin, accepted, addresses, dryRun, now: now(), signal });
    const failure = planRefusal(plan);
    const line = backupLines(isTerminal);
    return {
      ...(failure !== undefined && { failure }),
      data: { dryRun, ...plan },
      text: joinWords(
        [
          ...(plan.keep.length + plan.delete.length === 0
            ? [`No backups below ${repository.prefix} in ${repository.url}.`]
            : []),
          ...(plan.held === undefined ? [] : [explainHold(plan.held, settings, plan.holdsAll, flags)]),
          ...plan.delete.map(({ key, because }) => line(dryRun ? 'would delete' : 'deleted', key, because)),
          ...plan.keep.map(({ key, because }) => line(dryRun ? 'would keep' : 'kept', key, because)),
          ...plan.notes.map((each) => note(each)),
        ],
        '\n',
      ),
    };
  },
};
