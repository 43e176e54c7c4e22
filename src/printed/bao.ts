/** The commands of `bao` and `vault` that we print. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { sh, type ShellFlags } from '../base/shell.ts';

/** A command on one line. Tenants choose paths and roles, and an administrator pastes the command. */
export function baoLine(...words: readonly string[]): string {
  return sh`bao ${words.map((word) => word.replace(/\p{Cc}/gu, '?'))}`;
}

/** The variables with which `bao` reaches the server of a run, by their names without `BAO_`. */
export type BaoVariables = Readonly<Partial<Record<string, string>>>;

const variables = new AsyncLocalStorage<BaoVariables>();

/** Makes every command that `work` words set these variables, for a reader whose shell lacks them. */
export function withBaoVariables<T>(given: BaoVariables, work: () => T): T {
  return variables.run(given, work);
}

/** One server as `bao` reaches it. The label that messages have for a server is no URL. */
export interface ServerUrl {
  readonly url: string;
  /** The name in its certificate, if `url` has an IP address in its place. */
  readonly tlsServerName?: string | undefined;
}

interface InNamespace extends OfProgram {
  /** With its final slash; empty for the root namespace. */
  readonly namespace: string;
}
interface OfSecret extends InNamespace {
  readonly mount: string;
  readonly name: string;
}
interface OfProgram {
  /** The default is `bao`. */
  readonly program?: 'bao' | 'vault' | undefined;
}
interface OfUser {
  readonly mount: string;
  readonly username: string;
}
interface OfLockout extends Partial<InNamespace> {
  readonly accessor: string;
  readonly username: string;
}
interface OfAlias extends InNamespace {
  readonly of: 'entity' | 'group';
  readonly id: string;
  readonly name: string;
  readonly ownerId: string;
  /** The accessor of the auth method that the alias gets. */
  readonly accessor: string;
}
interface Renaming extends OfProgram {
  readonly from: string;
  readonly to: string;
}
interface Unsealing extends OfProgram {
  readonly migrate?: boolean | undefined;
  readonly server?: ServerUrl | undefined;
  readonly caFile?: string;
}

/** The replacement of the root key with the unseal keys, or of the recovery keys. */
export interface Rekey extends OfProgram {
  readonly isRecovery?: boolean;
}

/** Stands for a secret whose name is not known, or must not be shown. */
export const ANY_SECRET: OfSecret = { namespace: '', mount: '', name: 'PATH' };

/** Flags as `bao` takes them, with one dash. One that is undefined or false is left out. */
function flags(given: ShellFlags): string[] {
  return Object.entries(given).flatMap(([name, value = false]) => {
    if (typeof value === 'string') return `-${name}=${value}`;
    return value ? `-${name}` : [];
  });
}

/**
 * The flag that names a namespace; none for the root namespace. It overrides BAO_NAMESPACE, so that a command is right
 * with and without that variable.
 */
const within = ({ namespace }: InNamespace): string[] => flags({ namespace: namespace.slice(0, -1) || undefined });

/** The program with its variables. @param server the one that the command names itself */
function cli({ program = 'bao' }: OfProgram = {}, server?: ServerUrl): string[] {
  const given: BaoVariables = { ...variables.getStore(), ...(server && { ADDR: undefined }) };
  const prefix = program === 'vault' ? 'VAULT' : 'BAO';
  const set = Object.entries(given).flatMap(([name, value]) =>
    value === undefined ? [] : `${prefix}_${name}=${value}`,
  );
  return set.length === 0 ? [program] : ['env', ...set, program];
}

const toServer = (server?: ServerUrl): string[] =>
  flags({ address: server?.url, 'tls-server-name': server?.tlsServerName });

/** Operands, after `--` if the first would be taken for a flag. */
const operands = (...words: readonly string[]): readonly string[] =>
  words[0]?.startsWith('-') === true ? ['--', ...words] : words;

/**
 * A namespace as the commands `bao namespace` take it: by its parent, and its own name.
 * @param root `//` names the root namespace even if BAO_NAMESPACE is set
 */
function nameInParent(namespace: string, root = ''): readonly string[] {
  const [, parent = root, name = ''] = /^(.*\/)?([^/]+)\/$/.exec(namespace) ?? [];
  return [...within({ namespace: parent }), ...operands(name)];
}

const pathOf = ({ mount, name }: OfSecret): readonly string[] => operands(mount + name);
const keyPath = ({ mount, name }: OfSecret, end: string): readonly string[] => operands(`${mount}keys/${name}/${end}`);
const userPath = ({ mount, username }: OfUser): string => `auth/${mount}/users/${username}`;

/** The start of a command that replaces the unseal or recovery keys, which the two programs name differently. */
function rekeyOf({ program, isRecovery }: Rekey): string {
  const verb = program === 'vault' ? 'rekey' : 'rotate-keys';
  return sh`${cli({ program })} operator ${verb} ${flags({ target: isRecovery && 'recovery' })}`;
}

/**
 * The printed commands of `bao` and `vault`. Words in capitals are for the reader to fill in. Each command has a case
 * in integration/printed/bao.test.ts.
 */
