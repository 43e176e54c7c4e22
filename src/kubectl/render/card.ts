import { command } from '../../advice/actions.ts';
import { breakCommand, WIDTH, wrap } from '../../base/layout.ts';
import { formatDuration } from '../../base/units.ts';
import { describeDoubt } from '../../health/doubts.ts';
import type { RehearsalStatus } from '../../health/rehearsals.ts';
import { describeSealKeys } from '../../seal-keys/needed.ts';
import type { Card, CardSeal } from '../state/card.ts';
import { isLocalBuild, kubernetesStepOf, stepsOf } from './card-steps.ts';

/** Width of the label column. */
const LABEL = 12;
/** Lines that a sheet of paper has. */
const PAGE = 66;

/** A line of a labelled part; undefined is left out. */
type Line = string | { readonly command: string } | undefined;

/** The card as one page of text, with commands that can be copied. */
export function describeCard(card: Card, now: Date): string {
  const spaced = linesOf(card, now, ['']).join('\n');
  return spaced.split('\n').length <= PAGE ? spaced : linesOf(card, now, []).join('\n');
}

/**
 * The lines of a card.
 * @param gap the blank lines that a full page does without
 */
function linesOf(card: Card, now: Date, gap: readonly string[]): string[] {
  const { cluster, namespace, clusterId, target, backup, images, rehearsal } = card;
  const part = (label: string, ...lines: readonly Line[]): string[] =>
    lines
      .filter((line) => line !== undefined)
      .map((line, at) =>
        typeof line === 'string'
          ? wrap(line, LABEL, at === 0 ? label : '')
          : breakCommand(line.command, ' '.repeat(LABEL)),
      );
  const olderKeys = olderKeysIn(card);
  const doubt =
    card.mayBeEmpty === true
      ? MAY_BE_EMPTY
      : card.doubt && `WARNING: it ${describeDoubt(card.doubt, card.backup.key)}.`;
  const back = kubernetesStepOf(card);
  return [
    `RECOVERY CARD of the OpenBao cluster ${cluster}`.padEnd(WIDTH - 10) + now.toISOString().slice(0, 10),
    ...gap,
    ...part('Cluster', `${namespace}/${cluster}${clusterId === undefined ? '' : `, ID ${clusterId}`}`),
    ...part('Bucket', target, isInside(card) ? INSIDE : undefined),
    ...part('Copies', ...copiesOn(card)),
    ...part(
      'Backup',
      backup.key,
      `${minuteOf(backup.time)}, ${backup.bytes.toLocaleString('en')} bytes, SHA-256`,
      backup.sha256,
      doubt,
    ),
    ...part('Seal', ...sealIn(card), previousKeyIn(card.seal), olderKeys),
    ...part('Images', images.openbao, executorIn(card)),
    ...part('Rehearsal', rehearsalIn(rehearsal)),
    '',
    ...(back === undefined ? [] : [wrap(`INTO A NEW KUBERNETES. ${back.title}`, 0), ...back.commands, '']),
    'WITHOUT KUBERNETES. With Docker, in an empty folder. Replace each … first.',
    // Not indented: an indented END would not close its here-document.
    ...stepsOf(card).flatMap(({ title, commands }, at) => [...gap, `# ${at + 1}. ${title}`, ...commands]),
  ];
}

function executorIn({ images: { executor } }: Card): string {
  return isLocalBuild(executor) ? `${executor}, built by make app-images` : executor;
}

function copiesOn({ copies = [] }: Card): string[] {
  return copies.map(({ name, target }) => `${target}. Its card: --copy ${name}`);
}

/** Whether the store seems to run in the Kubernetes cluster whose loss the card is for. */
function isInside({ namespace, settings: { endpoint = '' } }: Card): boolean {
  const { hostname = '' } = URL.parse(endpoint) ?? {};
  // SERVICE.NAMESPACE of another namespace cannot be distinguished from a domain.
  const [service = '', domain = namespace, ...rest] = hostname.split('.');
  const isService = /^[^:]+$/.test(service) && domain === namespace && rest.length === 0;
  return isService || /\.svc$|\.svc\.|\.cluster\.local$/.test(hostname);
}

const INSIDE =
  'WARNING: this store seems to run in the same Kubernetes cluster, and would be gone with it. ' +
  'Copy the backups elsewhere.';

const MAY_BE_EMPTY =
  'WARNING: this may be of a cluster that was recreated empty. ' +
  'Keep the old card and seal key, and see the command status.';

function minuteOf(time: string): string {
  return `${new Date(time).toISOString().slice(0, 16).replace('T', ' ')} UTC`;
}

function sealIn({ seal, namespace, cluster }: Card): Line[] {
  const { type, keyId, sha256, secret } = seal;
  if (type === 'shamir') return ['Shamir. Keep enough unseal keys elsewhere: a restore needs them.'];
  const id = keyId === undefined ? '' : `, key ID ${keyId}`;
  if (type === undefined) {
    return [`external${id}. Keep a copy of the stanza "seal" of the servers' configuration, and access to its key.`];
  }
  if (type !== 'static') {
    return [
      `${type}${id}. Without this key no backup can be decrypted: protect it from deletion.`,
      secret && `Keep the Secret ${secret} elsewhere as a file seal.env, with NAME=VALUE for each key.`,
    ];
  }
  if (seal.keyMissing === true) {
    return [
      `static${id}. WARNING: the Secret ${secret ?? ''} does not have this key, and nothing else opens the backup. ` +
        'Restart no member: it may have the only copy. Run this, and keep a copy elsewhere:',
      { command: command('loadSealKey', { cluster }, namespace) },
    ];
  }
  return [
    sha256 === undefined ? `static${id}` : `static${id}, SHA-256`,
    sha256,
    'The key is not on this card. Keep the key file elsewhere:',
    { command: command('saveSealKey', { cluster }, namespace) },
  ];
}

function previousKeyIn({ previousKeyId }: CardSeal): string | undefined {
  return previousKeyId && `Keep the earlier key ${previousKeyId} too: a restore needs both.`;
}

function olderKeysIn({ seal, needed = {} }: Card): string | undefined {
  const sealKeys = needed.sealKeys?.filter(({ id }) => id !== seal.keyId && id !== seal.previousKeyId);
  const keys = describeSealKeys({ ...needed, sealKeys });
  return keys === '' ? undefined : `Older backups need other keys. Keep these too: ${keys}`;
}

const LEVELS = ['', 'the backup is complete', 'a server accepted it', 'it was opened', 'a known secret was read'];

function rehearsalIn({ time = '', level = 0, recoverySeconds }: Partial<RehearsalStatus> = {}): string {
  if (time === '') return 'never: this restore was not tried yet';
  const took = recoverySeconds === undefined ? '' : `, recovery time ${formatDuration(recoverySeconds * 1_000)}`;
  return `${minuteOf(time)}: ${LEVELS[level] ?? ''}${took}`;
}
