import { handleAuthMethod, isLogin, keyInMethod, logIn, lookUpEntity } from './auth-methods.ts';
import { handleKv, setUpEngine } from './kv.ts';
import {
  type Call,
  DENIED,
  DONE,
  FORBIDDEN,
  found,
  NOT_FOUND,
  readOrWrite,
  refusal,
  type Response,
} from './messages.ts';
import { byPath, changeMount, type Mount, mountAt } from './mounts.ts';
import { capabilitiesAt, policyKey } from './policies.ts';
import { keyringTerm } from './seal.ts';
import { below } from './storage.ts';
import { cubbyholeOf, handleTokens, revokeWhere, type Token, tokenOf } from './tokens.ts';

/** Handles the paths that match a pattern. `rest` is the pattern's group. */
export type Route = readonly [RegExp, (call: Call, rest: string, token: Token) => Response];

const NEEDS_SUDO = /^sys\/(auth\/|rotate(\/keyring|\/root)?$|leases\/revoke-prefix\/|step-down)/;
const OPERATIONS: Readonly<Record<string, string>> = { GET: 'read', LIST: 'list', DELETE: 'delete' };
/** The path that every valid token may read. */
const UI_MOUNTS = 'sys/internal/ui/mounts';

const ROUTES: readonly Route[] = [
  [/^sys\/mounts$/, ({ storage }) => found(byPath(storage.entries, 'mounts'))],
  [/^sys\/mounts\/(.+)/, (call, path) => changeMount(call, 'mounts', path, (mount) => setUpEngine(call, mount))],
  [/^sys\/auth$/, ({ storage }) => found(byPath(storage.entries, 'auth'))],
  [/^sys\/auth\/(.+)/, (call, path) => changeMount(call, 'auth', path)],
  [/^sys\/plugins\/catalog$/, () => found({ auth: ['approle', 'jwt'], secret: ['kv'], database: [] })],
  [/^sys\/policies\/password\/$/, () => NOT_FOUND],
  [
    /^sys\/policies\/acl\/$/,
    ({ storage }) => found({ keys: below(storage.entries, policyKey('')).map(([name]) => name) }),
  ],
  [/^sys\/policies\/acl\/(.+)/, (call, name) => readOrWrite(call, policyKey(name), { name, ...call.body })],
  [/^sys\/internal\/ui\/mounts$/, ({ storage }) => found({ secret: byPath(storage.entries, 'mounts') })],
  [/^sys\/internal\/ui\/mounts\/(.+)/, readMountAt],
  [/^sys\/capabilities-self$/, readCapabilities],
  [/^sys\/key-status$/, ({ storage }) => found({ term: keyringTerm(storage.entries) })],
  [/^sys\/leases\/revoke-prefix\/(.+)/, revokePrefix],
  [/^sys\/namespaces/, () => NOT_FOUND],
  [/^sys\/loggers$/, () => DONE],
  [/^identity\/lookup\/entity$/, lookUpEntity],
  [/^auth\/token\//, (call, _rest, token) => handleTokens(call, token)],
  [/^cubbyhole\/(.+)/, (call, name) => readOrWrite(call, cubbyholeOf(call, call.token ?? '') + name, call.body)],
  [/^auth\/(.+)/, (call, path) => inMount(call, mountAt(call.storage.entries, 'auth', path), handleAuthMethod)],
  [/^(?!sys\/)(.+)/, (call, path) => inMount(call, mountAt(call.storage.entries, 'mounts', path), handleKv)],
];

/**
 * Checks the token of a request, and handles it.
 * @param serverRoutes paths that are about the server and its Raft cluster
 * @throws for a system path that is not simulated, so that no program takes that for an answer
 */
export function handleCall(call: Call, serverRoutes: readonly Route[] = []): Response {
  if (isLogin(call.path)) {
    const mount = methodOf(call);
    return mount === undefined ? DENIED : logIn(call, mount);
  }
  const token = tokenOf(call);
  if (token === undefined) return DENIED;
  if (!isAllowed(call, token)) return FORBIDDEN;
  for (const [pattern, handle] of [...serverRoutes, ...ROUTES]) {
    const match = pattern.exec(call.path);
    if (match) return handle(call, match[1] ?? '', token);
  }
  throw new Error(`the fake of OpenBao lacks ${call.method} ${call.path}`);
}

function methodOf({ storage, path }: Call): Mount | undefined {
  return path.startsWith('auth/') ? mountAt(storage.entries, 'auth', path.slice('auth/'.length)) : undefined;
}

function isAllowed(call: Call, { policies }: Token): boolean {
  const { path, storage } = call;
  const granted = capabilitiesAt(storage.entries, policies, path);
  if (granted.includes('root') || path.startsWith(UI_MOUNTS)) return true;
  return granted.includes(operationOf(call)) && (granted.includes('sudo') || !NEEDS_SUDO.test(path));
}

function operationOf(call: Call): string {
  const method = methodOf(call);
  const key = method && keyInMethod(call.path, method);
  const isNewRole = key?.includes('/role/') === true && call.storage.get(key) === undefined;
  return OPERATIONS[call.method] ?? (isNewRole ? 'create' : 'update');
}

function inMount(call: Call, mount: Mount | undefined, handle: (call: Call, mount: Mount) => Response): Response {
  if (mount === undefined) return refusal(404, `no handler for route "${call.path}". route entry not found.`);
  const isHelp = call.method === 'HELP' || call.query?.help !== undefined;
  return isHelp ? { status: 200, body: { help: mount.type } } : handle(call, mount);
}

function readMountAt({ storage }: Call, path: string): Response {
  const mount = mountAt(storage.entries, 'mounts', path);
  return mount === undefined ? DENIED : found(mount);
}

function readCapabilities({ storage, body }: Call, _rest: string, { policies }: Token): Response {
  const paths = body.paths as string[];
  const byName = paths.map((path) => [path, capabilitiesAt(storage.entries, policies, path)] as const);
  return found({
    ...Object.fromEntries(byName),
    ...(paths.length === 1 && { capabilities: byName[0]?.[1] }),
  });
}

function revokePrefix(call: Call, prefix: string): Response {
  revokeWhere(call, ({ path }) => path.startsWith(prefix));
  return DONE;
}
