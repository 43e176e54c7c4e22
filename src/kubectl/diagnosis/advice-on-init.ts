import type { Condition } from '../../api/condition.ts';
import { withoutCommands } from '../../model/backup/login.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import { loadKeyCommand } from './advice-on-data.ts';
import type { Advice, Subject } from './subject.ts';

/** The condition `Initialized`, while a cluster waits for the data of `spec.initFrom`. */
export function pendingInit({ cluster }: Pick<ClusterState, 'cluster'>): Condition | undefined {
  return cluster.status?.conditions?.find(({ type, status }) => type === 'Initialized' && status === 'False');
}

/** Whether the operator needs no help with that. */
export function isInitProgressing({ reason }: Condition): boolean {
  return reason === 'Searching' || reason === 'Restoring';
}

/** What a cluster that comes back from a backup waits for. */
export function adviceOnInit(init: Condition, subject: Subject): Advice {
  return { says: withoutCommands(init.message), commands: [commandFor(init, subject)] };
}

function commandFor(init: Condition, subject: Subject): string {
  const { kubectl, names } = subject;
  if (isInitProgressing(init))
    return kubectl(`wait --for=condition=Ready openbaocluster/${names.cluster} --timeout=15m`);
  if (init.reason === 'SealKeyMissing' || init.reason === 'WrongSealKey')
    return loadKeyCommand(subject, 'FILE');
  if (init.reason === 'RestoreFailed') return kubectl(`describe openbaorestore ${names.cluster}-init`);
  // The other causes are in the store or in the spec, and the message has their fix.
  return kubectl(`describe openbaocluster ${names.cluster}`);
}
