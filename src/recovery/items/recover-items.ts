/** One plan and one question for all kinds of item. */
import type { RecoveredItems } from '../../api/recovered-items.ts';
import { asFailure } from '../../base/failure.ts';
import { warning } from '../../base/words.ts';
import { lossesIn } from '../common/cautions.ts';
import { type CommandFor, doubtAboutItems } from '../common/doubts.ts';
import type { MaySee } from '../common/names.ts';
import type { RecoverTerminal } from '../common/run.ts';
import { identifyServer, type ServerIdentity } from '../live/identity.ts';
import type { RecoveringUser } from '../live/permissions.ts';
import { describeTuningPlan, writesTuning } from '../live/tuning.ts';
import { explainMissingPlace, offerCommands, offerOriginal, type SourcedFlags } from '../ways/offers.ts';
import { cautionsOfPlan } from './cautions.ts';
import { requireConsent } from './consent.ts';
import { describeFound, describeItemPlan } from './describe.ts';
import { findDestination, planItemTuning, relationOf } from './destination.ts';
import { findOtherWays, stateOf } from './other-ways.ts';
import { type ItemsOutcome, type Planned, reportOfPlan } from './outcome.ts';
import { knownItems, pathIn, planItems } from './plan.ts';
import { showResult } from './result.ts';
import { saveItems } from './save.ts';
import { type ItemAccess, readItemAccess } from './visible.ts';
import { writeItems } from './write.ts';

/** What the recovery of items works with. */
export interface ItemRecovery extends RecoveringUser {
  readonly commandFor: CommandFor;
}

/**
 * Shows the plan for items, asks, and writes them to the live server or to `file`.
 * @throws {Failure} only before anything is written
 */
export async function recoverItems(
  session: ItemRecovery,
  given: RecoveredItems,
  flags: SourcedFlags,
  terminal: RecoverTerminal,
): Promise<ItemsOutcome> {
  const { log } = terminal;
  const access = await readItemAccess(session, given);
  if (flags.file !== undefined) return saveItems(given, flags.file, { ...access, commandFor: session.commandFor }, log);
  const server = await identifyServer(session.live, given.clusterId);
  const planned = await showPlan({ ...session, access, server }, given, flags, log);
  const { found, destination, plan, tuning } = planned;
  const wanted = plan.filter(({ willWrite }) => willWrite);
  if (wanted.length > 0 || writesTuning(tuning)) {
    const refusal =
      doubtAboutItems(found, session.commandFor) ??
      (await requireConsent(planned, server, flags, terminal).then(() => undefined, asFailure));
    // The report has the whole plan, for a program that has yet to agree.
    if (refusal !== undefined) return { report: reportOfPlan(planned), failure: refusal };
  }
  const mayWeaken = flags.allowLostRestrictions;
  const writes = await writeItems(session.live, { destination, wanted, tuning, mayWeaken, log });
  return showResult(session.live, planned, writes, { flags, log });
}

/** Holds a backup against the live server, and shows the result. */
async function showPlan(
  session: ItemRecovery & { readonly access: ItemAccess; readonly server: ServerIdentity },
  given: RecoveredItems,
  flags: SourcedFlags,
  log: RecoverTerminal['log'],
): Promise<Planned> {
  const { live, access, server } = session;
  const relation = relationOf(given, server);
  const { items, unreadable } = knownItems(given, relation.isMove !== true);
  const found = { ...given, unreadable };
  log(`\n${describeFound(found, { items, unreadable }, access.maySee)}`);
  const permissions = session.hasKeys === true ? undefined : session.permissions;
  const ownPaths = items.slice(0, 1).map((item) => pathIn(found, item));
  const place = await findDestination(session, found, flags.to).catch(
    explainMissingPlace(session, found, { flags, ownPaths }),
  );
  const destination = { ...place, ...relation, found, permissions };
  const maySee: MaySee = (path) => destination.name !== undefined || access.maySee(path);
  const overwrite = flags.overwrite === true;
  const plan = await planItems(session, { source: found, items }, destination, overwrite);
  const tuning = await planItemTuning(session, found, destination, overwrite);
  const cautions = await cautionsOfPlan(live, plan, tuning, destination);
  log(
    ['', server.description, ...describeTuningPlan(tuning), ...describeItemPlan(plan, destination, maySee)].join('\n'),
  );
  if (plan.some(({ willWrite }) => willWrite))
    for (const line of await offerOriginal(live, found, stateOf(destination), flags)) log(line);
  for (const { text } of cautions) log(warning(text));
  for (const line of await offerCommands(live, lossesIn(cautions), found, flags)) log(line);
  const otherWays = await findOtherWays(live, { found, destination, plan, maySee }, flags);
  return { found, destination, plan, tuning, cautions, maySee, userNamespace: live.namespace, otherWays };
}
