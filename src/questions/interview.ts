/** Puts the same questions to the old and the new server. They are made from what the old one has read. */
import { forEachConcurrently } from '../base/concurrently.ts';
import { type RulesByPolicy, rulesOfPolicy } from '../policies/policy-rules.ts';
import type { SandboxLogin } from '../sandbox/login.ts';
import {
  type AccessAnswer,
  type AccessQuestion,
  allowedIn,
  type PathQuestion,
  type TrialQuestion,
} from './access-question.ts';
import { askSandbox, problemOfRead } from './ask.ts';
import { askAccess } from './ask-access.ts';
import { type Caller, findCallers } from './callers.ts';
import { type CheckedPart, isWorking } from './check-parts.ts';
import { type EndpointsByType, findRemovedEndpoints, readEndpointsByType, typeOfMount } from './endpoints.ts';
import { activeEntitiesAmong } from './entities.ts';
import { findGoneSettings, givesPolicies, readStoredSettings, type StoredSettings } from './gone-settings.ts';
import { findMeetings } from './meetings.ts';
import { choosePathQuestions } from './path-questions.ts';
import { type RealEffect, RealEffects } from './real-effects.ts';
import { hasItemFolders, type ItemToRead, listStoredItems, readStoredItems, type StoredItem } from './stored-items.ts';
import { chooseTrialQuestions } from './trial-questions.ts';

/** What one server has answered. */
export interface ServerAnswers {
  readonly parts: readonly CheckedPart[];
  readonly items: readonly StoredItem[];
  readonly access: ReadonlyMap<AccessQuestion, AccessAnswer>;
  readonly endpoints: EndpointsByType;
}

/** The answers of the new server. */
export interface SecondInterview extends ServerAnswers {
  /** Of the answers that differ. */
  readonly effects: ReadonlyMap<AccessQuestion, RealEffect>;
  readonly removed: EndpointsByType;
  readonly goneSettings: readonly StoredSettings[];
}

/** The answers of the old server, with the questions. */
export interface FirstInterview extends ServerAnswers {
  readonly callers: readonly Caller[];
  readonly rules: RulesByPolicy;
  readonly paths: readonly PathQuestion[];
  readonly trials: readonly TrialQuestion[];
  readonly settings: readonly StoredSettings[];
  /** What could not be asked about this backup, in words. */
  readonly leftOut: readonly string[];
}

/** What no rehearsal of an upgrade shows. */
export const NEVER_ASKED: readonly string[] = [
  'logins, tokens that exist, and entities that have not logged in yet',
  'the values of secrets, and what needs a network, such as a database',
  'what an engine does with a request, such as which names PKI accepts, or how many versions KV keeps',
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
  const named = findCallers({ entities: activeEntitiesAmong(items), items, policies, rules });
  const meetings = findMeetings(named, rules);
  const callers = [...named, ...meetings.callers];
  const paths = choosePathQuestions(callers, rules);
  const trials = chooseTrialQuestions(named, rules, items, paths.questions);
  const questions = { paths: paths.questions, trials: trials.questions };
  const endpoints = await readEndpointsByType(sandbox, mounts);
  const settings = await readStoredSettings(sandbox, mounts, endpoints);
  const broken = await removeBrokenPolicies(sandbox, parts);
  const undocumented = new Set(mounts.filter((mount) => !endpoints.has(typeOfMount(mount))).map(({ type }) => type));
  return {
    ...questions,
    callers,
    rules,
    items,
    endpoints,
    settings,
    parts: [...parts, ...(await readKeyBackups(sandbox)).filter(isWorking)],
    access: await askAccess(sandbox, mounts, questions),
    leftOut: [
      ...[listed, meetings, paths, trials].flatMap(({ leftOut }) => leftOut),
      ...unaskedSourcesOfPolicies(settings, listed.items),
      ...read.flatMap(({ path, problem }) => (problem === undefined ? [] : `${path}: ${problem}`)),
      ...parsed.flatMap(([name, own]) =>
        own === undefined ? `the rules of ${name}: its text was not understood` : [],
      ),
      ...broken.map((name) => `the rules of ${name}: the old server does not read it`),
      ...[...undocumented].map((type) => `the endpoints of ${type}: the old server does not list them`),
    ],
  };
}

/** Names what gives policies to a login and is no item, in the mounts whose roles are asked. */
function unaskedSourcesOfPolicies(settings: readonly StoredSettings[], items: readonly ItemToRead[]): string[] {
  const asked = new Set(items.map(({ path }) => path));
  return settings
    .filter((each) => givesPolicies(each) && hasItemFolders(each.mount) && !asked.has(each.path))
    .map(({ path }) => `the policies that ${path} gives to a login`)
    .sort();
}

/** Asks the new server. A mount or a policy that does not work is one difference, so nothing within it is asked. */
export async function interviewNew(
  sandbox: SandboxLogin,
  parts: readonly CheckedPart[],
  first: FirstInterview,
): Promise<SecondInterview> {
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
  const endpoints = await readEndpointsByType(sandbox, mounts);
  const settings = first.settings.filter(({ mount }) => working.has(mount.uuid));
  return {
    items,
    access,
    endpoints,
    parts: [...parts, ...(await readKeyBackups(sandbox))],
    goneSettings: await findGoneSettings(sandbox, settings, endpoints),
    effects: await findEffects(sandbox, first, access),
    removed: await findRemovedEndpoints(sandbox, mounts, { before: first.endpoints, after: endpoints }),
  };
}

async function findEffects(
  sandbox: SandboxLogin,
  { parts, paths, trials, access: before }: FirstInterview,
  after: ServerAnswers['access'],
): Promise<SecondInterview['effects']> {
  const real = new RealEffects(
    sandbox,
    parts.flatMap(({ mount }) => mount ?? []),
  );
  const effects = new Map<AccessQuestion, RealEffect>();
  await forEachConcurrently([...paths, ...trials], async (question) => {
    const was = allowedIn(before.get(question));
    const is = allowedIn(after.get(question));
    const changed = was && is ? [...new Set(was).symmetricDifference(new Set(is))] : [];
    if (changed.length === 0) return;
    effects.set(
      question,
      await ('rules' in question ? real.atPath(question, changed) : real.ofTrial(question, changed)),
    );
  });
  return effects;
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
