import { createPublicKey, verify } from 'node:crypto';
import type { SelfInitRequest } from '../../api/cluster/self-init.ts';
import type { CannedResponse } from '../../openbao/testing/replay-server.ts';
import { contentOf } from '../manifests/configuration.ts';
import {
  ALL_RIGHTS,
  firstLoginRequests,
  OPERATOR_MOUNT,
  RECOVERY_MOUNT,
  recoveryKey,
  recoveryToken,
  type OperatorIdentity,
} from '../openbao/operator-login.ts';
import { EMERGENCY, grantRequests, ROTATION } from '../openbao/privileges.ts';

type Data = Readonly<Record<string, unknown>>;

/** What the access control needs of a request. */
interface Request {
  readonly method: string;
  readonly path: string;
  readonly token: string | undefined;
  readonly body: Data;
}

/** A valid token. */
export interface MemoryToken {
  /** The path that created it. */
  readonly path: string;
  readonly policies: readonly string[];
  /** The body of the request that created it. */
  readonly body?: Data;
}

/** How the data was initialized. */
interface Origin {
  /** By a release that gave the operator no privileges. */
  readonly released?: boolean;
  /** Name of a policy with all rights. The token `s.admin` has it. */
  readonly adminPolicy?: string | undefined;
  /** Namespace and name of the cluster, if it was another one. */
  readonly source?: string;
}

/** Who the operator of `MemoryKube` is for the cluster `bao`. */
const IDENTITY: OperatorIdentity = {
  account: 'operator-login',
  namespace: 'openbao-system',
  audience: 'openbao.org/team/bao',
  kubernetesCa: '',
};

const DEFAULT_POLICY = 'path "auth/token/revoke-self" { capabilities = ["update"] }';

const DONE: CannedResponse = { status: 204, body: '' };
const NOT_FOUND: CannedResponse = { status: 404, body: { errors: [] } };
const DENIED: CannedResponse = { status: 403, body: { errors: ['permission denied'] } };
const invalid = (error: string): CannedResponse => ({ status: 400, body: { errors: [error] } });

const NEEDS_SUDO = /^sys\/(auth\/|rotate(\/keyring|\/root)?$|leases\/revoke-prefix\/|step-down)/;
const STORED = new RegExp(
  `^(sys/policies/acl/|sys/auth/|auth/${OPERATOR_MOUNT}(-recovery)?/(config$|role/))`,
);
const ROLES = `auth/${OPERATOR_MOUNT}/role/`;

/** Policies, the operator's auth methods and their tokens, for `MemoryOpenBao`. It refuses nothing until {@link initialize} is called. */
export class MemoryLogins {
  /** Auth methods, policies, roles and configurations, by path. */
  readonly entries = new Map<string, Data>();
  readonly tokens = new Map<string, MemoryToken>();
  /** How often each key was rotated. */
  readonly rotations = { root: 0, keyring: 0 };
  #issued = 0;

  /** Replaces all by the logins of a new cluster. `sealKey` is undefined for another seal than the static one. */
  initialize(sealKey: Buffer | string | undefined, { released, adminPolicy, source }: Origin = {}): void {
    const identity = { ...IDENTITY, ...(source !== undefined && { audience: `openbao.org/${source}` }) };
    const key = sealKey === undefined ? undefined : Buffer.from(sealKey);
    const privileges = released ? [] : [...(key ? [ROTATION] : []), EMERGENCY];
    const grants = privileges.flatMap((privilege) => grantRequests(identity, privilege));
    this.entries.clear();
    this.tokens.clear();
    for (const request of firstLoginRequests(identity, key, grants))
      this.entries.set(request.path, contentIn(request, released === true));
    this.entries.set('sys/policies/acl/default', { policy: DEFAULT_POLICY });
    if (adminPolicy === undefined) return;
    this.entries.set(`sys/policies/acl/${adminPolicy}`, { policy: ALL_RIGHTS });
    this.tokens.set('s.admin', { path: 'auth/userpass/login', policies: [adminPolicy] });
  }

  /** Whether the recovery login accepts a seal key. */
  acceptsSealKey(sealKey: Buffer | string): boolean {
    return this.#isSigned(recoveryToken(recoveryKey(Buffer.from(sealKey)), new Date()));
  }

  /** Undefined if a request is allowed, and about something else. */
  respond(request: Request): CannedResponse | undefined {
    if (this.entries.size === 0) return undefined;
    const mount = /^auth\/([^/]+)\/login$/.exec(request.path)?.[1];
    if (mount !== undefined) return this.#logIn(mount, request.body);
    if (/^sys\/(health|leader|seal-status)$/.test(request.path)) return undefined;
    if (!this.#allows(request)) return DENIED;
    return STORED.test(request.path) ? this.#store(request) : (this.#system(request) ?? this.#token(request));
  }

  #logIn(mount: string, { role: name, jwt }: Data): CannedResponse {
    if (!this.entries.has(`sys/auth/${mount}`)) return DENIED;
    const role = this.entries.get(`auth/${mount}/role/${String(name)}`);
    if (role === undefined) return invalid(`invalid role name "${String(name)}"`);
    if (mount === RECOVERY_MOUNT && !this.#isSigned(String(jwt)))
      return invalid('error validating token: no known key successfully validated the token signature');
    if (mount === OPERATOR_MOUNT && role.audience !== IDENTITY.audience) return DENIED;
    return this.#issue({ path: `auth/${mount}/login`, policies: role.token_policies as string[] });
  }

  #isSigned(jwt: string): boolean {
    const keys = this.entries.get(`auth/${RECOVERY_MOUNT}/config`)?.jwt_validation_pubkeys ?? [];
    const end = jwt.lastIndexOf('.');
    const [text, signature] = [Buffer.from(jwt.slice(0, end)), Buffer.from(jwt.slice(end + 1), 'base64url')];
    return (keys as string[]).some((pem) =>
      verify('sha256', text, { key: createPublicKey(pem), dsaEncoding: 'ieee-p1363' }, signature),
    );
  }

