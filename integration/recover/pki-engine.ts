/** A PKI engine of a real server, with all that a CA can have. */
import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { forEachConcurrently } from '../../src/base/concurrently.ts';
import { sleep } from '../../src/base/time.ts';
import type { OracleServer } from '../reader/oracle-server.ts';

/** A certificate that an engine has made. */
export interface Issued {
  readonly certificate: string;
  readonly serial_number: string;
  readonly issuer_id: string;
  readonly key_id: string;
}

/** What {@link PkiEngine.fill} has made. */
export type Filled = Record<'root' | 'unnamed' | 'inter' | 'outside' | 'valid' | 'revoked' | 'revokedBelow', Issued>;

type Fields = Record<string, unknown>;

/** A value that is not the default for each field of a role. A server ignores those that it does not know. */
const ROLE = {
  ttl: '1h',
  max_ttl: '90m',
  not_before_duration: '45s',
  not_after: '2099-01-01T00:00:00Z',
  not_before: '2020-01-01T00:00:00Z',
  not_before_bound: 'forbid',
  not_after_bound: 'ttl-limited',

  allow_localhost: false,
  allow_wildcard_certificates: false,
  enforce_hostnames: false,
  allow_ip_sans: false,
  allow_bare_domains: true,
  allow_subdomains: true,
  allow_glob_domains: true,
  allow_any_name: true,
  allowed_domains: ['a.example', 'b.example'],
  allowed_domains_template: true,
  allowed_user_ids: ['u'],
  allowed_uri_sans: ['spiffe://*'],
  allowed_uri_sans_template: true,
  allowed_serial_numbers: ['1*'],
  allowed_other_sans: ['1.3.6.1.4.1.311.20.2.3;utf8:*'],
  allowed_ip_sans_cidr: ['10.0.0.0/8'],
  server_flag: false,
  client_flag: false,
  code_signing_flag: true,
  email_protection_flag: true,
  key_type: 'rsa',
  key_bits: 3072,
  signature_bits: 384,
  use_pss: true,
  key_usage: [],
  ext_key_usage: ['TimeStamping'],
  ext_key_usage_oids: ['1.2.3.4'],
  serial_number_source: 'json',
  use_csr_common_name: false,
  use_csr_sans: false,
  require_cn: false,
  cn_validations: ['disabled'],
  ou: ['x'],
  organization: ['Example, Inc.'],
  country: ['DE'],
  locality: ['l'],
  province: ['p'],

  street_address: ['s'],
  postal_code: ['1'],
  generate_lease: true,
  basic_constraints_valid_for_non_ca: true,
  policy_identifiers: ['{"oid":"1.2.3","cps":"https://example.com/cps","notice":"a, b"}'],
};

/** One engine, used with the root token. */
export class PkiEngine {
  /** From the root namespace, with a trailing slash. */
  readonly path: string;
  readonly #server: OracleServer;

  constructor(server: OracleServer, path: string) {
    this.#server = server;
    this.path = path;
  }

  static async enable(server: OracleServer, name: string, namespace = ''): Promise<PkiEngine> {
    await server.write(`${namespace}sys/mounts/${name}`, {
      type: 'pki',
      config: { max_lease_ttl: '87600h' },
    });
    return new PkiEngine(server, `${namespace}${name}/`);
  }

  request<T = Fields>(method: string, path: string, body?: object): Promise<T> {
    return this.#server.request(method, this.path + path, body);
  }

  write<T = Issued>(path: string, body: object = {}): Promise<T> {
    return this.request('POST', path, body);
  }

  async list(folder: string): Promise<string[]> {
    return (await this.request<{ keys: string[] } | undefined>('LIST', folder))?.keys ?? [];
  }

  /** A root whose key has its name too. */
  root(name: string, fields: object = {}): Promise<Issued> {
    const names = { issuer_name: name, key_name: name, common_name: `Root ${name}` };
    return this.write('root/generate/internal', { ...names, key_type: 'ec', ttl: '8760h', ...fields });
  }

