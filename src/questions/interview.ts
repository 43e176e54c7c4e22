/** Puts the same questions to the old and the new server. They are made from what the old one has read. */
import type { SandboxLogin } from '../sandbox/login.ts';
import type { AccessAnswer, AccessQuestion, PathQuestion, TrialQuestion } from './access-question.ts';
import { askSandbox, problemOfRead } from './ask.ts';
import { askAccess, ignoreUnlistable } from './ask-access.ts';
import { type Caller, findCallers } from './callers.ts';
import { type CheckedPart, isWorking } from './check-parts.ts';
import { activeEntitiesAmong } from './entities.ts';
import { choosePathQuestions } from './path-questions.ts';
import { rulesOfPolicy } from './policy-rules.ts';
import { listStoredItems, readStoredItems, type StoredItem } from './stored-items.ts';
import { chooseTrialQuestions } from './trial-questions.ts';

/** What one server has answered. */
export interface ServerAnswers {
  readonly parts: readonly CheckedPart[];
  readonly items: readonly StoredItem[];
  readonly access: ReadonlyMap<AccessQuestion, AccessAnswer>;
}

/** The answers of the old server, with the questions. */
export interface FirstInterview extends ServerAnswers {
  readonly callers: readonly Caller[];
  readonly paths: readonly PathQuestion[];
  readonly trials: readonly TrialQuestion[];
  /** What could not be asked about this backup, in words. */
  readonly leftOut: readonly string[];
}

/** What no rehearsal of an upgrade shows. */
export const NEVER_ASKED: readonly string[] = [
  'logins, tokens that exist, and entities that have not logged in yet',
  'the values of secrets, and what needs a network, such as a database',
  'what the old version loses at a restart too, such as members of a group from another namespace',
  "the servers' configuration, and several servers together",
];

/**
 * The policies that belong to the server. Each version writes its own text into them, and no token can be given them.
 */
export const POLICIES_OF_THE_SERVER: readonly string[] = ['root', 'response-wrapping', 'control-group'];

/** Makes the questions, and asks the old server. */
export async function interviewOld(sandbox: SandboxLogin, parts: readonly CheckedPart[]): Promise<FirstInterview> {
  const mounts = workingMounts(parts);
  const listed = await listStoredItems(sandbox, mounts);
  const read = await readStoredItems(sandbox, listed.items);
  const items = read.filter(({ problem }) => problem === undefined);
  const policies = parts
    .filter(isWorking)
    .flatMap(({ policy }) => (policy === undefined || POLICIES_OF_THE_SERVER.includes(policy.name) ? [] : policy));
  const parsed = policies.map((policy) => [policy.namespace + policy.name, rulesOfPolicy(policy)] as const);
  const rules = new Map(parsed.map(([name, own = []]) => [name, own]));
  const { callers, ...ofCallers } = findCallers({ entities: activeEntitiesAmong(items), items, policies, rules });
  const [paths, trials] = [choosePathQuestions(callers, rules), chooseTrialQuestions(callers, rules, items)];
  const questions = { paths: paths.questions, trials: trials.questions };
  await removeBrokenPolicies(sandbox, parts);
  return {
    ...questions,
    callers,
    items,
    parts: [...parts, ...(await readKeyBackups(sandbox)).filter(isWorking)],
    access: await askAccess(sandbox, mounts, questions),
    leftOut: [
      ...[listed, ofCallers, paths, trials].flatMap(({ leftOut }) => leftOut),
      ...read.flatMap(({ path, problem }) => (problem === undefined ? [] : `${path}: ${problem}`)),
      ...parsed.flatMap(([name, own]) =>
        own === undefined ? `the rules of ${name}: its text was not understood` : [],
      ),
    ],
  };
}

/** Asks the new server. A mount or a policy that does not work is one difference, so nothing within it is asked. */
export async function interviewNew(
  sandbox: SandboxLogin,
  parts: readonly CheckedPart[],
  first: FirstInterview,
): Promise<ServerAnswers> {
  const mounts = workingMounts(parts);
  const working = new Set(mounts.map(({ uuid }) => uuid));
  const items = await readStoredItems(
    sandbox,
    first.items.filter(({ mount }) => working.has(mount.uuid)),
  );
  const broken = await removeBrokenPolicies(sandbox, parts);
  const canAsk = ({ policies }: AccessQuestion): boolean => !policies.some((name) => broken.includes(name));
  const questions = { paths: first.paths.filter(canAsk), trials: first.trials.filter(canAsk) };
  const access = await askAccess(sandbox, mounts, questions);
  await ignoreUnlistable(sandbox, questions.paths, first.access, access);
  return { items, parts: [...parts, ...(await readKeyBackups(sandbox))], access };
}

function workingMounts(parts: readonly CheckedPart[]): NonNullable<CheckedPart['mount']>[] {
  return parts.filter(isWorking).flatMap(({ mount }) => mount ?? []);
}

/**
 * Deletes the policies that do not work from a sandbox, and returns their names. A token with a policy that does not
 * parse gets no answer at all, also not for its other policies.
 */
async function removeBrokenPolicies(sandbox: SandboxLogin, parts: readonly CheckedPart[]): Promise<string[]> {
  const broken = parts.flatMap((part) => (isWorking(part) ? [] : (part.policy ?? [])));
  for (const { namespace, name } of broken) await askSandbox(sandbox, 'DELETE', `${namespace}sys/policies/acl/${name}`);
  return broken.map(({ namespace, name }) => namespace + name);
}

/**
 * Reads the backups of unseal or recovery keys that a server can keep, encrypted with PGP. The server refuses these
 * requests if it has none.
 */
function readKeyBackups(sandbox: SandboxLogin): Promise<CheckedPart[]> {
  return Promise.all(
    ['sys/rekey/backup', 'sys/rekey/recovery-key-backup', 'sys/rotate/root/backup', 'sys/rotate/recovery/backup'].map(
      async (name): Promise<CheckedPart> => {
        const problem = problemOfRead(await askSandbox(sandbox, 'GET', name));
        return { kind: 'backup of keys', name, ...(problem !== undefined && { problem }) };
      },
    ),
  );
}
