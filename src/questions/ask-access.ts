/** Asks a sandbox who may do what. This writes aliases, roles and policies, so whatever only reads comes before it. */
import { forEachConcurrently } from '../base/concurrently.ts';
import { Refused } from '../openbao/refusal.ts';
import type { MountInSandbox } from '../sandbox/engines.ts';
import { requestSandbox, type SandboxLogin } from '../sandbox/login.ts';
import {
  type AccessAnswer,
  type AccessQuestion,
  type PathQuestion,
  type TrialQuestion,
  WITHOUT_MOUNT,
} from './access-question.ts';
import { askSandbox, isDeniedTo, reasonGiven, stringsIn } from './ask.ts';
import type { TokenRecipe } from './callers.ts';
import { findLowercasedPaths } from './name-case.ts';

/** Begins the names of all that is written here. */
const OWN = 'backup-executor-rehearsal';
const WITHOUT_POLICIES: TokenRecipe = { namespace: '', tokenPolicies: [] };
/** The most questions in one request. A server takes 1,000 strings in a request, and each question has two. */
const QUESTIONS_PER_REQUEST = 200;
/** The capabilities for folders. A server adds a slash to the path of these requests, and to no other. */
export const OF_FOLDERS: readonly string[] = ['list', 'scan'];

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
  let policies = 0;
  const tokenWith = async (policy: string, asker: TokenRecipe = WITHOUT_POLICIES): Promise<string> => {
    policies += 1;
    const name = `${OWN}-${policies}`;
    await requestSandbox(sandbox, 'PUT', `${asker.namespace}sys/policies/acl/${name}`, { body: { policy } });
    return await tokenFor({ ...asker, tokenPolicies: [name] });
  };
  const all = paths.map(({ path }) => path);
  const lowercased = await findLowercasedPaths(sandbox, mounts, all, tokenWith);
  const asked = ({ path }: PathQuestion): string => lowercased.get(path) ?? path;
  await forEachConcurrently(byToken(paths), ([asker, own]) =>
    orProblem(own, async () => {
      const token = await tokenFor(asker);
      for (let at = 0; at < own.length; at += QUESTIONS_PER_REQUEST) {
        const some = own.slice(at, at + QUESTIONS_PER_REQUEST);
        const allowedAt = await readCapabilities(sandbox, token, some.map(asked));
        for (const question of some) {
          const allowed = await withRealScan({ ...sandbox, token }, question, allowedAt(asked(question)));
          answers.set(question, { allowed, isLowercased: lowercased.has(question.path) });
        }
      }
    }),
  );
  await forEachConcurrently(trials, (trial) =>
    orProblem([trial], async () => {
      const { asker, path, limits: { pattern = path } = {}, parameter: { restriction = '' } = {} } = trial;
      const policy = `path ${JSON.stringify(pattern)} {\ncapabilities = ["create", "update"]\n${restriction}\n}`;
      const token = await tokenWith(policy, asker);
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

/** Takes `scan` from a real request, because `sys/capabilities` takes it for `list`. */
async function withRealScan(caller: SandboxLogin, { path, rules }: PathQuestion, said: string[]): Promise<string[]> {
  if (!rules.some(({ rule }) => rule.capabilities.includes('scan'))) return said;
  const isDenied = await isDeniedTo(caller, 'SCAN', `${path}/`);
  return [...said.filter((capability) => capability !== 'scan'), ...(isDenied ? [] : ['scan'])];
}

async function readCapabilities(
  sandbox: SandboxLogin,
  token: string,
  paths: readonly string[],
): Promise<(path: string) => string[]> {
  const body = { token, paths: paths.flatMap((path) => [path, `${path}/`]) };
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
async function sendTrial(sandbox: SandboxLogin, { asker, path, requests }: TrialQuestion): Promise<string[]> {
  const allowed: string[] = [];
  for (const [what, bodies] of Object.entries(requests)) {
    for (const body of bodies) {
      const { refused } = await askSandbox(sandbox, 'PUT', asker.namespace + path, { body });
      if (refused !== undefined && (!path.startsWith(WITHOUT_MOUNT) || refused.httpStatus !== 404)) continue;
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
    return written.getOrInsertComputed(key, () => requestSandbox(sandbox, 'PUT', path, { body }));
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
