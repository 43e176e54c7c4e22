import { Failure } from '../../base/failure.ts';
import { clusterPrefix } from '../../snapshot/keys.ts';
import { planRetention } from '../../snapshot/retention.ts';
import { storeOf } from '../access.ts';
import { endOfAges, newestBackup, readCatalogue } from '../catalogue.ts';
import { PLACE_SETTINGS, STORE_SETTINGS, type Command } from '../command.ts';
import { explainHold } from '../hold.ts';
import { placeOf, policyOf } from '../place.ts';
import { deleteBackups } from '../prune.ts';

/** `prune`: applies retention without making a backup. */
export const pruneCommand: Command = {
  name: 'prune',
  summary: 'delete the backups that exceed the retention limits',
  details:
    'The newest verified backup is always kept, and so is everything without a manifest. ' +
    'Ages are counted up to the last change in the store. Unfinished uploads are removed by backup, not here.',
  settings: [
    ...STORE_SETTINGS,
    ...PLACE_SETTINGS,
    'origin',
    'maxCount',
    'maxAge',
    'acceptedBackup',
    'abandonedAfter',
  ],
  options: [{ flags: '--dry-run', says: 'print the plan and delete nothing' }],
  run: async ({ settings, options, now, signal }) => {
    const policy = policyOf(settings);
    if (policy.maxCount === undefined && policy.maxAge === undefined) {
      throw new Failure('config', 'neither --max-count nor --max-age is given, so nothing would be deleted');
    }
    const prefix = clusterPrefix(placeOf(settings));
    const store = await storeOf(settings);
    try {
      const catalogue = await readCatalogue(store, prefix, signal);
      const { backups, withoutObject, modified } = catalogue;
      const { cluster, origin } = newestBackup(backups, now()) ?? {};
      const whose = settings.origin ?? origin;
      const manifests = backups.filter(({ started }) => started <= now());
      const accepted = settings.acceptedBackup;
      const stored = {
        clusterId: cluster?.id ?? '',
        origin: whose,
        manifests,
        withoutObject,
        accepted,
        modified,
      };
      const plan = planRetention(stored, policy, endOfAges(catalogue, now()));
      const dryRun = options.dryRun === true;
      const deleted = new Set<string>();
      if (!dryRun) await deleteBackups(store, plan, { deleted: (key) => deleted.add(key), signal });
      const gone = plan.delete.filter(({ key }) => dryRun || deleted.has(key));
      return {
        data: { dryRun, ...plan, delete: gone },
        text: [
          ...(plan.held === undefined ? [] : [explainHold(plan.held, settings)]),
          ...gone.map(({ key, because }) => `${dryRun ? 'would delete' : 'deleted'}  ${key}: ${because}`),
          ...plan.keep.map(({ key, because }) => `${dryRun ? 'would keep' : 'kept'}  ${key}: ${because}`),
        ].join('\n'),
      };
    } finally {
      store.close();
    }
  },
};
