/** Rehearses an upgrade. The two sandboxes run one after the other, so this needs no more room than a rehearsal. */
import { isSameProgram } from '../../../api/product.ts';
import type { Rehearsal } from '../../../api/report.ts';
import type { UpgradeRehearsal } from '../../../api/upgrade-rehearsal.ts';
import { nameOf, withKey } from '../../../archive/backup-names.ts';
import { type BackupFacts, requireFacts } from '../../../archive/facts.ts';
import { digestOf } from '../../../base/digest.ts';
import { asFailure, Failure } from '../../../base/failure.ts';
import { printable } from '../../../base/layout.ts';
import { flag, words } from '../../../base/words.ts';
import { checkParts } from '../../../questions/check-parts.ts';
import { findAnswerDifferences, unansweredBy } from '../../../questions/differences.ts';
import {
  type FirstInterview,
  interviewNew,
  interviewOld,
  NEVER_ASKED,
  type SecondInterview,
} from '../../../questions/interview.ts';
import { accountForRules } from '../../../questions/unasked-rules.ts';
import { readMountedEngines } from '../../../sandbox/engines.ts';
import { SEAL_NOT_INCLUDED } from '../../../sandbox/seal-configuration.ts';
import { isUnloadable } from '../../../sandbox/unloadable.ts';
import { keysMissing, requireSealOrKeys, type SandboxVisit, withUnsealedSandbox } from '../open-sandbox.ts';
import type { SandboxSettings } from '../open-settings.ts';
import { type RehearsalInput, rehearseBackup } from './rehearse.ts';

/** The binary of a server, with its product and version. */
export interface NamedProgram {
  readonly path: string;
  readonly name: string;
}

/** What the rehearsal of an upgrade works with. */
export interface UpgradeInput extends Omit<RehearsalInput, 'backups' | 'settingsFor'> {
  readonly facts: BackupFacts;
  readonly settings: SandboxSettings;
  /** The old program, or why there is none. */
  readonly from: NamedProgram | Failure;
  readonly to: NamedProgram;
  /** Whether the old program may use the seal for a new one that lacks it. A pod has the plugins of the old one. */
  readonly mayLendSeal: boolean;
}

/**
 * Opens one backup in the old and in the new server, and compares their answers.
 * @returns also why the old server was not asked, in which case the result has only the faults of the new one
 * @throws {Failure} if the new server does not open the backup
 */
export async function rehearseUpgrade(
  input: UpgradeInput,
): Promise<{ readonly result: UpgradeRehearsal; readonly withoutOld?: Failure }> {
  const { facts, settings, from } = input;
  requireSealOrKeys(facts, settings);
  const before = from instanceof Failure ? from : await askOld(input, from).catch(unlessFatal(facts));
  if (before instanceof Failure) return { result: resultOf(input, await openInNew(input)), withoutOld: before };
  let after: SecondInterview | undefined;
  const rehearsal = await openInNew(input, async (sandbox, parts) => {
    after = await interviewNew(sandbox, parts, before);
  });
  if (after === undefined) throw keysMissing(facts, settings);
  return { result: resultOf(input, rehearsal, { before, after }) };
}

/**
 * For `catch`: returns the failure if the old version does not load the data, since the new version may. It throws any
 * other failure.
 */
function unlessFatal({ key }: BackupFacts): (error: unknown) => Failure {
  return (error) => {
    const failure = withKey(key, asFailure(error));
    if (!isUnloadable(error)) throw failure;
    return failure;
  };
}

async function askOld(input: UpgradeInput, from: NamedProgram): Promise<FirstInterview> {
  const { facts, reader, settings, log, signal } = input;
  log(`asking ${from.name} about ${nameOf(facts.key)}, in a sandbox without a network`);
  const visit: SandboxVisit = {
    facts,
    settings: { ...settings, program: from.path },
    chunks: () => reader.read(facts.key, signal),
    accept: (archive) => requireFacts(facts, archive),
    signal,
  };
  return withUnsealedSandbox(visit, async ({ access, plugins }) =>
    interviewOld(access, await checkParts(access, await readMountedEngines(access), plugins)),
  );
}

/** A whole rehearsal with the new program. Its faults are among the differences, and so are no failure here. */
async function openInNew(input: UpgradeInput, interview?: RehearsalInput['interview']): Promise<Rehearsal> {
  const { facts, settings, to, log } = input;
  log(`asking ${to.name}`);
  const settingsFor = () => Promise.resolve({ ...settings, program: to.path });
  const { rehearsal, failure } = await rehearseBackup({ ...input, settingsFor, interview, isQuick: true }, facts);
  if (failure === undefined || rehearsal.faults !== undefined) return rehearsal;
  if (failure.reason === SEAL_NOT_INCLUDED) return withLentSeal(input, interview, failure);
  if (interview === undefined || !isUnloadable(failure)) throw failure;
  throw failure.with({
    hint: `The old version has opened this backup. Keep the servers on it until a rehearsal with ${to.name} passes.`,
  });
}

/**
 * Rehearses with a new program that lacks the seal, by letting the old program use the seal for it. From 2.7 on, the
 * seals of the clouds are plugins.
 */
async function withLentSeal(
  input: UpgradeInput,
  interview: RehearsalInput['interview'],
  lack: Failure,
): Promise<Rehearsal> {
  const { facts, from, to, mayLendSeal } = input;
  if (!mayLendSeal || from instanceof Failure) {
    const fix = words`Add its stanza plugin "kms" to ${flag('seal-file')}, and set ${flag('plugin-dir')}.`;
    throw lack.with({ hint: words`Servers with ${to.name} need a plugin for this seal. ${fix}` });
  }
  const settings = { ...input.settings, sealProgram: from.path };
  const rehearsal = await openInNew({ ...input, settings, mayLendSeal: false }, interview);
  const gap = `the ${facts.seal.type} seal, for which ${to.name} needs a plugin`;
  return { ...rehearsal, notTried: [gap, ...(rehearsal.notTried ?? [])] };
}

function resultOf(
  { facts, settings, from, to }: UpgradeInput,
  { faults = [], notTried = [] }: Rehearsal,
  answers?: { readonly before: FirstInterview; readonly after: SecondInterview },
): UpgradeRehearsal {
  const { differences, notes } = findAnswerDifferences(faults, answers);
  const versions = { from: answers && from.name, to: to.name };
  const digest = digestOf(JSON.stringify([versions, differences]));
  const found = { key: facts.key, ...versions, count: differences.length, digest, differences };
  if (answers === undefined) return { ...found, leftOut: notTried };
  const { before, after } = answers;
  const { maker = from.name } = settings;
  const ofMaker = isSameProgram(from.name, maker) ? [] : [`${maker}, which made the backup`];
  const rules = accountForRules(before);
  return {
    ...found,
    notes,
    asked: {
      parts: before.parts.length,
      items: after.items.length,
      paths: after.access.size,
      entities: new Set(before.callers.flatMap(({ entity }) => entity ?? [])).size,
      rules: rules.asked,
      ofRules: rules.total,
    },
    leftOut: [...ofMaker, ...unansweredBy(before), ...before.leftOut, ...rules.leftOut, ...notTried].map(printable),
    notAsked: NEVER_ASKED,
  };
}
