import type { OlderBackup } from '../../api/recovered.ts';
import type { RecoveredFolder } from '../../api/recovered-folder.ts';
import type { Failure } from '../../base/failure.ts';
import { writePrivateFile } from '../../base/new-file.ts';
import { confirm } from '../../base/prompt.ts';
import { warning } from '../../base/words.ts';
import { type CommandFor, doubtAboutFolder } from '../common/doubts.ts';
import type { RecoverFlags } from '../common/flags.ts';
import { countSecrets, leadingNames, type MaySee } from '../common/names.ts';
import { apiPath, inFolder } from '../common/paths.ts';
import type { RecoverTerminal } from '../common/run.ts';
import { identifyServer, requireConsentToOverwrite } from '../live/identity.ts';
import type { RecoveringUser } from '../live/permissions.ts';
import {
  cautionsOfTuning,
  replacesTuning,
  reportTuning,
  type TuningReport,
  withTuning,
  writesTuning,
} from '../live/tuning.ts';
import { failureOfWrites, groupUnwritten, reportUnchecked } from '../live/writes.ts';
import { explainMissingPlace, offerOriginal, type SourcedFlags } from '../ways/offers.ts';
import {
  describeEnd,
  describeFolder,
  describeFolderPlan,
  describeLostMetadata,
  describeServer,
} from './describe-folder.ts';
import { reportedTo, warnOfApiPath } from './destination.ts';
import type { EngineAction } from './engine.ts';
import type { FolderAccess } from './folder-access.ts';
import {
  type FolderPlan,
  type FolderSession,
  gapsOf,
  leftAs,
  namesFromBackup,
  OVERWRITTEN,
  planFolder,
  type PlannedSecret,
  secretNames,
  type SecretState,
} from './folder-plan.ts';
import { openFolderSession } from './folder-session.ts';
import { type FolderWrites, writeFolder } from './folder-write.ts';
import { allWarnings, discardedNotice, elsewhereNotice, notBackFailure, unreadableFailure } from './not-back.ts';
import { forbiddenFailure, planFailure } from './plan-failure.ts';
import { checkReplaced, type SearchIn } from './replaced.ts';
import { SAME_VALUES } from './versions.ts';

/** What the recovery of a folder works with. */
export interface FolderRecovery extends RecoveringUser {
  readonly searchIn: SearchIn;
  readonly commandFor: CommandFor;
}

/** The JSON output of `recover --recursive`. It has no values, and only names that the token may list. */
export interface FolderReport
  extends
    Pick<
      RecoveredFolder,
      'path' | 'backup' | 'made' | 'damaged' | 'moved' | 'unchecked' | 'unread' | 'replaced' | 'rolledBackTo'
    >,
    TuningReport {
  /** With `--to`: the destination, from the root namespace. */
  readonly to?: string;
  /** Absent with `--file`, as is `plan`. */
  readonly engineAction?: EngineAction;
  readonly plan?: Partial<Record<SecretState, { readonly count: number; readonly names: readonly string[] }>>;
  /** Secrets that were written to the file, or to the live server and read back. */
  readonly written: number;
  /** Secrets that were to be written, and are not known to be back. */
  readonly left: number;
  /** The secrets in `left` that may be back, but could not be read. */
  readonly notChecked?: number;
  /** Older backups, with the number of further secrets in each. */
  readonly older: readonly { readonly backup: string; readonly count: number }[];
}

/** The end of a recovery. Without a failure, it is complete for its backup, which says nothing about older ones. */
export interface FolderOutcome {
  readonly report: FolderReport;
  readonly failure?: Failure | undefined;
}

/** What the action for an engine says of that of the backup. */
const STATE_OF_ENGINE = { enable: 'gone', configure: 'replaced', differs: 'replaced', keep: 'exists' } as const;

/**
 * Shows the plan for a folder, asks, and writes it to the live server or to `file`.
 * @throws {Failure} only before anything is written
 */
