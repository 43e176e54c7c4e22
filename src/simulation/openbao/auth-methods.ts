import { claimsSignedBy } from '../machine/jwt.ts';
import {
  type Call,
  DENIED,
  type Fields,
  found,
  listed,
  readOrWrite,
  refusal,
  type Response,
  UNSUPPORTED,
} from './messages.ts';
import { folderOf, type Mount, mountsIn } from './mounts.ts';
import { namesBelow } from './storage.ts';
import { DEFAULT_TTL, loggedIn, millisecondsOf } from './tokens.ts';

/** The fields of roles and users that a login depends on. */
interface Role {
  readonly token_policies?: readonly string[] | string;
  readonly token_no_default_policy?: boolean;
  readonly token_ttl?: unknown;
  readonly audience?: string;
  readonly bound_service_account_names?: readonly string[];
  readonly bound_service_account_namespaces?: readonly string[];
  readonly bound_audiences?: readonly string[];
  readonly bound_subject?: string;
  readonly password?: string;
}

/** A login at an auth method. */
interface Login extends Call {
  readonly mount: Mount;
  readonly folder: string;
}

/** Whether a path below `auth/` is a login, which needs no token. */
export const isLogin = (path: string): boolean => /^auth\/[^/]+\/login(\/[^/]+)?$/.test(path);

/** Handles a login by Kubernetes, JWT or password. */
export function logIn(call: Call, mount: Mount): Response {
  const login = { ...call, mount, folder: folderOf('auth', mount) };
  return LOGINS[mount.type]?.(login) ?? UNSUPPORTED;
}

const LOGINS: Readonly<Record<string, (login: Login) => Response>> = {
  kubernetes(login) {
    const role = roleOf(login);
    if (role === undefined) return refusal(400, `invalid role name "${String(login.body.role)}"`);
    const claims = login.reviewToken(String(login.body.jwt));
    if (claims === undefined || ![claims.aud].flat().includes(role.audience)) return DENIED;
    const [, , namespace = '', name = ''] = String(claims.sub).split(':');
    if (!role.bound_service_account_namespaces?.includes(namespace))
      return refusal(403, 'namespace not authorized');
    if (!role.bound_service_account_names?.includes(name))
      return refusal(403, 'service account name not authorized');
    return issue(login, role);
  },
  jwt(login) {
    const role = roleOf(login);
    if (role === undefined) return refusal(400, `role "${String(login.body.role)}" could not be found`);
    const problem = jwtProblem(login, role);
    return problem === undefined ? issue(login, role) : refusal(400, `error validating token: ${problem}`);
  },
  userpass(login) {
    const name = login.path.split('/').at(-1) ?? '';
    const user = login.storage.get(`${login.folder}user/${name}`) as Role | undefined;
    if (user === undefined || user.password !== login.body.password)
      return refusal(400, 'invalid username or password');
    const alias = aliasKey(login, login.mount.accessor, name);
    if (login.storage.get(alias) === undefined) login.storage.put(alias, { name });
    return issue(login, user);
  },
};

function roleOf({ storage, folder, body }: Login): Role | undefined {
  return storage.get(`${folder}role/${String(body.role)}`) as Role | undefined;
}

function jwtProblem({ storage, folder, body, now }: Login, role: Role): string | undefined {
  const config = storage.get(`${folder}config`) as Fields | undefined;
  const claims = claimsSignedBy(String(body.jwt), (config?.jwt_validation_pubkeys ?? []) as string[]);
  if (claims === undefined) return 'no known key successfully validated the token signature';
  const audiences = [claims.aud].flat();
  const problems = {
    'invalid issuer (iss) claim': ![undefined, claims.iss].includes(config?.bound_issuer),
    'invalid subject (sub) claim': ![undefined, claims.sub].includes(role.bound_subject),
    'invalid audience (aud) claim': role.bound_audiences?.some((one) => audiences.includes(one)) !== true,
    'token is expired': Number(claims.exp) * 1_000 + JWT_LEEWAY < now,
  };
  return Object.entries(problems).find(([, isFound]) => isFound)?.[0];
}

const JWT_LEEWAY = 210_000;

function issue(login: Login, role: Role): Response {
  const policies = [role.token_policies ?? [], role.token_no_default_policy === true ? [] : 'default'].flat();
  const expires = login.now + (millisecondsOf(role.token_ttl) ?? DEFAULT_TTL);
  return loggedIn(login, { path: `auth/${login.mount.path}login`, policies, expires, period: 0 });
}

/** OpenBao creates an entity at the first login of a user. */
function aliasKey({ storage }: Call, accessor: unknown, name: unknown): string {
  const identity = mountsIn(storage.entries, 'mounts').find(({ type }) => type === 'identity');
  return `${identity ? folderOf('mounts', identity) : ''}packer/buckets/${String(accessor)}-${String(name)}`;
}

/** Handles `identity/lookup/entity`. */
export function lookUpEntity(call: Call): Response {
  const entity = call.storage.get(aliasKey(call, call.body.alias_mount_accessor, call.body.alias_name));
  return entity === undefined ? { status: 204 } : found(entity);
}

/** The key that a path below an auth method stands for; undefined for a path that it does not have. */
export function keyInMethod(path: string, mount: Mount): string | undefined {
  const rest = path.slice(`auth/${mount.path}`.length);
  const name = rest.replace(/^users\/([^/]*)(\/password)?$/, 'user/$1').replace(/^role$/, 'role/');
  return /^(config$|role\/|user\/)/.test(name) ? folderOf('auth', mount) + name : undefined;
}

/** Handles the configuration, roles and users of an auth method. */
export function handleAuthMethod(call: Call, mount: Mount): Response {
  const key = keyInMethod(call.path, mount);
  if (key === undefined) return UNSUPPORTED;
  if (call.method === 'LIST') return listed(namesBelow(call.storage.entries, key));
  // A role or user keeps the fields that a write leaves out.
  const before = key.endsWith('/config') ? undefined : (call.storage.get(key) as Fields | undefined);
  return readOrWrite(call, key, { ...before, ...call.body });
}
