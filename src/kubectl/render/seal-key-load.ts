import { RETIRED_PREFIX } from '../../seal-keys/key-file.ts';
import type { SealKeyState } from '../state/seal-key-state.ts';
import { breakCommand, wrap } from './text.ts';

/** The result of `seal-key load`, also as JSON. It has no key. */
export interface LoadedKeys {
  readonly secret: string;
  readonly source: string;
  readonly changed: boolean;
  /** The keys in the Secret, the current one first. */
  readonly keyIds: readonly string[];
  /** Whether it is known that the data needs no other keys. */
  readonly verified: boolean;
  /** The key that was the current one, and is retired now. */
  readonly replacedKeyId: string | undefined;
  /** The current key, if the file does not have it. */
  readonly unsavedKeyId: string | undefined;
  readonly warnings: readonly string[];
}

/** What a load has done, and what the cluster does next. */
export function describeLoad(
  loaded: LoadedKeys,
  state: SealKeyState,
  kubectl: (command: string) => string,
): string {
  const { secret, source, changed, keyIds, replacedKeyId: replaced } = loaded;
  const [current = '', ...others] = keyIds;
  const keys = `the key ${current}${others.length === 0 ? '' : `, and also ${others.join(', ')}`}`;
  const [next, command] = nextStep(loaded, state);
  const lines = [
    changed
      ? `Loaded from ${source}. Secret ${secret} has ${keys}.`
      : `Nothing to change: Secret ${secret} has ${keys}.`,
    ...(replaced === undefined ? [] : [`Its former key is kept as ${RETIRED_PREFIX}${replaced}.`]),
    next,
  ];
  return [
    ...lines.map((line) => wrap(line, 0)),
    breakCommand(kubectl(command), '  '),
    ...saveStep(loaded, state, kubectl),
  ].join('\n');
}

/** The operator re-encrypts restored data with the current key, which it may have generated for a cluster that came back empty. */
function saveStep(
  { source, unsavedKeyId: id }: LoadedKeys,
  { names, cluster }: SealKeyState,
  kubectl: (command: string) => string,
): string[] {
  if (id === undefined) return [];
  const when = cluster === undefined ? 'once the cluster exists' : 'now';
  const text = `WARNING: ${source} lacks the current key ${id}, so it will NOT open new backups, not even after a restore. Unless you have a file with that key, save one ${when}:`;
  const command = `openbao seal-key save ${names.cluster} --file=${names.cluster}-seal-key-${id}.yaml`;
  return [wrap(text, 0), breakCommand(kubectl(command), '  ')];
}

function nextStep(
  { verified, keyIds: [current = ''] }: LoadedKeys,
  { names, cluster, spec, hasData, members, needed }: SealKeyState,
): readonly [text: string, command: string] {
  const status = `openbao status ${names.cluster}`;
  if (cluster === undefined) {
    const data = hasData ? 'It takes up its volumes.' : 'It starts from a backup only with spec.initFrom.';
    return [`The OpenBaoCluster ${names.cluster} does not exist yet. ${data} Apply it, then see:`, status];
  }
  if (!hasData) return beforeData(names.cluster, verified, spec?.paused === true);
  // A member that has started with a wrong key is labelled as empty, and a restart does not harm one that is.
  const sealed = members.filter((member) => member.sealed === true).map(({ pod }) => pod);
  if (!verified)
    return ['It is not known which key the data needs. Restart no member that serves, and see:', status];
  if (!needed.includes(current))
    return [
      `The operator re-encrypts the data with ${current}, and restarts the members. Keep this file: new backups need it. A restore waits some minutes for that. See:`,
      status,
    ];
  if (sealed.length > 0)
    return ['It opens the data. Sealed members read it when they restart:', `delete pod ${sealed.join(' ')}`];
  return ['It opens the data: members can restart, and backups can be restored.', status];
}

function beforeData(
  cluster: string,
  verified: boolean,
  isPaused: boolean,
): readonly [text: string, command: string] {
  const status = `openbao status ${cluster}`;
  if (isPaused)
    return ['The cluster is paused: the operator continues only once you resume it. See:', status];
  const wait = `wait --for=condition=Ready openbaocluster/${cluster} --timeout=15m`;
  return verified
    ? ['The operator restores the backup now, unless status shows another obstacle:', wait]
    : ['The operator continues with it:', status];
}
