/** Asks a sandbox who may do what. This writes aliases, roles and policies, so whatever only reads comes before it. */
import { forEachConcurrently } from '../base/concurrently.ts';
import { asFailure } from '../base/failure.ts';
import { isRefusedFor, Refused } from '../openbao/refusal.ts';
import type { MountInSandbox } from '../sandbox/engines.ts';
import { requestSandbox, type SandboxLogin } from '../sandbox/login.ts';
import type { AccessAnswer, AccessQuestion, PathQuestion, TrialQuestion } from './access-question.ts';
import { askSandbox, reasonGiven, stringsIn } from './ask.ts';
import type { TokenRecipe } from './callers.ts';

/** Begins the names of all that is written here. */
const OWN = 'backup-executor-rehearsal';
/** The most questions in one request. A server takes 1,000 strings in a request, and each question has two. */
const QUESTIONS_PER_REQUEST = 200;
/** The capabilities for folders. A server adds a slash to the path of these requests, and to no other. */
const OF_FOLDERS = ['list', 'scan'];

/** For a list of which only the refusal matters. */
const SHORT_LIST = { query: { limit: '1' }, maxBytes: 4_096 };

/** The answers of one sandbox. */
export async function askAccess(
  sandbox: SandboxLogin,
  mounts: readonly MountInSandbox[],
  { paths, trials }: { readonly paths: readonly PathQuestion[]; readonly trials: readonly TrialQuestion[] },
): Promise<Map<AccessQuestion, AccessAnswer>> {
  const answers = new Map<AccessQuestion, AccessAnswer>();
  const tokenFor = tokenMaker(sandbox, mounts);
  const orProblem = (questions: readonly AccessQuestion[], asking: () => Promise<void>): Promise<void> =>
    asking().catch((error: unknown) => {
      if (!(error instanceof Refused)) throw error;
      for (const question of questions) answers.set(question, { problem: reasonGiven(error) });
    });
  await forEachConcurrently(byToken(paths), ([asker, own]) =>
    orProblem(own, async () => {
      const token = await tokenFor(asker);
      for (let at = 0; at < own.length; at += QUESTIONS_PER_REQUEST) {
        const some = own.slice(at, at + QUESTIONS_PER_REQUEST);
        const allowedAt = await readCapabilities(sandbox, token, some);
        for (const question of some) answers.set(question, { allowed: allowedAt(question.path) });
      }
    }),
  );
  await forEachConcurrently(trials.entries(), ([at, trial]) =>
    orProblem([trial], async () => {
      const { asker, path, restriction = '' } = trial;
      const policy = `path ${JSON.stringify(path)} {\ncapabilities = ["create", "update"]\n${restriction}\n}`;
      await requestSandbox(sandbox, 'PUT', `${asker.namespace}sys/policies/acl/${OWN}-${at}`, { body: { policy } });
      const token = await tokenFor({ ...asker, tokenPolicies: [`${OWN}-${at}`] });
      answers.set(trial, { allowed: await sendTrial({ ...sandbox, token }, trial) });
    }),
  );
  return answers;
}

/**
 * Groups questions by the token that asks them. A server parses the policy `default` anew for each path, so a token has
 * it only for the paths that it covers.
 */
function byToken(paths: readonly PathQuestion[]): (readonly [TokenRecipe, PathQuestion[]])[] {
  return [...Map.groupBy(paths, ({ asker }) => asker)].flatMap(([asker, own]) => {
    const without = { ...asker, tokenPolicies: asker.tokenPolicies.filter((name) => name !== 'default') };
    return [...Map.groupBy(own, ({ policies }) => (policies.includes(`${asker.namespace}default`) ? asker : without))];
  });
}

/**
 * Corrects `after` where the answers differ only in listing a path that cannot be listed. Versions differ in which rule
 * decides about listing a folder. Where nothing can be listed that changes nobody's access, so there the answer of the
 * old server stands.
 */
