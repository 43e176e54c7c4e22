import { type Action, action, commandOf } from '../../../advice/actions.ts';
import { emptyLocation, IF_DATA_EXPECTED } from '../../../advice/on-init.ts';
import { digestOf } from '../../../base/digest.ts';
import { Failure } from '../../../base/failure.ts';
import { breakCommand, wrap } from '../../../base/layout.ts';
import { idsIn, RETIRED_PREFIX } from '../../../seal-keys/key-file.ts';
import type { LoadRefusal } from '../../../seal-keys/load.ts';
import type { FoundSealKeys, SealKeyState } from '../../../seal-keys/state.ts';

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

/**
 * What a load has done, and what the cluster does next.
 * @param flags of kubectl that lead to the cluster, already quoted
 */
export function describeLoad(loaded: LoadedKeys, state: SealKeyState, flags: readonly string[]): string {
  const { secret, source, changed, keyIds, replacedKeyId: replaced } = loaded;
  const [current = '', ...others] = keyIds;
  const keys = `the key ${current}${others.length === 0 ? '' : `, and also ${others.join(', ')}`}`;
  const [next, step] = nextStep(loaded, state);
  const lines = [
    changed
      ? `Loaded from ${source}. Secret ${secret} has ${keys}.`
      : `Nothing to change: Secret ${secret} has ${keys}.`,
    ...(replaced === undefined ? [] : [`Its former key is kept as ${RETIRED_PREFIX}${replaced}.`]),
    next,
  ];
  return [
    ...lines.map((line) => wrap(line, 0)),
    breakCommand(commandOf(step, flags), '  '),
    ...saveStep(loaded, state, flags),
  ].join('\n');
}

/**
 * A warning, with the command that saves the current key, if the loaded keys lack it. The operator re-encrypts restored
 * data with the current key, which it may have generated for a cluster that came back empty.
 */
function saveStep(
  { source, unsavedKeyId: id }: LoadedKeys,
  { names, cluster }: SealKeyState,
  flags: readonly string[],
): string[] {
  if (id === undefined) return [];
  const when = cluster === undefined ? 'once the cluster exists' : 'now';
  const text =
    `WARNING: ${source} lacks the current key ${id}, so it will NOT open new backups, not even after a restore. ` +
    `Unless you have a file with that key, save one ${when}:`;
  const save = action('saveSealKey', { cluster: names.cluster, file: `${names.cluster}-seal-key-${id}.yaml` });
  return [wrap(text, 0), breakCommand(commandOf(save, flags), '  ')];
}

function nextStep(
  { verified, keyIds: [current = ''] }: LoadedKeys,
  { names, cluster, spec, hasData, members, needed }: SealKeyState,
): readonly [text: string, step: Action] {
  const status = action('status', { cluster: names.cluster });
  if (cluster === undefined) {
    const data = hasData ? 'It takes up its volumes.' : 'It looks for its backups.';
    return [`The OpenBaoCluster ${names.cluster} does not exist yet. ${data} Apply it, then see:`, status];
  }
  if (!hasData) return beforeData(cluster, verified, spec?.paused === true);
  // Restart empty members too: one that started with a wrong key looks the same.
  const sealed = members.filter((member) => member.sealed === true).map(({ pod }) => pod);
  if (!verified) return ['It is not known which key the data needs. Restart no member that serves, and see:', status];
  if (!needed.includes(current))
    return [
      `The operator re-encrypts the data with ${current}, and restarts the members. ` +
        'Keep this file: new backups need it. A restore waits some minutes for that. See:',
      status,
    ];
  if (sealed.length > 0)
    return ['It opens the data. Sealed members read it when they restart:', action('deletePods', { pods: sealed })];
  return ['It opens the data: members can restart, and backups can be restored.', status];
}

function beforeData(
  { metadata: { name: cluster }, status: { initFrom } = {} }: NonNullable<SealKeyState['cluster']>,
  verified: boolean,
  isPaused: boolean,
): readonly [text: string, step: Action] {
  const status = action('status', { cluster });
  if (isPaused) return ['The cluster is paused: the operator continues only once you resume it. See:', status];
  if (initFrom?.awaitsChoice === true) return ['The cluster still waits for you to choose its backup. See:', status];
  const wait = action('waitUntilReady', { cluster });
  return verified
    ? ['The operator restores the backup now, unless status shows another obstacle:', wait]
    : ['The operator continues with it:', status];
}

/** Words a refusal. The failure keeps its reason. */
export function loadFailure(refusal: LoadRefusal, state: SealKeyState, { keys, source }: FoundSealKeys): Failure {
  const { cluster, unsealKey } = state.names;
  const failure = (message: string, hint: string): Failure =>
    new Failure('config', message, { hint, reason: refusal.reason });
  switch (refusal.reason) {
    case 'NoCurrentKey':
      return failure(
        `--add: Secret ${unsealKey} has no current key`,
        'Load the key of the cluster first, without --add.',
      );
    case 'KeepsGeneratedKey':
      return failure(
        `--add: ${cluster} has started empty with the new key ${refusal.current}, ` +
          `so ${source} would not open later backups`,
        'Nothing was changed. Repeat without --add.',
      );
    case 'KeyLacking':
      return failure(
        `${source} has the key ${idsIn(keys).join(' and ')}, ` +
          `but ${nameOfData(state)} needs ${refusal.lacking.join(' and ')}`,
        `Nothing was changed. Find the file with that key: its first lines name the IDs.${ifMemberServes(state)}`,
      );
    case 'Undecidable':
      return failure(
        `${source} has the key ${digestOf(keys.key)}, but the key ${refusal.current} was loaded before, ` +
          `and nothing shows yet which one ${cluster} needs`,
        'Nothing was changed. Repeat once status asks for this key. ' +
          `Or, if the earlier file was wrong and you still have it, delete Secret ${unsealKey} first.`,
      );
    case 'KeyNotNeeded':
      return failure(
        `${source} has the key ${refusal.added.join(' and ')}, which ${cluster} does not need: ` +
          `it uses ${refusal.current} of Secret ${unsealKey}`,
        `Nothing was changed. ${ifEmpty(state)} To restore a backup from elsewhere that needs this key, ` +
          'repeat with --add. To change the key, run seal-key rotate.',
      );
  }
}

function nameOfData({ hasData, cluster }: SealKeyState): string {
  return hasData ? 'the data' : `the backup ${cluster?.status?.initFrom?.backup ?? ''}`;
}

function ifMemberServes({ members }: SealKeyState): string {
  return members.some(({ serves }) => serves)
    ? ' Restart no member, and run this without a file to take the key from one.'
    : '';
}

function ifEmpty({ cluster }: SealKeyState): string {
  const location = emptyLocation(cluster);
  return location === undefined
    ? 'If the cluster has come back empty, repeat once status names the earlier backups.'
    : `The cluster started EMPTY: there was no backup in ${location}. ${IF_DATA_EXPECTED}`;
}