  /** Issues a certificate by the role `any`. */
  issue(issuer: string, ttl = '1h'): Promise<Issued> {
    return this.write(`issuer/${issuer}/issue/any`, { common_name: 'web.example', ttl });
  }

  async issueRevoked(issuer: string, ttl?: string): Promise<Issued> {
    const issued = await this.issue(issuer, ttl);
    await this.write('revoke', { serial_number: issued.serial_number });
    return issued;
  }

  /** Makes a root, the role `any`, and `revocations` revoked certificates. */
  async fillSimply(revocations: number): Promise<Issued> {
    const root = await this.root('root');
    await this.write('roles/any', { allow_any_name: true, key_type: 'ec' });
    await forEachConcurrently(Array.from({ length: revocations }), async () => {
      await this.issueRevoked('root');
    });
    return root;
  }

  /** Issuers and keys of all sorts, revocations, roles and settings. The default is the intermediate `inter`. */
  async fill(): Promise<Filled> {
    const root = await this.fillSimply(0);
    await this.write('config/cluster', { path: 'https://bao.example/v1/pki' });
    await this.issueRevoked('root', '4s');
    const expired = sleep(5_000);
    const unnamed = await this.write('root/generate/internal', { common_name: 'Unnamed', key_type: 'rsa' });
    await this.write(`issuer/${unnamed.issuer_id}`, {
      leaf_not_after_behavior: 'truncate',
      revocation_signature_algorithm: 'SHA384WithRSAPSS',
      usage: 'issuing-certificates,crl-signing',
    });
    const inter = await this.intermediate('inter', 'internal', {
      manual_chain: ['self', 'root'],
      leaf_not_after_behavior: 'permit',
      enable_aia_url_templating: true,
      crl_distribution_points: ['{{cluster_path}}/issuer/inter/crl/der'],
    });
    const bad = await this.intermediate('bad', 'internal');
    const outside = await this.intermediate('outside', 'exported');
    for (const { issuer_id: id } of [bad, outside]) await this.write(`issuer/${id}/revoke`);
    await this.write('intermediate/generate/internal', {
      common_name: 'Pending',
      key_type: 'ec',
      key_name: 'pending',
    });
    await this.root('gone');
    await this.issueRevoked('gone');
    for (const path of ['issuer/gone', 'key/gone']) await this.request('DELETE', path);
    await this.write('config/issuers', { default: 'inter', default_follows_latest_issuer: true });
    await this.#configure(root, unnamed);
    const valid = await this.issue('root');
    const revoked = await this.issueRevoked('root');
    const revokedBelow = await this.issueRevoked('inter');
    await expired;
    return { root, unnamed, inter, outside, valid, revoked, revokedBelow };
  }

  /** All that the API shows and that has to come back. Each ID is replaced by the name, if there is one. */
  async view(): Promise<Fields> {
    const view: Fields = {};
    const labels = new Map<string, string>();
    for (const kind of ['issuer', 'key']) {
      for (const id of await this.list(`${kind}s`)) {
        const fields = await this.request('GET', `${kind}/${id}`);
        const label = String(fields[`${kind}_name`]) || id;
        labels.set(id, label);
        view[`${kind}/${label}`] = { ...fields, [`${kind}_name`]: label };
      }
    }
    const roles = (await this.list('roles')).map((name) => `roles/${name}`);
    const settings = ['issuers', 'keys', 'urls', 'cluster', 'crl', 'acme', 'auto-tidy'].map((name) => `config/${name}`);
    const cel = this.#server.kind.program === 'bao' ? ['cel/roles/never'] : [];
    for (const path of [...roles, ...cel, ...settings]) view[path] = await this.request('GET', path);
    const text = JSON.stringify(view, (key, value: unknown) =>
      key.startsWith('revocation_time') ? undefined : (value ?? []),
    );
    return JSON.parse(text.replace(/[\da-f]{8}-[\da-f-]{27}/g, (id) => labels.get(id) ?? id)) as Fields;
  }

  /** The CRL of an issuer in PEM. */
  async crl(issuer: string): Promise<string> {
    return String((await this.request('GET', `issuer/${issuer}/crl`))['crl']);
  }

