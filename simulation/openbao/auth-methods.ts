import { crc32 } from 'node:zlib';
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
import { DEFAULT_TTL_MS, loggedIn, millisecondsOf } from './tokens.ts';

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
  readonly bound_claims?: Fields;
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
    if (claims === undefined) return DENIED;
    if (![claims.aud].flat().includes(role.audience)) return refusal(403, OTHER_AUDIENCE);
    const [, , namespace = '', name = ''] = String(claims.sub).split(':');
    if (!role.bound_service_account_namespaces?.includes(namespace)) return refusal(403, 'namespace not authorized');
    if (!role.bound_service_account_names?.includes(name)) return refusal(403, 'service account name not authorized');
    return issue(login, role, claims.sub);
  },
  jwt(login) {
    const config = login.storage.get(`${login.folder}config`) as Fields | undefined;
    if (config === undefined) return refusal(400, 'could not load configuration');
    const role = roleOf(login);
    if (role === undefined) return refusal(400, `role "${String(login.body.role)}" could not be found`);
    const claims = claimsSignedBy(String(login.body.jwt), (config.jwt_validation_pubkeys ?? []) as string[]);
    if (claims === undefined) return refusal(400, `error validating token: ${UNKNOWN_SIGNER}`);
    const problem = tokenProblem(claims, role, config.bound_issuer, login.now) ?? claimsProblem(claims, role);
    return problem === undefined ? issue(login, role, claims.sub) : refusal(400, problem);
  },
  userpass(login) {
    const name = login.path.split('/').at(-1) ?? '';
    const user = login.storage.get(`${login.folder}user/${name}`) as Role | undefined;
    if (user === undefined || user.password !== login.body.password)
      return refusal(400, 'invalid username or password');
    return issue(login, user, name);
  },
};

function roleOf({ storage, folder, body }: Login): Role | undefined {
  return storage.get(`${folder}role/${String(body.role)}`) as Role | undefined;
}

function tokenProblem(claims: Fields, role: Role, issuer: unknown, now: number): string | undefined {
  const audiences = [claims.aud].flat();
  const problems = {
    'invalid issuer (iss) claim': ![undefined, claims.iss].includes(issuer),
    'invalid subject (sub) claim': ![undefined, claims.sub].includes(role.bound_subject),
    [OTHER_AUDIENCE]: role.bound_audiences?.some((one) => audiences.includes(one)) !== true,
    'invalid expiration time (exp) claim: token is expired': Number(claims.exp) * 1_000 + JWT_LEEWAY < now,
  };
  const [problem] = Object.entries(problems).find(([, isFound]) => isFound) ?? [];
  return problem && `error validating token: ${problem}`;
}

/**
 * Why claims do not match the bound claims of a role; undefined if they do. The name of a bound claim is a JSON pointer
 * if it begins with a slash.
 */
function claimsProblem(claims: Fields, role: Role): string | undefined {
  for (const [name, allowed] of Object.entries(role.bound_claims ?? {})) {
    const parts = name.startsWith('/') ? name.split('/').slice(1) : [name];
    const value = parts.reduce<unknown>((parent, part) => (parent as Fields | undefined)?.[part], claims);
    if ([allowed].flat().includes(value)) continue;
    const problem = value === undefined ? 'is missing' : 'does not match any associated bound claim values';
    return `error validating claims: claim "${name}" ${problem}`;
  }
  return undefined;
}

const OTHER_AUDIENCE = 'invalid audience (aud) claim: audience claim does not match any expected audience';
const UNKNOWN_SIGNER = 'error verifying token signature: no known key successfully validated the token signature';
const JWT_LEEWAY = 210_000;

function issue(login: Login, role: Role, name: unknown): Response {
  const { key, alias, bucket } = bucketOf(login, login.mount.accessor, name);
  if (bucket[alias] === undefined) login.storage.put(key, { ...bucket, [alias]: entityOf(login, name) });
  const policies = [role.token_policies ?? [], role.token_no_default_policy === true ? [] : 'default'].flat();
  const expires = login.now + (millisecondsOf(role.token_ttl) ?? DEFAULT_TTL_MS);
  return loggedIn(login, { path: `auth/${login.mount.path}login`, policies, expires, period: 0 });
}

/**
 * The entity of a user, as it is stored. Its size matters: a backup tells a bucket with an entity from an empty one
 * only by that.
 */
function entityOf({ mount, now }: Login, name: unknown): Fields {
  const time = new Date(now).toISOString();
  const alias = { name, mount_accessor: mount.accessor, mount_type: mount.type, creation_time: time };
  return { name, aliases: [alias], creation_time: time, last_update_time: time, namespace_id: 'root' };
}

/**
 * The entry that has a user's entity, with its key and the user's alias. OpenBao creates an entity at the first login
 * of a user, in one of 256 entries.
 */
function bucketOf({ storage }: Call, accessor: unknown, name: unknown): { key: string; alias: string; bucket: Fields } {
  const identity = mountsIn(storage.entries, 'mounts').find(({ type }) => type === 'identity');
  const alias = `${String(accessor)}-${String(name)}`;
  const key = `${identity ? folderOf('mounts', identity) : ''}packer/buckets/${crc32(alias) % 256}`;
  return { key, alias, bucket: (storage.get(key) ?? {}) as Fields };
}

/** Handles `identity/lookup/entity`. */
export function lookUpEntity(call: Call): Response {
  const { alias, bucket } = bucketOf(call, call.body.alias_mount_accessor, call.body.alias_name);
  const entity = bucket[alias];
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
