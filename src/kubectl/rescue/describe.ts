import { action, commandOf } from '../../advice/actions.ts';
import { specOf } from '../../api/cluster/resource.ts';
import { listing, printable, wrap } from '../../base/layout.ts';
import { warning, type Words } from '../../base/words.ts';
import { describeUnusedDisks } from '../../model/disks.ts';
import { volumeOf } from '../../model/names.ts';
import { PATHS } from '../../model/server-pod.ts';
import { briefState, isSurvivor } from './lost-members.ts';
import type { RescuePlan } from './plan.ts';
import type { Survey } from './survey.ts';

/** A table of what each member has. */
export function describeMembers({ members }: Survey, isTerminal: boolean): Words {
  const rows = members.map((member) => {
    const { index, file } = member.probe;
    const numbers = [index || file?.index, file?.term].map((number) => String(number ?? '-'));
    return [member.name, ...numbers, member.node ?? '-', printable(briefState(member))];
  });
  return listing([['MEMBER', 'INDEX', 'TERM', 'NODE', 'STATE'], ...rows], isTerminal);
}

/**
 * One warning for each survivor whose disk exists only for as long as its pod. A refusal may advise deleting that pod.
 */
export function warningsOnClaims({ members }: Survey): Words[] {
  return members
    .filter((member) => isSurvivor(member) && member.claim?.metadata.deletionTimestamp !== undefined)
    .map(({ name }) =>
      warning(
        `the claim ${volumeOf(name)} is being deleted. ` +
          `Do not delete the pod ${name}: its data would go with it. Once the ` +
          'other members have the data, the operator replaces that volume, and any copy on it is gone.',
      ),
    );
}

/** What a rescue is going to do, and what is lost. */
export function describeRescuePlan(
  { survivors, lost }: RescuePlan,
  { restores, cluster, mayListVolumes, disks, now }: Survey,
): string {
  const names = survivors.map(({ name }) => name).join(' and ');
  const steps = [
    ...survivors.flatMap(({ name, copy }) =>
      copy === undefined ? [] : `copy the data of ${name} to ${PATHS.data}/${copy} on its volume`,
    ),
    ...lost.map(({ name, volume }) => {
      const disk = volume === undefined ? '' : `, and keep its disk as PersistentVolume ${volume}`;
      return `replace the pod and the claim of ${name} with empty ones${disk}`;
    }),
    ...lost.flatMap(({ name, audit }) =>
      audit?.volume === undefined
        ? []
        : `give ${name} a new audit volume, and keep its log as PersistentVolume ${audit.volume}`,
    ),
    'check that the other members start empty',
    `restart ${names} without the other members, which then join again`,
  ];
  const warnings = [
    `Writes that did not reach ${names} are lost.`,
    disks.unused.length > 0 && 'The unused disks may have such writes, and are kept.',
    lost.length > 0 && 'Failed nodes must be off: members that still run there could be a second cluster.',
    !mayListVolumes &&
      'You may not list PersistentVolumes: an earlier disk of an empty member may still exist, with newer data.',
    restores.length > 0 && 'A restore has begun, and continues afterwards.',
    specOf(cluster, cluster.status?.version).unseal.type !== 'static' && 'The restart needs the service of the seal.',
  ].filter(Boolean);
  return [
    '',
    'This will:',
    ...steps.map((step) => wrap(step, 4, '  - ')),
    '',
    wrap(warnings.join(' '), 0),
    ...describeUnusedDisks(disks.unused, 0, now),
  ].join('\n');
}

/**
 * What was kept, and how to remove it.
 * @param flags of kubectl that lead to the cluster, already quoted
 */
export function describeResult({ survivors, lost }: RescuePlan, flags: readonly string[]): string {
  const copies = survivors.flatMap(({ name, copy }) =>
    copy === undefined ? [] : commandOf(action('removeRescueCopy', { pod: name, copy }), flags),
  );
  const disks = lost.flatMap(({ volume }) => volume ?? []);
  const lines = [
    ...(copies.length === 0
      ? []
      : [
          wrap('To go back to the copy, see the manual under "Undo a rescue". To remove it:', 0),
          ...copies.map((command) => `  ${command}`),
        ]),
    ...(disks.length === 0 ? [] : [wrap(`The old disks may have newer writes, and are kept: ${disks.join(', ')}.`, 0)]),
  ];
  return lines.join('\n');
}
