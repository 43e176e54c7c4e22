/** Words the obstacles of a merge, each with its fix. */
import { PARTIAL_KINDS } from '../../../api/partial-restore.ts';
import { cliOf } from '../../../api/product.ts';
import { Failure } from '../../../base/failure.ts';
import { firstNames } from '../../../base/first-names.ts';
import { printable } from '../../../base/layout.ts';
import { joinWords } from '../../../base/words.ts';
import type { MergeObstacle, Newcomer } from '../../../merge/draft.ts';
import type { MergeSides, PlacedMount } from '../../../merge/inventory.ts';
import type { MergePlan } from '../../../merge/plan.ts';
import { BAO } from '../../../printed/bao.ts';
import { encodeKeyPart } from '../../../reader/namespace-storage.ts';
import { countWithNoun } from '../../../recovery/common/names.ts';
import type { WayReader } from '../../../ways-back/describe.ts';
import { describeNearPaths } from './near-paths.ts';
import { offerWaysPast } from './obstacle-ways.ts';

type Program = 'bao' | 'vault';

const LEAVE_OUT = 'To restore the rest without it, name it with --except.';
const PLAIN = {
  NotInBackup: [
    'the backup has no such engine, auth method, namespace or policy',
    'Write it as in secret/, auth/userpass/ or sys/policies/acl/NAME, or name a backup from before the loss.',
  ],
  NothingToLeaveOut: [
    '--except matches nothing that could be left out',
    'Write the path as the plan of --dry-run does, such as sys/policies/acl/NAME or identity/entity/name/NAME.',
  ],
  NoMountToReset: [
    '--reset takes only a secrets engine or an auth method',
    'Name it with --only, which brings back what is missing of it.',
  ],
  StillExists: [
    'it is not lost, and has changed since the backup',
    'To discard those changes, name it with --reset (spec.partial.reset). To get single items back, use recover.',
  ],
  OwnSeal: ['the namespace has a seal of its own, and cannot be read', LEAVE_OUT],
  BeingDeleted: ['it is being deleted or moved', `Wait for that, or finish it if it is stuck. ${LEAVE_OUT}`],
  HalfDeletedInBackup: ['it was being deleted or moved when the backup was made', 'Name an earlier backup.'],
  NotRestorable: ['a sandbox cannot try quotas and audit devices, so they do not come back', 'Create it again.'],
  Declared: [
    "the servers' configuration has registered this plugin, so it does not come back",
    'Add its stanza plugin there.',
  ],
  SettingDiffers: ['this setting differs from the backup, and stays as it is', 'Write it again.'],
  NotCompared: ['its entries have an unknown format, and were not compared', LEAVE_OUT],
  Cycle: [
    'it would inherit from itself, since its groups were nested the other way after the backup',
    `Remove that nesting first. ${LEAVE_OUT}`,
  ],
  Expired: ['the policy has expired', 'The command recover can save its text to a file.'],
} as const;

const MISSPELT: ReadonlySet<MergeObstacle['reason']> = new Set([
  'NotInBackup',
  'NothingToLeaveOut',
  'NoMountToReset',
  'InsideOf',
]);

const isPlain = (obstacle: MergeObstacle): obstacle is Extract<MergeObstacle, { reason: keyof typeof PLAIN }> =>
  obstacle.reason in PLAIN;

function problemOf(obstacle: MergeObstacle): string {
  if (isPlain(obstacle)) return PLAIN[obstacle.reason][0];
  switch (obstacle.reason) {
    case 'InsideOf':
      return `it comes back only as a part of ${obstacle.outer}`;
    case 'Moved':
      return `it is not lost, but was moved to ${obstacle.mounts.live.path}`;
    case 'Irreplaceable':
      return `it has ${LOST[obstacle.what]} that the backup lacks, stored as ${firstNames(obstacle.entries, 5)}`;
    case 'UnknownEntries':
      return `only the backup stores ${countWithNoun(obstacle.count, ['entry', 'entries'])} of an unknown kind there`;
    case 'NeedsDeclared':
      return `it needs the plugin ${obstacle.plugin}, which the servers' configuration no longer has`;
    case 'Taken':
      return describeNewcomer(obstacle.by);
  }
}

const LOST = { key: 'private keys', revocation: 'revocations' } as const;

function describeNewcomer({ kind, name, alias }: Newcomer): string {
  if (alias !== undefined) return `one of its aliases now belongs to the ${alias.of} ${alias.ownerId}`;
  return `its place is taken by another ${PARTIAL_KINDS[kind][0]}, ${name}`;
}

/** An obstacle in a sentence. */
export function describeSkipped(obstacle: MergeObstacle): string {
  return printable(`${obstacle.path}: ${problemOf(obstacle)}`);
}

