/** Asks a sandbox who may do what. This writes aliases, roles and policies, so whatever only reads comes before it. */
import { forEachConcurrently } from '../base/concurrently.ts';
import { asFailure } from '../base/failure.ts';
import { Refused } from '../openbao/refusal.ts';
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
export const OF_FOLDERS: readonly string[] = ['list', 'scan'];
/** For a request of which only the refusal matters. */
const SHORT_LIST = { maxBytes: 4_096 };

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
        for (const question of some) {
          const allowed = await withRealRequests({ ...sandbox, token }, question, allowedAt(question.path));
          answers.set(question, { allowed });
        }
      }
    }),
  );
  await forEachConcurrently(trials.entries(), ([at, trial]) =>
    orProblem([trial], async () => {
      const { asker, path, parameter: { restriction = '' } = {} } = trial;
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

/** Matches the paths at which newer servers compare a rule with the name in small letters. */
const WITH_CAPITALS = /(^|\/)(auth\/.+\/(roles?|users|groups|certs)|sys\/(policy|policies\/acl))\/[^/]*[A-Z][^/]*$/;

/** Replaces the capabilities in which `sys/capabilities` can be wrong by the results of real requests. */
async function withRealRequests(
  caller: SandboxLogin,
  { path, rules }: PathQuestion,
  said: string[],
): Promise<string[]> {
  const requests = [
    // It takes `scan` for `list`.
    ...(rules.some(({ rule }) => rule.capabilities.includes('scan')) ? [['scan', 'SCAN', `${path}/`] as const] : []),
    ...(WITH_CAPITALS.test(path) ? [['read', 'GET', path] as const] : []),
  ];
  const allowed = new Set(said);
  for (const [capability, method, target] of requests) {
    const failure = await requestSandbox(caller, method, target, SHORT_LIST).then(() => undefined, asFailure);
    if (failure?.httpStatus === 403) allowed.delete(capability);
    else allowed.add(capability);
  }
  return [...allowed];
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
  { asker, path, requests, parameter }: TrialQuestion,
): Promise<string[]> {
  const allowed: string[] = [];
  for (const [what, bodies] of Object.entries(requests)) {
    for (const body of bodies) {
      const { refused } = await askSandbox(sandbox, 'PUT', asker.namespace + path, { body });
      if (refused !== undefined && (parameter === undefined || refused.httpStatus !== 404)) continue;
      allowed.push(what);
      break;
    }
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
