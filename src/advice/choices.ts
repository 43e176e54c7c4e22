/** The commands that choose one of several backups, for a restore and for `spec.initFrom`. */
import { type InitChoice, type InitWait, NO_BACKUP } from '../api/cluster/init-from.ts';
import type { Condition } from '../api/condition.ts';
import type { OpenBaoRestore, RestoreChoice } from '../api/restore.ts';
import { clusterNameIn } from '../model/restores.ts';
import { type Action, action } from './actions.ts';
import type { Advice, Offer } from './advice.ts';

/** The cluster that waits for its first data. */
interface Waiting {
  readonly name: string;
  readonly uid: string;
  /** Its `spec.image`. */
  readonly image?: string | undefined;
}

/** The candidates for the first data of a cluster, each with the action that starts the cluster with it. */
export function initOffer({ candidates = [], moreCandidates }: InitChoice, { name, uid }: Waiting): Offer {
  const actionFor = ({ key, source, isChosen }: (typeof candidates)[number]): Action => {
    if (isChosen !== true) return action('chooseFirstBackup', { cluster: name, uid, backup: key, source });
    // The API server refuses these fields beside a key.
    const named = { key, before: null, namespace: null, cluster: null };
    return action('patchSpec', { cluster: name, spec: { initFrom: { source: named } } });
  };
  return {
    candidates: candidates.map((candidate) => ({ ...candidate, action: actionFor(candidate) })),
    moreCandidates,
    list: action('listBackups', { cluster: name }),
  };
}

/** Why a cluster waits for its first data, and each way on. The one that loses least comes first. */
export function adviceOnInitWait(
  reason: Condition<'Initialized'>['reason'],
  wait: InitWait,
  waiting: Waiting,
): Advice[] {
  const { cause = '', awaitsChoice, neededVersion: version, mayStartEmpty } = wait;
  const { name, image } = waiting;
  const choice = (message: string): Advice[] =>
    awaitsChoice ? [adviceOnInitChoice({ reason, message }, wait, waiting)] : [];
  const raise =
    image === undefined
      ? action('patchSpec', { cluster: name, spec: { version } })
      : action('edit', { kind: 'openbaocluster', name });
  const withBackup =
    version === undefined
      ? choice(cause)
      : [
          { says: `${cause}. Raise it to ${version}, which loses nothing`, actions: [raise] },
          ...choice('Or go back to an earlier backup'),
        ];
  const empty = {
    says: 'Or start without a backup: empty, or with the data of kept disks. That deletes no backup',
    actions: [startWithoutBackup(waiting)],
  };
  return [...(withBackup.length > 0 ? withBackup : [{ says: cause, actions: [] }]), ...(mayStartEmpty ? [empty] : [])];
}

/** Lets a new cluster start with what its disks have. */
export function startWithoutBackup({ name, uid }: Waiting): Action {
  return action('chooseFirstBackup', { cluster: name, uid, backup: NO_BACKUP });
}

/**
 * What a cluster waits for while a person has to name its first backup. Only a backup that is not listed needs a
 * placeholder.
 */
function adviceOnInitChoice(
  { reason, message: cause }: Pick<Condition<'Initialized'>, 'reason' | 'message'>,
  choice: InitChoice,
  waiting: Waiting,
): Advice {
  const { candidates = [], moreCandidates = 0 } = choice;
  const any = action('chooseFirstBackup', { cluster: waiting.name, uid: waiting.uid, backup: 'KEY' });
  if (candidates.length === 0) {
    const list = action('listBackups', { cluster: waiting.name });
    return { says: `${cause}. To start with a particular backup`, actions: [list, any] };
  }
  // A doubt about the only known backup leaves open which other is right.
  const isOpen =
    moreCandidates > 0 || (candidates.length === 1 && reason !== 'SourceInUse' && reason !== 'BackupsFound');
  const others = isOpen
    ? '. The last command is for any other one, by its name in the output of kubectl openbao list'
    : '';
  return {
    says: `${cause}. Run the command of the backup to start with${others}`,
    offer: initOffer(choice, waiting),
    actions: isOpen ? [any] : [],
  };
}

/** Fields of an OpenBaoRestore that the action `restore` cannot set, with their defaults. */
const BEYOND_THE_PLUGIN = {
  force: false,
  preRestoreSnapshot: true,
  jwtAuthRole: undefined,
  image: undefined,
  // The action would restore all data.
  partial: undefined,
};

/**
 * The candidates after a refused OpenBaoRestore. Each action repeats it with another backup; there are none if the
 * plugin cannot.
 */
export function restoreOffer(
  { candidates = [], moreCandidates }: RestoreChoice,
  { spec = {} }: Pick<OpenBaoRestore, 'spec'>,
): Offer {
  const cluster = clusterNameIn({ spec });
  const { source: { copy, asOf, target } = {}, tokenSecretRef } = spec;
  const isPlain = Object.entries(BEYOND_THE_PLUGIN).every(
    ([field, usual]) => ((spec as Readonly<Record<string, unknown>>)[field] ?? usual) === usual,
  );
  const isRepeatable = isPlain && target === undefined;
  const flags = { cluster, asOf, tokenSecret: tokenSecretRef?.name };
  return {
    candidates: candidates.map((candidate) => {
      const { key, copy: store = copy } = candidate;
      // What a candidate loses holds only for a whole restore.
      const loses = spec.partial === undefined ? candidate.loses : [];
      return isRepeatable
        ? { ...candidate, action: action('restore', { ...flags, backup: key, copy: store }) }
        : // The heading then has the name that source.key takes.
          { ...candidate, loses, id: undefined };
    }),
    moreCandidates,
    list: target === undefined ? action('listBackups', { cluster, copy, asOf }) : undefined,
  };
}
