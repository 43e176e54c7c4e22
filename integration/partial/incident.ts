/** A usual set-up, its destruction by a run with the wrong state file, and the checks that all of it is back. */
import { expect } from '@jest/globals';
import { until } from '../servers/until.ts';

/** Runs a script with `sh -e`, as an administrator of the server. */
export type AdminShell = (script: string) => Promise<string>;

const ENGINES = 'kv transit pki ssh totp database';
const logIn = (user: string): string => `bao write -field=token auth/people/login/${user} password=old`;
const withToken = (token: string): string => `BAO_TOKEN=${token} VAULT_TOKEN=${token}`;

const SET_UP = `
  bao secrets enable -version=2 kv
  for type in transit pki ssh totp database; do bao secrets enable -max-lease-ttl=87601h $type; done
  bao secrets enable -path=phone totp; bao secrets enable -path=elsewhere kv
  bao auth enable -path=people -max-lease-ttl=10m userpass; bao auth enable -local approle
  bao write -f transit/keys/app
  CIPHER=$(bao write -field=ciphertext transit/encrypt/app plaintext=a2VwdA==)
  ISSUER=$(bao write -field=issuer_id pki/root/generate/internal common_name=ca key_type=ec ttl=1000h)
  SSH_CA=$(bao write -field=public_key ssh/config/ca key_type=ed25519)
  bao write ssh/roles/admin key_type=ca allow_user_certificates=true allowed_users=admin default_user=admin
  for mount in totp phone; do bao write $mount/keys/app key=JBSWY3DPEHPK3PXP; done
  bao write database/config/db plugin_name=postgresql-database-plugin verify_connection=false \\
    connection_url=postgresql://127.0.0.1:1/db username=vault password=any
  ACCESSOR=$(bao read -field=accessor sys/auth/people)
  echo 'path "kv/data/{{identity.entity.aliases.'$ACCESSOR'.name}}" { capabilities = ["read"] }' |
    bao policy write own -
  for user in retired app; do
    bao write auth/people/users/$user password=old
    ENTITY=$(bao write -field=id identity/entity name=$user)
    bao write identity/entity-alias name=$user canonical_id=$ENTITY mount_accessor=$ACCESSOR
  done
  bao write identity/entity/name/retired disabled=true
  GROUP=$(bao write -field=id identity/group name=apps member_entity_ids=$ENTITY)
  bao write identity/group name=all policies=own member_group_ids=$GROUP
  bao write auth/approle/role/ci role_id=ci
  SECRET_ID=$(bao write -f -field=secret_id auth/approle/role/ci/secret-id)
  ROBOT=$(bao write -field=id identity/entity name=robot)
  bao write identity/entity-alias name=ci canonical_id=$ROBOT \\
    mount_accessor=$(bao read -field=accessor sys/auth/approle)
  REVOKED=$(${logIn('app')})
  bao write kv/config max_versions=5; bao kv put kv/app value=first; bao kv put kv/app value=second`;
const SET_UP_NAMESPACE = `
  bao namespace create team; bao secrets enable -namespace=team kv; bao write team/kv/db value=ours
  TEAM_TOKEN=$(bao token create -namespace=team -orphan -policy=default -field=token)`;
const KEPT = ['CIPHER', 'ISSUER', 'SSH_CA', 'ENTITY', 'SECRET_ID', 'ROBOT', 'REVOKED', 'TEAM_TOKEN'];

