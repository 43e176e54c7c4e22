import { describeKeyChanges, putsBack } from '../../../api/key-changes.ts';
import { joinWords, note, toned, warning, words } from '../../../base/words.ts';
import type { RestoredCluster } from '../../../openbao/wait-until-restored.ts';
import { rootSealKeyOf } from '../../operations/check/root-key.ts';
import { listSteps, type RestorePlan } from '../../operations/restore/plan.ts';
import type { CommandResult } from '../command.ts';

/** What a run has done besides sending the backup. */
interface Besides {
  /** The backup of the data that was replaced, and the command that restores it. */
  readonly preRestoreBackup: string | undefined;
  readonly undo: string | undefined;
  /** Whether keys of the user have opened the backup. */
  readonly keysTried: boolean;
}

const WITHOUT_KEYS = 'if you do not have the unseal keys of the backup, undo the restore before any server restarts';

/** The result of a restore whose servers are back. */
export function restoredResult(
  { backup: { key }, archive, keys, steps, absentees }: RestorePlan,
  cluster: RestoredCluster,
  { preRestoreBackup, undo, keysTried }: Besides,
): CommandResult {
  const { clusterId, servers, verified: proven, standbysToRestart } = cluster;
  const rootSealKeyId = rootSealKeyOf(archive);
  const restored = {
    key,
    raftIndex: archive.raft.index,
    clusterId,
    servers,
    proven,
    standbysToRestart,
    rootSealKeyId,
    preRestoreBackup,
  };
  return {
    data: { restored, keys, keysTried, steps: steps.kinds, notMembers: absentees.notMembers },
    text: joinWords(
      [
        words`${toned('good', 'Restored:')} ${key}`,
        ...describeRestoredServers(cluster),
        ...(proven
          ? []
          : [note('could not confirm that the cluster has the data of the backup; read a secret to check', '  ')]),
        ...(rootSealKeyId === undefined
          ? []
          : [note(`every server needs seal key ${JSON.stringify(rootSealKeyId)} at its next start`, '  ')]),
        ...describeKeyChanges(keys).map((line) => note(line, '  ')),
        ...(!keysTried && putsBack(keys, 'UnsealKeys') ? [words`  ${warning(WITHOUT_KEYS)}`] : []),
        ...(steps.lines.length === 0 ? [] : [listSteps(steps.lines, '  ')]),
        ...(undo === undefined ? [] : [`  to undo: ${undo}`]),
      ],
      '\n',
    ),
  };
}

/** The state of the servers after a restore, and those that have to restart. */
export function describeRestoredServers({
  clusterId,
  servers,
  standbysToRestart,
  hasStandbyReads,
}: RestoredCluster): string[] {
  const unsealed = `  cluster ${clusterId}, ${servers} server(s) unsealed`;
  const others = hasStandbyReads ? ['  If the cluster has standbys that --address does not name, restart them.'] : [];
  if (standbysToRestart.length === 0) return [`${unsealed} and up to date`, ...others];
  return [
    unsealed,
    '  Restart these standbys now, one at a time. ' +
      'Until then they apply the policies and mounts from before the restore:',
    ...standbysToRestart.map((address) => `    ${address}`),
    ...others,
  ];
}