  #issue(token: MemoryToken): CannedResponse {
    this.#issued += 1;
    this.tokens.set(`s.token${this.#issued}`, token);
    return { body: { auth: { client_token: `s.token${this.#issued}` } } };
  }

  /** As in OpenBao, only the most specific pattern counts. */
  #allows(request: Request): boolean {
    const { path, token = '' } = request;
    const texts = this.tokens
      .get(token)
      ?.policies.map((name) => this.entries.get(`sys/policies/acl/${name}`));
    const rules = (texts ?? []).flatMap((text) => rulesIn(String(text?.policy)));
    const matching = rules.filter(({ pattern }) => matches(pattern, path));
    const best = matching.map(({ pattern }) => pattern).sort((a, b) => fixedPart(b) - fixedPart(a))[0];
    const granted = matching.filter(({ pattern }) => pattern === best).flatMap(({ rights }) => rights);
    return [this.#operation(request), ...(NEEDS_SUDO.test(path) ? ['sudo'] : [])].every((right) =>
      granted.includes(right),
    );
  }

  #operation({ method, path }: Request): string {
    if (method === 'GET') return path.endsWith('/') ? 'list' : 'read';
    if (method === 'DELETE') return 'delete';
    return path.startsWith(ROLES) && !this.entries.has(path) ? 'create' : 'update';
  }

  #store({ method, path, body }: Request): CannedResponse {
    if (path === ROLES) return { body: { data: { keys: this.#below(ROLES) } } };
    const data = this.entries.get(path);
    if (method === 'GET') return data === undefined ? NOT_FOUND : { body: { data } };
    if (method === 'DELETE') this.entries.delete(path);
    // A role keeps the fields that a write leaves out.
    else this.entries.set(path, { ...(path.startsWith(ROLES) && data), ...body });
    return DONE;
  }

  #below(folder: string): string[] {
    const paths = [...this.entries.keys()].filter((path) => path.startsWith(folder));
    return paths.map((path) => path.slice(folder.length));
  }

  #system({ path }: Request): CannedResponse | undefined {
    if (path === 'sys/key-status') return { body: { data: { term: this.rotations.keyring + 1 } } };
    if (path === 'sys/auth') {
      const mounts = this.#below('sys/auth/').map((name) => [
        `${name}/`,
        this.entries.get(`sys/auth/${name}`),
      ]);
      return { body: { data: Object.fromEntries(mounts) as Data } };
    }
    const key = /^sys\/rotate\/(root|keyring)$/.exec(path)?.[1] as 'root' | 'keyring' | undefined;
    if (key === undefined) return undefined;
    this.rotations[key] += 1;
    return DONE;
  }

  #token({ path, token = '', body }: Request): CannedResponse | undefined {
    if (path === 'auth/token/create-orphan')
      return this.#issue({ path, policies: body.policies as string[], body });
    if (path === 'auth/token/lookup-self') return { body: { data: { ttl: 0, renewable: false } } };
    const prefix = /^sys\/leases\/revoke-prefix\/(.+)$/.exec(path)?.[1];
    if (prefix === undefined && path !== 'auth/token/revoke-self') return undefined;
    for (const [id, one] of this.tokens)
      if (prefix ? one.path === prefix : id === token) this.tokens.delete(id);
    return DONE;
  }
}

/** In earlier releases, the operator may read no policy, and its role has only one. */
function contentIn(request: SelfInitRequest, isReleased: boolean): Data {
  const rules = request.policy?.policy;
  const content = contentOf(request) as Data;
  if (!isReleased) return content;
  if (request.path === `${ROLES}operator`) return { ...content, token_policies: [OPERATOR_MOUNT] };
  return rules === undefined ? content : { policy: rules.replaceAll(/^path "sys\/policies\/.*\n/gm, '') };
}

function rulesIn(policy: string): { pattern: string; rights: string[] }[] {
  return [...policy.matchAll(/path "([^"]+)" \{ capabilities = (\[.*?\]) \}/g)].map(
    ([, pattern = '', rights = '']) => ({ pattern, rights: JSON.parse(rights) as string[] }),
  );
}

function matches(pattern: string, path: string): boolean {
  return new RegExp(`^${pattern.replaceAll('+', '[^/]+').replace(/\*$/, '.*')}$`).test(path);
}

const fixedPart = (pattern: string): number => (/[+*]/.test(pattern) ? pattern.search(/[+*]/) : Infinity);
