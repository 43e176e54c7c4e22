import { gunzipSync, gzipSync } from 'node:zlib';
import { uuidFrom } from './ciphers.ts';
import { Kv1, Kv2 } from './kv.ts';
import { type Storage, WRITTEN_AT } from './storage.ts';

/** `openbao` has an entry for each engine and auth method; `vault` one compressed table for all. */
export type TableForm = 'openbao' | 'vault';

/** An engine, an auth method or an audit device, as it is stored. */
export interface MountEntry {
  readonly path: string;
  readonly type: string;
  readonly uuid: string;
  readonly backend_aware_uuid: string;
  readonly local?: boolean;
  readonly [field: string]: unknown;
}

type Table = 'mounts' | 'auth' | 'audit';

/** JSON as a table is stored: `G`, then gzip. */
export function compressed(json: Buffer | string): Buffer {
  return Buffer.concat([Buffer.from('G'), gzipSync(json)]);
}

/** Writes the tables, policies and children of one namespace. */
export class Namespace {
  readonly storage: Storage;
  /** The folder of its entries: empty for the root namespace, else with a trailing slash. */
  readonly prefix: string;
  readonly #form: TableForm;
  readonly #path: string;
  readonly #id: string;

  /** The root namespace of a storage that has one already, by default. */
  constructor(storage: Storage, form: TableForm = 'openbao', { prefix = '', path = '', id = 'root' } = {}) {
    this.storage = storage;
    this.prefix = prefix;
    this.#form = form;
    this.#path = path;
    this.#id = id;
  }

  /** Writes what a server has after `bao operator init`, and returns the root namespace. */
  static initialize(storage: Storage, form: TableForm = 'openbao', clusterId = uuidFrom(storage.bytes)): Namespace {
    storage.put('core/cluster/local/info', JSON.stringify({ name: 'vault-cluster-test', id: clusterId }));
    for (const path of ['core/audit', 'core/local-audit']) {
      storage.put(path, compressed('{"type":"audit","entries":null}\n'));
    }
    const root = new Namespace(storage, form);
    root.#addDefaults('');
    return root;
  }

  /**
   * Creates a namespace in this one.
   * @param name without a slash
   * @param fields replace those of its entry, such as `uuid`, `tainted` or `unlock_key`
   */
  child(name: string, fields: Readonly<Record<string, unknown>> = {}): Namespace {
    const entry = {
      id: this.storage.bytes(3).toString('hex'),
      uuid: uuidFrom(this.storage.bytes),
      path: `${this.#path}${name}/`,
      tainted: false,
      manually_sealed: false,
      unlock_key: '',
      custom_metadata: {},
      ...fields,
    };
    this.storage.put(`${this.prefix}core/namespaces/${entry.uuid}`, `${JSON.stringify(entry)}\n`);
    const child = new Namespace(this.storage, this.#form, { ...entry, prefix: `namespaces/${entry.uuid}/` });
    child.#addDefaults('ns_');
    return child;
  }

  /**
   * Adds to a table.
   * @param path with a trailing slash
   * @param fields replace those of its entry, such as `uuid`, `options`, `config` or `local`
   */
  mount(table: Table, path: string, type: string, fields: Partial<MountEntry> = {}): MountEntry {
    const { bytes } = this.storage;
    const entry = {
      table,
      path,
      type,
      description: '',
      uuid: uuidFrom(bytes),
      backend_aware_uuid: uuidFrom(bytes),
      accessor: `${table === 'mounts' ? '' : `${table}_`}${type}_${bytes(4).toString('hex')}`,
      config: {},
      options: null,
      local: false,
      seal_wrap: false,
      namespace_id: this.#id,
      ...fields,
    };
    const stored = `${this.prefix}core/${entry.local ? 'local-' : ''}${table}`;
    if (this.#form === 'openbao' && table !== 'audit') {
      this.storage.put(`${stored}/${entry.uuid}`, `${JSON.stringify(entry)}\n`);
    } else {
      const entries = [...this.#wholeTable(stored), entry];
      this.storage.put(stored, compressed(`${JSON.stringify({ type: table, entries })}\n`));
    }
    return entry;
  }

  /** The KV engine of version 1 at a path with a trailing slash. It is enabled if it is missing. */
  kv1(path: string, fields: Partial<MountEntry> = {}): Kv1 {
    const { uuid } = this.#engine(path) ?? this.mount('mounts', path, 'kv', fields);
    return new Kv1(this.storage, `${this.prefix}logical/${uuid}/`);
  }

  /** The KV engine of version 2 at a path with a trailing slash. It is enabled if it is missing. */
  kv2(path: string, fields: Partial<MountEntry> = {}): Kv2 {
    const entry = this.#engine(path) ?? this.mount('mounts', path, 'kv', { options: { version: '2' }, ...fields });
    return new Kv2(this.storage, `${this.prefix}logical/${entry.uuid}/${entry.backend_aware_uuid}/`);
  }

  /** Stores a policy. */
  policy(name: string, text: string, kind: 'acl' | 'password' = 'acl'): void {
    const acl = {
      DataVersion: 1,
      CASRequired: false,
      Raw: text,
      Type: 0,
      Templated: false,
      Modified: WRITTEN_AT,
    };
    const entry = kind === 'acl' ? { ...acl, Expiration: '0001-01-01T00:00:00Z' } : { policy: text };
    const folder = kind === 'acl' ? 'policy' : 'password_policy';
    this.storage.put(`${this.prefix}sys/${folder}/${name}`, `${JSON.stringify(entry)}\n`);
  }

  #addDefaults(typePrefix: string): void {
    this.mount('mounts', 'cubbyhole/', `${typePrefix}cubbyhole`, { local: true });
    this.mount('mounts', 'sys/', `${typePrefix}system`, { seal_wrap: true });
    const { uuid } = this.mount('mounts', 'identity/', `${typePrefix}identity`);
    this.storage.put(`${this.prefix}logical/${uuid}/oidc_provider/provider/default`, '{"issuer":""}\n');
    this.mount('auth', 'token/', `${typePrefix}token`);
    this.policy('default', 'path "cubbyhole/*" { capabilities = ["read"] }');
    this.policy('response-wrapping', 'path "sys/wrapping/unwrap" { capabilities = ["update"] }');
  }

  #wholeTable(path: string): MountEntry[] {
    if (!this.storage.entries.has(path)) return [];
    const json = gunzipSync(this.storage.get(path).subarray(1)).toString();
    return (JSON.parse(json) as { entries: MountEntry[] | null }).entries ?? [];
  }

  #engine(path: string): MountEntry | undefined {
    return ['mounts', 'local-mounts']
      .map((table) => `${this.prefix}core/${table}`)
      .flatMap((table) => [
        ...this.#wholeTable(table),
        ...this.storage.paths(`${table}/`).map((each) => JSON.parse(this.storage.get(each).toString()) as MountEntry),
      ])
      .find((entry) => entry.path === path);
  }
}