export async function recoverFolder(
  recovery: FolderRecovery,
  found: RecoveredFolder,
  flags: SourcedFlags,
  terminal: RecoverTerminal,
): Promise<FolderOutcome> {
  const { log } = terminal;
  const { live, searchIn, commandFor } = recovery;
  const open = (each: RecoveredFolder): Promise<FolderSession> => openFolderSession(recovery, each, flags.to);
  const session = await open(found);
  const { access, folder, destination } = session;
  const { maySee } = access;
  log(`\n${describeFolder(folder, maySee)}`);
  if (flags.file !== undefined) return saveFolder(folder, flags.file, { ...access, commandFor }, log);
  const part = { ...found, type: 'kv' };
  const ownPaths = found.secrets.slice(0, 1).map(({ name }) => apiPath(inFolder(found, name), 'data'));
  const plan = await planFolder(session, flags.overwrite === true).catch(
    explainMissingPlace(recovery, part, { flags, ownPaths }),
  );
  const server = await identifyServer(live, folder.clusterId);
  log(['', describeServer(server, destination), ...describeFolderPlan(session, plan)].join('\n'));
  warnOfApiPath(destination, folder).forEach((line) => log(line));
  const toWrite = secretNames(plan.secrets.filter(({ willWrite }) => willWrite));
  const wanted = toWrite.length;
  const report = { ...reportOf(folder, plan.older), ...reportedTo(destination), ...planReport(plan, maySee) };
  const doubt = doubtAboutFolder(folder, toWrite, maySee, commandFor);
  if (doubt !== undefined) return { report: { ...report, written: 0, left: wanted }, failure: doubt };
  (await offerOriginal(live, part, STATE_OF_ENGINE[plan.engine], flags)).forEach((line) => log(line));
  if (plan.secrets.some(overwrites) || replacesTuning(plan.tuning)) requireConsentToOverwrite(server, flags);
  const warnings = [
    ...cautionsOfTuning(plan.tuning).map(({ text }) => text),
    ...allWarnings(folder, plan, namesFromBackup(plan), maySee),
  ];
  const warn = (): void => warnings.forEach((line) => log(warning(line)));
  await confirmPlan(withTuning(wanted === 0 ? undefined : countSecrets(wanted), plan.tuning), flags, terminal, warn);
  const writes = await writeFolder(session, plan, log);
  const written = writes.written.size;
  const failure =
    failureOfWrites(destination.path, toWrite, writes, ({ length }) => `${length} of ${countSecrets(wanted)}`) ??
    planFailure(session, plan) ??
    (wanted === 0 ? elsewhereNotice(folder, plan, await checkReplaced(session, searchIn, open, log)) : undefined);
  log(`${destination.path}: ${describeResult(plan, wanted, written)}`);
  for (const line of leftovers(session, plan, writes)) log(warning(line));
  warn();
  log(describeEnd(folder, destination.path, namesFromBackup(plan).length - (wanted - written)));
  const counts = { written, left: wanted - written, ...reportUnchecked(writes) };
  return { report: { ...report, ...counts, ...reportTuning(plan.tuning, writes.isTuned) }, failure };
}

function overwrites({ state, willWrite }: PlannedSecret): boolean {
  return willWrite && OVERWRITTEN.has(state);
}

/** @param what empty if there is nothing to write */
async function confirmPlan(
  what: string,
  { yes }: RecoverFlags,
  { process, signal }: RecoverTerminal,
  warn: () => void,
): Promise<void> {
  if (what === '' || yes === true) return;
  warn();
  const prompt = `Type yes to write ${what} there`;
  await confirm({ prompt, expected: 'yes', otherwise: 'nothing was written' }, process, signal);
}

/**
 * Writes the secrets of a folder to a new file, as one JSON object with their relative names as keys.
 * @throws {Failure} `config` if the file cannot be written
 */