/** The failure for a plan with obstacles. Fixes that begin with the same sentence stand together. */
export function refuseObstacles(plan: MergePlan, reader: WayReader): Failure {
  const { obstacles, sides } = plan;
  const program = cliOf(reader.servers.product);
  const nearTo = (obstacle: MergeObstacle): string | undefined => nearMatchOf(obstacle, plan, reader);
  const problems = obstacles.map((each) =>
    [describeSkipped(each), nearTo(each) ?? []].flat().map(printable).join('. '),
  );
  const fixes = Map.groupBy(
    obstacles.map((each) => fixOf(each, sides, program)),
    ([sentence]) => sentence,
  );
  const hint = [...fixes].flatMap(([sentence, all]) => [
    ...(sentence === '' ? [] : [sentence]),
    ...new Set(all.flatMap(([, command]) => (command === undefined ? [] : `  ${command}`))),
  ]);
  const isMisspelt = obstacles.some(({ reason }) => MISSPELT.has(reason));
  const message = (problems.length === 1 ? problems : [`${problems.length} obstacles:`, ...problems]).join('\n  ');
  return new Failure(isMisspelt ? 'config' : 'restore-refused', message, {
    hint: joinWords([...offerWaysPast(obstacles, sides, reader), ...hint.map(printable)], '\n'),
  });
}

/** What a path that matches nothing may have meant. */
function nearMatchOf({ reason, path }: MergeObstacle, plan: MergePlan, { source }: WayReader): string | undefined {
  const namespace = source.userNamespace ?? '';
  if (reason === 'NotInBackup') return describeNearPaths(path, plan.nameable, namespace);
  const planned = plan.items.map((item) => item.path);
  return reason === 'NothingToLeaveOut' ? describeNearPaths(path, planned, namespace, 'plan') : undefined;
}

/** The sentence is empty if the ways back say it all. */
type Fix = readonly [sentence: string, command?: string];

function fixOf(obstacle: MergeObstacle, sides: MergeSides, program: Program): Fix {
  if (obstacle.reason === 'Taken') return moveAside(obstacle.by, sides, program);
  if (obstacle.reason === 'Moved') return moveBack(obstacle.mounts, program);
  if (obstacle.reason === 'InsideOf') return [''];
  if (obstacle.reason === 'Irreplaceable') return [KEEPS_IRREPLACEABLE[obstacle.what]];
  if (obstacle.reason === 'NeedsDeclared')
    return [`Add a stanza plugin with that type, name and version to each server, and reload them. ${LEAVE_OUT}`];
  return obstacle.reason === 'UnknownEntries' ? [LEAVE_OUT] : [PLAIN[obstacle.reason][1]];
}

const KEEPS_IRREPLACEABLE = {
  key:
    'A reset never gives up a key. Name a later backup that has it. ' +
    'If nothing needs that key, make a backup, delete the key, and repeat this command.',
  revocation: 'A reset never undoes a revocation. Name a later backup that has it.',
} as const;

const MOVE_MOUNT = 'Move it, and repeat this restore. A mount that is moved keeps its data, and loses its leases:';

function moveBack({ backup, live }: MergeSides<PlacedMount>, program: Program): Fix {
  return [MOVE_MOUNT, BAO.moveMount({ program, from: live.path, to: backup.path })];
}

function moveAside({ kind, namespace, name, alias }: Newcomer, sides: MergeSides, program: Program): Fix {
  const to = freeName(name, sides);
  const renamed = { program, namespace, id: name, name: to };
  if (alias !== undefined) {
    return [
      'Somebody has made or changed the identity that has this alias now, so it does not give way by itself. ' +
        'Its tokens keep their rights until you delete it. To free the alias:',
      BAO.renameAlias({ ...renamed, ...alias }),
    ];
  }
  if (kind === 'entity' || kind === 'group') return ['To free a name:', BAO.renameIdentity({ ...renamed, of: kind })];
  if (kind === 'engine' || kind === 'auth') {
    const folder = namespace + (kind === 'auth' ? 'auth/' : '');
    return [MOVE_MOUNT, BAO.moveMount({ program, from: folder + name, to: folder + to })];
  }
  if (kind === 'policy' && name !== 'default')
    return ['Or rename the live one:', BAO.movePolicy({ program, namespace, from: name, to })];
  return [UNMOVABLE[kind] ?? 'It cannot be renamed. Delete it if the one of the backup is to take its place.'];
}

const UNMOVABLE: Partial<Record<Newcomer['kind'], string>> = {
  policy: '',
  passwordPolicy: '',
  namespace: `A namespace cannot be moved: move its mounts to another, and delete it once it is empty. ${LEAVE_OUT}`,
};

/** A name that no mount and no policy has, on either side. */
function freeName(name: string, sides: MergeSides): string {
  const wanted = `new-${name}`;
  const isUsed = [sides.backup, sides.live].some(
    ({ mounts, survey }) =>
      mounts.values().some(({ row: { path } }) => path.startsWith(wanted) || wanted.startsWith(path)) ||
      survey.held.keys().some((key) => key.endsWith(`sys/policy/${encodeKeyPart(wanted)}`)),
  );
  return isUsed ? freeName(wanted, sides) : wanted;
}