/** Scripts that have to succeed, by what they show. */
const CHECKS = {
  'an old KV version reads': 'bao kv get -version=1 -field=value kv/app | grep first',
  'old ciphertext decrypts': 'bao write transit/decrypt/app ciphertext=$CIPHER | grep a2VwdA==',
  'the CRL has the old ID of its issuer': 'bao read pki/issuer/$ISSUER/crl | grep "X509 CRL"',
  'the SSH CA has its key': '[ "$(bao read -field=public_key ssh/config/ca)" = "$SSH_CA" ]',
  'the SSH CA signs': 'bao write -field=signed_key ssh/sign/admin public_key="$SSH_CA" | grep cert-v01',
  'the TOTP code is right':
    'code() { bao read -field=code $1/code/app; }; ' +
    '[ $(code totp) = $(code phone) ] || [ $(code totp) = $(code phone) ]',
  'the database is configured': 'bao read database/config/db | grep username:vault',
  'the old password gives the old entity': `bao token lookup $(${logIn('app')}) | grep $ENTITY`,
  'the tuning holds': `bao token lookup $(${logIn('app')}) | grep 'creation_ttl *10m'`,
  'an old secret ID gives the old entity':
    'bao token lookup $(bao write -field=token auth/approle/login role_id=ci secret_id=$SECRET_ID) | grep $ROBOT',
  'a templated policy grants through groups': `T=$(${logIn('app')}); ${withToken('$T')} bao read kv/data/app`,
  'a disabled entity is refused': `${logIn('retired')} 2>&1 | grep 'permission denied'`,
  'a revoked token stays revoked': `${withToken('$REVOKED')} bao token lookup 2>&1 | grep 'Code: 403'`,
  'the later secret reads': 'bao read -field=value elsewhere/later | grep stays',
  'the later token works': `${withToken('$LATER')} bao token lookup`,
};
const NAMESPACE_CHECKS = {
  'the secret of the namespace reads': 'bao read -field=value team/kv/db | grep ours',
  'its token stays revoked': `${withToken('$TEAM_TOKEN')} bao token lookup -namespace=team 2>&1 | grep 'Code: 403'`,
};

/** The incident on one cluster. */
export class Incident {
  readonly #shell: AdminShell;
  readonly #hasNamespaces: boolean;
  /** Assignments for a shell. */
  #variables = '';

  constructor(shell: AdminShell, { hasNamespaces = true } = {}) {
    this.#shell = shell;
    this.#hasNamespaces = hasNamespaces;
  }

  /** Creates all that will be lost. */
  async setUp(): Promise<void> {
    await this.#keep(SET_UP + (this.#hasNamespaces ? SET_UP_NAMESPACE : ''), KEPT);
  }

  /** Rotates the keyring, destroys the set-up, and then writes what has to stay. */
  async destroy(): Promise<void> {
    const script = `bao write -f sys/rotate; ${this.#hasNamespaces ? 'bao namespace delete team' : ''}
      for mount in ${ENGINES}; do bao secrets disable $mount; done
      bao auth disable people; bao auth disable approle; bao policy delete own
      for name in entity/name/app entity/name/retired entity/name/robot group/name/all group/name/apps; do
        bao delete identity/$name
      done
      bao write elsewhere/later value=stays; LATER=$(bao token create -orphan -policy=default -field=token)`;
    await this.#keep(script, ['LATER']);
    await until('the namespace is gone', () => this.#shell('! bao namespace list | grep team && echo gone'));
  }

  /** Uses all that came back, and tries what has to be refused. */
  async expectUndone(): Promise<void> {
    await until('the server serves', () => this.#shell('bao kv get kv/app'));
    const checks = Object.entries({ ...CHECKS, ...(this.#hasNamespaces && NAMESPACE_CHECKS) });
    const lines = checks.map(([name, check]) => `out=$( (${check}) 2>&1) && echo "${name}" || echo "NO ${name}: $out"`);
    const output = await this.#shell([this.#variables, ...lines].join('\n'));
    expect(output.trim().split('\n')).toEqual(checks.map(([name]) => name));
  }

  async #keep(script: string, names: readonly string[]): Promise<void> {
    const output = await this.#shell(`${script}\necho "KEPT ${names.map((name) => `${name}='$${name}'`).join(' ')}"`);
    this.#variables += `${/KEPT (.*)/.exec(output)?.[1] ?? ''}\n`;
  }
}