export function saveFolder(
  folder: RecoveredFolder,
  file: string,
  { may, maySee, commandFor }: Pick<FolderAccess, 'may' | 'maySee'> & Pick<FolderRecovery, 'commandFor'>,
  log: RecoverTerminal['log'],
): FolderOutcome {
  const isAllowed = (name: string): boolean => may('read', name) && maySee(name);
  const all = [...folder.secrets, ...folder.fileOnly];
  const secrets = all.filter(({ name }) => isAllowed(name));
  const names = secrets.map(({ name }) => name);
  const gaps = gapsOf(folder, () => true);
  const report = reportOf(folder, gaps.older);
  const doubt = doubtAboutFolder(folder, names, maySee, commandFor);
  if (doubt !== undefined) return { report: { ...report, written: 0, left: names.length }, failure: doubt };
  writePrivateFile(file, Object.fromEntries(secrets.map(({ name, data }) => [name, data])));
  log(`\n${file}: has the values of ${countSecrets(secrets.length)}, without their metadata`);
  for (const line of allWarnings(folder, gaps, names, maySee)) log(warning(line));
  log(describeEnd(folder, file, secrets.length));
  return {
    report: { ...report, written: secrets.length, left: 0 },
    failure:
      forbiddenFailure(folder, all.length - secrets.length) ??
      unreadableFailure(folder, { isFile: true }, maySee) ??
      notBackFailure(folder, gaps.onlyDeleted, maySee) ??
      discardedNotice(folder, names, maySee),
  };
}

function describeResult({ secrets, tuning }: FolderPlan, wanted: number, written: number): string {
  if (wanted > 0) return `${written} of ${countSecrets(wanted)} written`;
  const isSame = secrets.length > 0 && secrets.every(({ state }) => state === 'same');
  return `${writesTuning(tuning) ? 'no secret' : 'nothing'} to write${isSame ? `. ${SAME_VALUES}` : ''}`;
}

function reportOf(
  { path, backup, made, damaged, moved, unchecked, unread, replaced, rolledBackTo }: RecoveredFolder,
  older: readonly OlderBackup[],
): Omit<FolderReport, 'written' | 'left'> {
  const counts = older.map((each) => ({ backup: each.backup, count: each.names.length }));
  return {
    path,
    backup,
    made,
    damaged,
    moved: moved ?? [],
    unchecked,
    unread,
    replaced,
    rolledBackTo,
    older: counts,
  };
}

function planReport({ engine, secrets }: FolderPlan, maySee: MaySee): Pick<FolderReport, 'engineAction' | 'plan'> {
  const states = [...Map.groupBy(secrets, ({ state }) => state)].map(
    ([state, group]) =>
      [state, { count: group.length, names: group.map(({ secret }) => secret.name).filter(maySee) }] as const,
  );
  return { engineAction: engine, plan: Object.fromEntries(states) };
}

/** What is not as it was in the backup. */
function leftovers(
  { destination, access: { maySee } }: FolderSession,
  { secrets }: FolderPlan,
  writes: FolderWrites,
): string[] {
  const { written } = writes;
  const line = (names: readonly string[], what: string, fix: string): string[] =>
    names.length === 0 ? [] : [`${countSecrets(names.length)} ${what}${leadingNames(names, maySee)}. ${fix}`];
  return [
    ...line(
      secretNames(leftAs({ secrets }, 'changed')),
      `${destination.isUnrelated ? 'with other values there' : 'changed since the backup'}, and not overwritten`,
      'For the values of the backup, add --overwrite',
    ),
    ...line(
      secretNames(secrets.filter(({ losesMetadata }) => losesMetadata)).filter(
        (name) => destination.engine === 1 && written.has(name),
      ),
      `written ${describeLostMetadata(destination, secrets)}`,
      'To keep it, choose an engine of version 2',
    ),
    ...line(
      writes.withoutMetadata,
      'written without the metadata of the backup',
      'OpenBao has other metadata, or your token lacks read and create on metadata/. ' +
        'A second run with such a token adds it',
    ),
    ...line(
      secretNames(secrets.filter(({ gap, willWrite }) => gap !== undefined && !willWrite)),
      'left without the metadata of the backup',
      'That needs update on metadata/, and --overwrite to replace other metadata',
    ),
    ...Array.from(
      groupUnwritten(secretNames(secrets.filter(({ willWrite }) => willWrite)), writes),
      ([label, names]) => `${countSecrets(names.length)} ${label}${leadingNames(names, maySee)}`,
    ),
  ];
}
