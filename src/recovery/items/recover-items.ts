/** One plan and one question for all kinds of item. */
import type { RecoveredItems } from '../../api/recovered-items.ts';
import { asFailure, Failure } from '../../base/failure.ts';
import { confirm } from '../../base/prompt.ts';
import { note, warning } from '../../base/words.ts';
import { endsRestriction, requireConsentToWeaken } from '../common/cautions.ts';
import { type CommandFor, doubtAboutItems } from '../common/doubts.ts';
import type { RecoverFlags } from '../common/flags.ts';
import type { MaySee } from '../common/names.ts';
import type { RecoverTerminal } from '../common/run.ts';
import { identifyServer, requireConsentToOverwrite, type ServerIdentity } from '../live/identity.ts';
import type { RecoveringUser } from '../live/permissions.ts';
import type { LiveServer } from '../live/server.ts';
import { describeTuningPlan, replacesTuning, withTuning, writesTuning } from '../live/tuning.ts';
import { groupUnwritten } from '../live/writes.ts';
import { cautionsOfPlan, laterCautions } from './cautions.ts';
import { findDefects } from './defects.ts';
import { countItems, describeFound, describeItemPlan, nameItems, warningsAboutItems } from './describe.ts';
import { findDestination, planItemTuning, relationOf } from './destination.ts';
import { failureAfter, type ItemsOutcome, type Planned, reportOfPlan } from './outcome.ts';
import { knownItems, planItems, type PlannedItem } from './plan.ts';
import { saveItems } from './save.ts';
import { type ItemAccess, readItemAccess } from './visible.ts';
import { type ItemWrites, writeItems } from './write.ts';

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
  flags: RecoverFlags,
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
  return showResult(session.live, planned, writes, log);
}

/** Checks whether what is there now works, and says what is not as it was. */
async function showResult(
  live: LiveServer,
  planned: Planned,
  writes: ItemWrites,
  log: RecoverTerminal['log'],
): Promise<ItemsOutcome> {
  const { found, destination, maySee } = planned;
  const plan = planned.plan.map((item) => (writes.kept.has(item) ? asKept(item) : item));
  const later = laterCautions(planned.cautions, destination, writes.sent);
  const defects = await findDefects({ ...destination, live, isGone: false }, plan, writes, log);
  const done = { ...planned, plan, cautions: [...planned.cautions, ...later], defects };
  const report = reportOfPlan(done, writes);
  log(`\n${destination.to ?? found.path}: ${describeResult(done, writes)}`);
  for (const limit of report.limits ?? []) log(note(limit));
  const warnings = [
    ...later.map(({ text }) => text),
    ...defects.map(({ text, hint }) => (hint === undefined ? text : `${text}. ${hint}`)),
    ...leftovers(done, writes),
    ...warningsAboutItems(found, maySee),
  ];
  for (const line of warnings) log(warning(line));
  return { report, failure: failureAfter(done, writes) };
}

/** Holds a backup against the live server, and shows the result. */
async function showPlan(
  session: ItemRecovery & { readonly access: ItemAccess; readonly server: ServerIdentity },
  given: RecoveredItems,
  flags: RecoverFlags,
  log: RecoverTerminal['log'],
): Promise<Planned> {
  const { live, access, server } = session;
  const relation = relationOf(given, server);
  const { items, unreadable } = knownItems(given, relation.isMove !== true);
  const found = { ...given, unreadable };
  log(`\n${describeFound(found, { items, unreadable }, access.maySee)}`);
  const permissions = session.hasKeys === true ? undefined : session.permissions;
  const destination = { ...(await findDestination(session, found, flags.to)), ...relation, found, permissions };
  const maySee: MaySee = (path) => destination.name !== undefined || access.maySee(path);
  const overwrite = flags.overwrite === true;
  const plan = await planItems(session, { source: found, items }, destination, overwrite);
  const tuning = await planItemTuning(session, found, destination, overwrite);
  const cautions = await cautionsOfPlan(live, plan, tuning, destination);
  log(
    ['', server.description, ...describeTuningPlan(tuning), ...describeItemPlan(plan, destination, maySee)].join('\n'),
  );
  for (const { text } of cautions) log(warning(text));
  return { found, destination, plan, tuning, cautions, maySee, userNamespace: live.namespace };
}

function asKept(item: PlannedItem): PlannedItem {
  return { ...item, state: 'kept', willWrite: false };
}

async function requireConsent(
  { plan, tuning, cautions }: Planned,
  server: ServerIdentity,
  flags: RecoverFlags,
  { process, signal }: RecoverTerminal,
): Promise<void> {
  const wanted = plan.filter(({ willWrite }) => willWrite);
  if (wanted.some(({ kind }) => kind.hasPrivateKeys)) requireSameCluster(server, flags);
  if (wanted.some(({ state }) => state === 'changed') || replacesTuning(tuning))
    requireConsentToOverwrite(server, flags);
  requireConsentToWeaken(cautions, flags);
  if (flags.yes === true) return;
  const what = withTuning(wanted.length === 0 ? undefined : countItems(wanted), tuning);
  const although = endsRestriction(cautions) ? ', although a restriction would not hold' : '';
  const prompt = `Type yes to write ${what} there${although}`;
  await confirm({ prompt, expected: 'yes', otherwise: 'nothing was written' }, process, signal);
}

/** The administrators of that cluster could use a private key from then on, so a typed yes is not enough. */
function requireSameCluster({ isSame, isOther }: ServerIdentity, { otherCluster }: RecoverFlags): void {
  if (isSame || otherCluster === true) return;
  const where = isOther ? 'another cluster' : 'a server that does not show its cluster in sys/health';
  throw new Failure('config', `nothing was written: this would copy private keys into ${where}`, {
    hint: 'Check the address and the backup. If both are right, add --other-cluster.',
  });
}

function describeResult({ plan, tuning }: Planned, { written, failed, stopped, isTuned }: ItemWrites): string {
  if (written.size > 0) return `${countItems([...written])} written`;
  // A write that has failed may have left a part.
  if (failed.size > 0 || stopped !== undefined) return 'nothing is known to be back';
  if (isTuned) return 'only its tuning was written';
  const isSame = tuning === undefined && plan.length > 0 && plan.every(({ state }) => state === 'same');
  // A backup that was made after a mistake has the wrong policy too.
  const earlier =
    '. OpenBao has all of this backup already. ' +
    'For an earlier state, add --before or --backup: the command changes shows which backup has it.';
  return `nothing was written${isSame ? earlier : ''}`;
}

/** What is not as it was in the backup, beyond what the failure says. */
function leftovers({ found, plan, maySee }: Planned, writes: ItemWrites): string[] {
  if (!found.path.endsWith('/')) return [];
  const changed = plan.filter(({ state, willWrite }) => state === 'changed' && !willWrite);
  const left = groupUnwritten(
    plan.filter(({ willWrite }) => willWrite),
    writes,
  );
  return [
    ...nameItems(changed, ' changed since the backup, and not overwritten', maySee).map(
      (line) => `${line}. To replace what OpenBao has, add --overwrite`,
    ),
    ...Array.from(left, ([label, items]) => nameItems(items, ` ${label}`, maySee)).flat(),
  ];
}