export const BAO = {
  // Secrets
  readSecret: (secret: OfSecret): string => sh`${cli(secret)} kv get ${within(secret)} ${pathOf(secret)}`,
  readMetadata: (secret: OfSecret): string => sh`${cli(secret)} kv metadata get ${within(secret)} ${pathOf(secret)}`,
  undelete: (secret: OfSecret & { readonly version?: number | undefined }): string =>
    sh`${cli(secret)} kv undelete ${within(secret)}` +
    sh` -versions=${String(secret.version ?? 'VERSION')} ${pathOf(secret)}`,
  rollBack: (secret: OfSecret): string =>
    sh`${cli(secret)} kv rollback ${within(secret)} -version=VERSION ${pathOf(secret)}`,
  putSecret: ({ file, cas, ...secret }: OfSecret & { readonly file: string; readonly cas: boolean }): string => {
    const put = sh`${cli(secret)} kv put ${within(secret)} ${flags({ cas: cas && '0' })} ${pathOf(secret)}`;
    // bao takes an argument with = for a key and a value.
    return `${put} ${file.includes('=') ? sh`- < ${file}` : sh`${`@${file}`}`}`;
  },
  /** @param settings flags of the command, not quoted */
  putMetadata: ({ settings, ...secret }: OfSecret & { readonly settings: readonly string[] }): string =>
    sh`${cli(secret)} kv metadata put ${within(secret)} ${settings} ${pathOf(secret)}`,
  deleteMetadata: (secret: OfSecret): string =>
    sh`${cli(secret)} kv metadata delete ${within(secret)} ${pathOf(secret)}`,

  // Mounts and namespaces
  listEngines: (where: InNamespace): string => sh`${cli(where)} secrets list ${within(where)}`,
  enableKv: (engine: InNamespace & { readonly mount: string; readonly engine: number }): string =>
    sh`${cli(engine)} secrets enable ${within(engine)}` +
    sh` ${flags({ path: engine.mount, version: String(engine.engine) })} kv`,
  moveEngine: (move: InNamespace & { readonly from: string; readonly to: string }): string =>
    sh`${cli(move)} secrets move ${within(move)} ${operands(move.from, move.to)}`,
  reloadMount: (engine: InNamespace & { readonly mount: string }): string =>
    sh`${cli(engine)} plugin reload ${within(engine)} ${flags({ mounts: engine.mount })}`,
  enableAuthMethod: (method: InNamespace & { readonly type: string; readonly path?: string }): string =>
    sh`${cli(method)} auth enable ${within(method)} ${flags({ path: method.path })} ${method.type}`,
  /** Creates the namespace `from`, and those inside it down to `to`. */
  createNamespaces: ({ from, to, ...given }: Renaming): string =>
    [...to.matchAll(/\//g)]
      .filter(({ index }) => index + 1 >= from.length)
      .map(({ index }) => sh`${cli(given)} namespace create ${nameInParent(to.slice(0, index + 1), '//')}`)
      .join(' && '),

  // Transit keys, CAs and roles
  allowKeyVersion: ({ version, ...key }: OfSecret & { readonly version: number }): string =>
    sh`${cli(key)} write ${within(key)} ${keyPath(key, 'config')} min_decryption_version=${String(version)}`,
  undeleteKey: (key: OfSecret): string =>
    sh`${cli(key)} write -f ${within(key)} ${keyPath(key, 'soft-delete-restore')}`,
  writeAppRole: (given: OfProgram): string => sh`${cli(given)} write auth/METHOD/role/NAME @FILE`,
  createSecretId: ({ mount, name, ...where }: OfSecret): string =>
    sh`${cli(where)} write -force ${within(where)} ${`${mount}role/${name}/secret-id`}`,

  setDefaultIssuer: (engine: InNamespace & { readonly mount: string; readonly issuer: string }): string =>
    sh`${cli(engine)} write ${within(engine)}` +
    sh` ${operands(`${engine.mount}config/issuers`)} default=${engine.issuer}`,
  moveAlias: ({ of, id, name, ownerId, accessor, ...where }: OfAlias): string => {
    // The alias of an entity keeps its name and its owner by itself, and its name can be a role ID.
    const kept = of === 'group' ? [`name=${name}`, `canonical_id=${ownerId}`] : [];
    const path = `identity/${of}-alias/id/${id}`;
    return sh`${cli(where)} write ${within(where)} ${path} mount_accessor=${accessor} ${kept}`;
  },

  // What is in the way of a partial restore
  /** Takes paths from the root namespace, whatever BAO_NAMESPACE says. */
  moveMount: ({ program, from, to }: Renaming): string =>
    sh`${cli({ program })} ${/(^|\/)auth\//.test(from) ? 'auth' : 'secrets'} move -namespace=/ ${operands(from, to)}`,
  movePolicy: ({ program, from, to, ...where }: Renaming & InNamespace): string => {
    const policy = (verb: string, name: string): string =>
      sh`${cli({ program })} policy ${verb} ${within(where)} ${operands(name)}`;
    return `${policy('read', from)} | ${policy('write', to)} - && ${policy('delete', from)}`;
  },
  renameIdentity: ({ program, of, id, name, ...where }: OfProgram & Omit<OfAlias, 'ownerId' | 'accessor'>): string =>
    sh`${cli({ program })} write ${within(where)} ${`identity/${of}/id/${id}`} name=${name}`,
  renameAlias: ({ program, of, id, name, ownerId, accessor, ...where }: OfProgram & OfAlias): string =>
    sh`${cli({ program })} write ${within(where)} ${`identity/${of}-alias/id/${id}`} name=${name} ` +
    sh`canonical_id=${ownerId} mount_accessor=${accessor}`,

  // What follows a restore
  reopenNamespace: ({ namespace }: InNamespace): string =>
    ['seal', 'unseal'].map((verb) => sh`${cli()} namespace ${verb} ${nameInParent(namespace, '//')}`).join(' && '),
  /** Takes the path of the mount from the root namespace. */
  rotateStaticRole: ({ program, mount, name }: OfProgram & Omit<OfSecret, 'namespace'>): string =>
    sh`${cli({ program })} write -f -namespace=/ ${operands(`${mount}rotate-role/${name}`)}`,

  // Logins and tokens
  logIn: (given: OfProgram = {}): string => sh`${cli(given)} login`,
  logInWithPassword: ({ mount, username }: OfUser): string => sh`bao login -method=${mount} username=${username}`,
  createBackupToken: (): string => 'bao token create -orphan -period=168h -policy=backup -field=token',
  revokeOwnToken: (): string => 'bao token revoke -self',
  unwrap: ({ field }: { readonly field: 'token' | 'secret_id' }): string =>
    sh`bao unwrap -field=${field} WRAPPING-TOKEN`,
  cancelRootGeneration: (server: ServerUrl): string =>
    sh`${cli({}, server)} delete ${toServer(server)} sys/generate-root/attempt`,

  // The repair of an administrator's login
  copyPolicy: ({ from, to }: { readonly from: string; readonly to: string }): string =>
    sh`bao policy read ${from} | bao policy write ${to} -`,
  unlockUser: ({ accessor, username, namespace = '', ...given }: OfLockout): string =>
    sh`${cli(given)} write -force ${within({ namespace })} ` +
    sh`${`sys/locked-users/${accessor}/unlock/${username}`.replace(/\p{Cc}/gu, '?')}`,
  /** Unlocks an AppRole role without showing its role ID. */
  unlockRole: ({ accessor, mount, name, ...where }: OfSecret & { readonly accessor: string }): string =>
    sh`${cli(where)} write -force ${within(where)} ${`sys/locked-users/${accessor}/unlock/`}` +
    sh`"$(${cli(where)} read ${within(where)} -field=role_id ${`${mount}role/${name}/role-id`})"`,
  /**
   * Sets a user's password and policy, and refuses an empty password. With an empty one, OpenBao reports success and
   * keeps the old one.
   */
  setPassword: ({ policy, ...user }: OfUser & { readonly policy: string }): string =>
    'read -rs new && : "${new:?is empty}" && printf %s "$new" | ' +
    baoLine('write', userPath(user), 'password=-', `token_policies=${policy}`),
  allowAllAddresses: (user: OfUser): string => baoLine('write', userPath(user), 'token_bound_cidrs='),
  enableEntity: ({ id }: { readonly id: string }): string =>
    baoLine('write', `identity/entity/id/${id}`, 'disabled=false'),
  deleteMfaEnforcement: ({ name }: { readonly name: string }): string =>
    baoLine('delete', `identity/mfa/login-enforcement/${name}`),

  // Servers and their keys
  initialize: ({ program, withOneKey }: OfProgram & { readonly withOneKey?: boolean }): string =>
    sh`${cli({ program })} operator init ${flags(withOneKey ? { 'key-shares': '1', 'key-threshold': '1' } : {})}`,
  unseal: ({ program, migrate, server, caFile }: Unsealing): string =>
    sh`${cli({ program }, server)} operator unseal ${flags({ migrate })} ${toServer(server)}` +
    sh` ${flags({ 'ca-cert': caFile })}`,
  listPeers: (): string => sh`${cli()} operator raft list-peers`,
  listRateLimits: (): string => sh`${cli()} list sys/quotas/rate-limit`,
  saveSnapshot: (server: ServerUrl): string =>
    sh`${cli({}, server)} operator raft snapshot save ${toServer(server)} survivor.snap`,
  migrateStorage: ({ program }: OfProgram): string => sh`${program ?? 'bao'} operator migrate -config=FILE`,
  /**
   * Makes a new root key. For an automatic seal only: under a Shamir seal, OpenBao before 2.5.2 loses its unseal keys
   * with it.
   */
  rotateRootKey: (): string => sh`${cli()} write -f sys/rotate/root`,
  rotateEncryptionKey: ({ program }: OfProgram): string => sh`${cli({ program })} operator rotate`,
  beginRekey: (rekey: Rekey): string => `${rekeyOf(rekey)} -init -key-shares=SHARES -key-threshold=THRESHOLD`,
  giveKeyToRekey: rekeyOf,
};