export async function ignoreUnlistable(
  sandbox: SandboxLogin,
  paths: readonly PathQuestion[],
  before: ReadonlyMap<AccessQuestion, AccessAnswer>,
  after: Map<AccessQuestion, AccessAnswer>,
): Promise<void> {
  const allowedBy = (answer: AccessAnswer | undefined) => (answer && 'allowed' in answer ? answer.allowed : undefined);
  await forEachConcurrently(paths, async (question) => {
    const [was, is] = [allowedBy(before.get(question)), allowedBy(after.get(question))];
    if (was === undefined || is === undefined) return;
    const idle = new Set<string>();
    for (const capability of OF_FOLDERS.filter((each) => was.includes(each) !== is.includes(each))) {
      // Any other failure leaves it open, as in a sealed namespace.
      const error = await requestSandbox(sandbox, capability.toUpperCase(), `${question.path}/`, SHORT_LIST).catch(
        asFailure,
      );
      if (isRefusedFor(error, 'unsupported-path') || isRefusedFor(error, 'unsupported-operation')) idle.add(capability);
    }
    after.set(question, { allowed: [...new Set(is).symmetricDifference(idle)] });
  });
}

async function readCapabilities(
  sandbox: SandboxLogin,
  token: string,
  questions: readonly PathQuestion[],
): Promise<(path: string) => string[]> {
  const body = { token, paths: questions.flatMap(({ path }) => [path, `${path}/`]) };
  const { data, refused } = await askSandbox(sandbox, 'POST', 'sys/capabilities', { body });
  if (refused !== undefined) throw refused;
  return (path) => [
    ...stringsIn(data?.[path.trim()]).filter((capability) => ![...OF_FOLDERS, 'deny'].includes(capability)),
    ...stringsIn(data?.[`${path}/`.trim()]).filter((capability) => OF_FOLDERS.includes(capability)),
  ];
}

/**
 * Sends the requests of a trial, and returns the names of those that are allowed. A request to a path without a mount
 * gets 404 only after the policy has allowed it.
 */
async function sendTrial(
  sandbox: SandboxLogin,
  { asker, path, requests, restriction }: TrialQuestion,
): Promise<string[]> {
  const allowed: string[] = [];
  for (const [what, body] of Object.entries(requests)) {
    const { refused } = await askSandbox(sandbox, 'PUT', asker.namespace + path, { body });
    if (refused === undefined || (restriction !== undefined && refused.httpStatus === 404)) allowed.push(what);
  }
  return allowed;
}

/**
 * Returns a function that creates the token for a recipe. A token belongs to an entity if a role of the token store
 * creates it for an alias of that entity.
 */
function tokenMaker(
  sandbox: SandboxLogin,
  mounts: readonly MountInSandbox[],
): (recipe: TokenRecipe) => Promise<string> {
  const written = new Map<string, Promise<unknown>>();
  const writeOnce = (path: string, body: object): Promise<unknown> => {
    const key = path + JSON.stringify(body);
    const writing = written.get(key) ?? requestSandbox(sandbox, 'PUT', path, { body });
    written.set(key, writing);
    return writing;
  };
  const aliasOf = async ({ namespace, entity }: TokenRecipe): Promise<string | undefined> => {
    if (entity === undefined) return undefined;
    const accessor = mounts.find(({ path }) => path === `${namespace}auth/token/`)?.accessor;
    // An entity can have only one alias in a mount.
    const existing = entity.aliases.find((alias) => alias.mount_accessor === accessor);
    if (existing !== undefined) return existing.name;
    const name = `${OWN}-${entity.id}`.toLowerCase();
    await writeOnce(`${namespace}identity/entity-alias`, { name, canonical_id: entity.id, mount_accessor: accessor });
    return name;
  };
  return async (recipe) => {
    const store = `${recipe.namespace}auth/token`;
    // A batch token is not stored, which saves a write.
    const role = { allowed_entity_aliases: ['*'], token_type: 'batch', orphan: true, renewable: false };
    await writeOnce(`${store}/roles/${OWN}`, role);
    const body = {
      // Without any policy, it would get those of the root token.
      policies: [OWN, ...recipe.tokenPolicies],
      no_default_policy: !recipe.tokenPolicies.includes('default'),
      entity_alias: await aliasOf(recipe),
    };
    const { data, refused } = await askSandbox(sandbox, 'POST', `${store}/create/${OWN}`, { body });
    if (refused !== undefined) throw refused;
    return String(data?.client_token);
  };
}
