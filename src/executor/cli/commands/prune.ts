import { asFailure, Failure } from '../../../base/failure.ts';
import { clusterPrefix } from '../../../snapshot/keys.ts';
import { storeOf } from '../../config/server.ts';
import { readCatalogue } from '../../repository/catalogue.ts';
import { LOCATION_SETTINGS, STORE_SETTINGS, type Command } from '../command.ts';
import { explainHold } from '../explain-hold.ts';
import { locationOf, policyOf } from '../../config/location.ts';
import { planFor } from '../../maintenance/plan.ts';
import { applyPlan, isOnlyProtected } from '../../maintenance/apply-plan.ts';

/** `prune`: applies retention without making a backup. */
export const pruneCommand: Command = {
  name: 'prune',
  summary: 'delete the backups that exceed the retention limits',
  details:
    'Before anything is deleted, the newest backup is read and verified. It is always kept, and so is everything without a manifest. ' +
    'Ages are counted up to the last change in the store. Unfinished uploads are removed by backup, not here.',
  settings: [
    ...STORE_SETTINGS,
    ...LOCATION_SETTINGS,
    'origin',
    'maxCount',
    'maxAge',
    'acceptedBackup',
    'abandonedAfter',
  ],
  options: [{ flags: '--dry-run', description: 'print the plan and delete nothing' }],
  run: async ({ settings, options, now, signal }) => {
    const policy = policyOf(settings);
    if (policy.maxCount === undefined && policy.maxAge === undefined) {
      throw new Failure('config', 'neither --max-count nor --max-age is given, so nothing would be deleted');
    }
    const prefix = clusterPrefix(locationOf(settings));
    const store = await storeOf(settings);
    try {
      const catalogue = await readCatalogue(store, prefix, signal);
      const { origin, acceptedBackup: accepted } = settings;
      const checked = await planFor({
        store,
        catalogue,
        policy,
        origin,
        accepted,
        now: now(),
        signal,
      });
      const { plan } = checked;
      const notes = [...checked.notes];
      const dryRun = options.dryRun === true;
      const deleted = new Set<string>();
      try {
        if (!dryRun) await applyPlan(store, checked, { deleted: (key) => deleted.add(key), signal });
      } catch (error) {
        const failure = asFailure(error);
        if (!isOnlyProtected(failure)) throw error;
        notes.push(`retention: not permitted (${failure.message})`);
      }
      const gone = plan.delete.filter(({ key }) => dryRun || deleted.has(key));
      return {
        data: { dryRun, ...plan, delete: gone, notes },
        text: [
          ...(plan.held === undefined ? [] : [explainHold(plan.held, settings, plan.holdsAll)]),
          ...gone.map(({ key, because }) => `${dryRun ? 'would delete' : 'deleted'}  ${key}: ${because}`),
          ...plan.keep.map(({ key, because }) => `${dryRun ? 'would keep' : 'kept'}  ${key}: ${because}`),
          ...notes.map((note) => `note: ${note}`),
        ].join('\n'),
      };
    } finally {
      store.close();
    }
  },
};
