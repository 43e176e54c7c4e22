/**
 * Checks that the other members start empty before the survivors leave them. A new claim need not get an empty volume:
 * some storage classes name its folder after the claim. Until the survivors have left, a member that starts with its
 * old data is only a member that has returned.
 */
import { commandForUser } from '../../advice/actions.ts';
import { Failure } from '../../base/failure.ts';
import { formatDuration } from '../../base/units.ts';
import { sentences, warning, words } from '../../base/words.ts';
import type { Commands } from './behind.ts';
import { isSurvivor, statesOf } from './lost-members.ts';
import type { RescueFlags, RescuePlan } from './plan.ts';
import type { Replacing } from './replace-lost.ts';
import type { Survey, SurveyedMember } from './survey.ts';
import { waitUntil } from './wait.ts';

/** Milliseconds for a new member to get a node, a volume and its image. */
const START_TIMEOUT_MS = 180_000;

/** What asking the disks needs. */
export interface AskDisksInput extends Replacing {
  readonly commands: Commands;
}

const namesOf = (members: readonly SurveyedMember[]): string => members.map(({ name }) => name).join(' and ');
const hasData = (member: SurveyedMember): boolean => isSurvivor(member) || member.probe.role === 'sealed';

/**
 * Waits until all members but the survivors have started empty. Those that do not start are passed if they are too few
 * to elect a leader: the operator stops such a member if it has data later.
 * @param look surveys the cluster again
 * @returns the last survey
 * @throws {Failure} `config` if a member has data, or a majority has not shown its disks
 */
export async function requireEmptyDisks(
  ctx: AskDisksInput,
  look: () => Promise<Survey>,
  plan: RescuePlan,
  { assumeEmpty = false }: RescueFlags,
): Promise<Survey> {
  let survey = await look();
  const notEmpty = (): SurveyedMember[] =>
    survey.members.filter(
      ({ name, probe }) => probe.role !== 'empty' && plan.survivors.every((one) => one.name !== name),
    );
  const isSettled = (): boolean => notEmpty().some(hasData) || notEmpty().every(({ crashes }) => crashes);
  if (!assumeEmpty && !isSettled()) {
    const limit = formatDuration(START_TIMEOUT_MS);
    ctx.log(`waiting up to ${limit} for ${namesOf(notEmpty())} to start, to see that nothing is on the volume`);
    await waitUntil(ctx, START_TIMEOUT_MS, async () => {
      survey = await look();
      return isSettled();
    });
  }
  const unseen = notEmpty();
  if (unseen.some(hasData)) throw returnedFailure(unseen.filter(hasData));
  const { voters } = plan;
  const isMajority = unseen.filter(({ name }) => voters.includes(name)).length > voters.length / 2;
  if (isMajority && !assumeEmpty) throw unseenFailure(unseen, ctx.commands);
  if (unseen.length > 0) ctx.log(warning(`${namesOf(unseen)}: not started, so the volume was not checked`));
  return survey;
}

const MANUAL = 'See the manual under "A new volume has old data".';

function returnedFailure(members: readonly SurveyedMember[]): Failure {
  return new Failure('config', `${namesOf(members)}: started with data, so the volume is not a new one`, {
    hint: sentences(
      'The survivors were not restarted.',
      'Delete no claim and no PersistentVolume: the old and the new one may be the same folder.',
      words`If that data is intact, the cluster may recover by itself: see ${commandForUser('status', {})}.`,
      'Otherwise rename the folder on the storage, delete the pod, and run this command again.',
      MANUAL,
    ),
  });
}

function unseenFailure(members: readonly SurveyedMember[], commands: Commands): Failure {
  return new Failure(
    'config',
    `${statesOf(members)}: these members may still start with their old data, and elect a leader of their own`,
    {
      hint:
        'The survivors were not restarted. Give the members nodes and volumes, ' +
        'or rename their folders on the storage if they crash, and run this command again. ' +
        `${MANUAL} Only if your storage class ` +
        `gives every new claim an empty volume:\n  ${commands.rescueWith('assumeEmpty')}`,
    },
  );
}