  /** The number and the serial numbers of a CRL, as `openssl` reads them. */
  async readCrl(issuer: string): Promise<{ number: number; serials: string[] }> {
    const text = await openssl('crl -in crl -noout -text', { crl: await this.crl(issuer) });
    const serials = (text.match(/(?<=Serial Number: )\w+/g) ?? []).map((hex) =>
      hex.toLowerCase().replace(/..(?=.)/g, '$&:'),
    );
    return { number: Number(/CRL Number: \s*(\d+)/.exec(text)?.[1]), serials: serials.sort() };
  }

  /** What `openssl` says about a certificate under a root, with the current CRLs of some issuers. */
  async verify({ certificate }: Issued, [root, ...chain]: readonly Issued[], crls: readonly string[]): Promise<string> {
    return openssl(
      `verify -crl_check_all -CAfile root ${chain.length > 0 ? '-untrusted chain ' : ''}-CRLfile crls leaf`,
      {
        leaf: certificate,
        root: root?.certificate ?? '',
        chain: chain.map((each) => each.certificate).join('\n'),
        crls: (await Promise.all(crls.map((issuer) => this.crl(issuer)))).join('\n'),
      },
    );
  }

  /** What `openssl` says about a certificate of a root, with the CRL from the address in that certificate. */
  verifyOnline({ certificate: leaf }: Issued, { certificate: root }: Issued): Promise<string> {
    return openssl('verify -crl_download -crl_check -CAfile root leaf', { leaf, root });
  }

  /**
   * Makes an intermediate CA that the issuer `root` has signed. With `exported`, the engine gets only the certificate.
   */
  async intermediate(name: string, key: 'internal' | 'exported', settings: object = {}): Promise<Issued> {
    const request = { common_name: name, key_type: 'ed25519', key_name: name };
    const { csr } = await this.write<{ csr: string }>(`intermediate/generate/${key}`, request);
    if (key === 'exported') await this.request('DELETE', `key/${name}`);
    const signed = await this.write('issuer/root/sign-intermediate', { csr, ttl: '720h' });
    const imported = await this.write<{ imported_issuers: string[] }>('intermediate/set-signed', {
      certificate: signed.certificate,
    });
    return {
      ...signed,
      ...(await this.write(`issuer/${imported.imported_issuers.join()}`, { issuer_name: name, ...settings })),
    };
  }

  async #configure(root: Issued, unnamed: Issued): Promise<void> {
    await this.write('roles/every-field', { ...ROLE, issuer_ref: root.issuer_id });
    await this.write('roles/unstored', { no_store: true, key_type: 'any', issuer_ref: unnamed.issuer_id });
    if (this.#server.kind.program === 'bao')
      await this.write('cel/roles/never', { cel_program: { expression: '"no"' } });

    await this.write('config/urls', {
      issuing_certificates: ['{{cluster_path}}/ca'],
      enable_templating: true,
    });
    await this.write('config/crl', { expiry: '10h', ocsp_disable: true });
    await this.write('config/acme', {
      enabled: true,
      allowed_issuers: [root.issuer_id],
      eab_policy: 'always-required',
      max_ttl: '24h',
      default_directory_policy: 'role:any',
    });
    await this.write('config/auto-tidy', {
      enabled: true,
      tidy_cert_store: true,
      safety_buffer: '100h',
      pause_duration: '90s',
    });
  }
}

/** Runs `openssl` in a folder with these files, and returns what it prints, whatever its exit code. */
async function openssl(line: string, files: Readonly<Record<string, string>>): Promise<string> {
  const cwd = await mkdtemp(join(tmpdir(), 'openssl-'));
  try {
    for (const [name, text] of Object.entries(files)) await writeFile(join(cwd, name), text);
    return await new Promise((resolve, reject) => {
      execFile('openssl', line.split(' '), { cwd }, (error, stdout, stderr) => {
        if (error?.code === 'ENOENT') reject(new Error('this test needs openssl on the PATH'));
        else resolve(stdout + stderr);
      });
    });
  } finally {
    await rm(cwd, { recursive: true });
  }
}
