import { Failure } from '../../../base/failure.ts';
import { missingSetting } from '../../config/settings.ts';
import { makeBackup } from '../../operations/backup/backup.ts';
import { areServersEmpty } from '../../operations/restore/empty-servers.ts';
import type { RestorePlan } from '../../operations/restore/plan.ts';
import type { RestoreInput } from '../../operations/restore/restore.ts';
import type { Repository } from '../../repository/repository.ts';
import type { CommandInput } from '../command.ts';
import { NO_STORE } from './consent.ts';

/** Makes the `pre-restore` backup, and returns its key. No retention follows: it might delete the restored backup. */
export async function backUpCurrentData(
  { settings, version, now, log }: CommandInput,
  restore: RestoreInput,
  destination: Repository | undefined,
): Promise<string> {
  if (destination === undefined) throw missingSetting('bucket').with({ reason: NO_STORE });
  log('backing up the current data');
  const { manifest } = await makeBackup({
    ...restore,
    repository: destination,
    origin: settings.origin,
    kind: 'pre-restore',
    stated: settings.test === true ? { isTest: true } : {},
    version,
    now,
  });
  log(`the current data is in ${manifest.key}`);
  return manifest.key;
}

/** As {@link backUpCurrentData}, before a whole restore. New servers, which have no data, need no backup. */
export async function backUpUnlessEmpty(
  input: CommandInput,
  restore: RestoreInput,
  { backup, target }: RestorePlan,
  destination: Repository | undefined,
): Promise<string | undefined> {
  const isOfOperator = input.settings.jobName !== undefined;
  const mayBeNew = backup.manifest?.cluster.id !== target.clusterId;
  if (mayBeNew && (await areServersEmpty(restore, { startWithLogins: isOfOperator }))) {
    input.log('the servers have no data to back up');
    return undefined;
  }
  // Where there is a store, the operator makes this backup in a Job of its own, with the credentials of that store.
  if (isOfOperator) throw new Failure('config', 'the cluster has no spec.backup', { hint: 'Add it.' });
  return backUpCurrentData(input, restore, destination);
}
