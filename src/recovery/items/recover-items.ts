/** One plan and one question for all kinds of item. */
import type { RecoveredItems } from '../../api/recovered-items.ts';
import { Failure } from '../../base/failure.ts';
import { confirm } from '../../base/prompt.ts';
import { note, warning } from '../../base/words.ts';
import { type CommandFor, doubtAboutItems } from '../common/doubts.ts';
import type { RecoverFlags } from '../common/flags.ts';
import type { MaySee } from '../common/names.ts';
import type { RecoverTerminal } from '../common/run.ts';
import { identifyServer, requireConsentToOverwrite, type ServerIdentity } from '../live/identity.ts';
import type { RecoveringUser } from '../live/permissions.ts';
import { groupUnwritten, reportUnchecked } from '../live/writes.ts';
import { countItems, describeFound, describeItemPlan, nameItems, warningsAboutItems } from './describe.ts';
import { findDestination } from './destination.ts';
import { failureAfter, type ItemsOutcome, type Planned, reportOfPlan } from './outcome.ts';
import { knownItems, planItems, type PlannedItem } from './plan.ts';
import { saveItems } from './save.ts';
import { readItemAccess } from './visible.ts';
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
  const { items, unreadable } = knownItems(given);
  const found = { ...given, unreadable };
  const access = await readItemAccess(session, found);
  if (flags.file !== undefined) return saveItems(given, flags.file, { ...access, commandFor: session.commandFor }, log);
  log(`\n${describeFound(found, { items, unreadable }, access.maySee)}`);
  const destination = await findDestination(session, found, flags.to);
  const maySee: MaySee = (path) => destination.name !== undefined || access.maySee(path);
  const plan = await planItems(session, { source: found, items }, destination, flags.overwrite === true);
  const planned = { found, destination, plan, maySee, userNamespace: session.live.namespace };
  const server = await identifyServer(session.live, found.clusterId);
  log(['', server.description, ...describeItemPlan(plan, destination, maySee)].join('\n'));
  const wanted = plan.filter(({ willWrite }) => willWrite);
  const doubt = wanted.length === 0 ? undefined : doubtAboutItems(found, session.commandFor);
  if (doubt !== undefined) return { report: reportOfPlan(planned, new Set()), failure: doubt };
  await requireConsent(wanted, server, flags, terminal);
  const writes = await writeItems(session.live, destination, wanted, log);
  const done = { ...planned, plan: plan.map((item) => (writes.kept.has(item) ? asKept(item) : item)) };
  const report = { ...reportOfPlan(done, writes.written), ...reportUnchecked(writes) };
  log(`\n${destination.to ?? found.path}: ${describeResult(done, writes)}`);
  for (const limit of report.limits ?? []) log(note(limit));
  for (const line of [...leftovers(done, writes), ...warningsAboutItems(found, maySee)]) log(warning(line));
  return { report, failure: failureAfter(done, writes) };
}

function asKept(item: PlannedItem): PlannedItem {
  return { ...item, state: 'kept', willWrite: false };
}

async function requireConsent(
  wanted: readonly PlannedItem[],
  server: ServerIdentity,
  flags: RecoverFlags,
  { process, signal }: RecoverTerminal,
): Promise<void> {
  if (wanted.length === 0) return;
  if (wanted.some(({ kind }) => kind.hasPrivateKeys)) requireSameCluster(server, flags);
  if (wanted.some(({ state }) => state === 'changed')) requireConsentToOverwrite(server, flags);
  if (flags.yes === true) return;
  const prompt = `Type yes to write ${countItems(wanted)} there`;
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

function describeResult({ plan }: Planned, { written, failed, stopped }: ItemWrites): string {
  if (written.size > 0) return `${countItems([...written])} written`;
  // A write that has failed may have left a part.
  if (failed.size > 0 || stopped !== undefined) return 'nothing is known to be back';
  const isSame = plan.length > 0 && plan.every(({ state }) => state === 'same');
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
