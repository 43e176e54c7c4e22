/** The commands of `bao` that we print, on a real server. Where `recover` prints one, a run of it provides it. */
import { beforeAll, expect } from '@jest/globals';
import { PLAIN_STORAGE } from '../../emulators/versions.ts';
import { SNAPSHOT_POLICY } from '../../src/model/backup-login.ts';
import { ANY_SECRET, BAO } from '../../src/printed/bao.ts';
import { PageMachine } from '../executor/page-machine.ts';
import { HAS_SEALED_NAMESPACES } from '../reader/untidy-server.ts';
import { OwnServer } from '../sandbox/own-servers.ts';
import { Folder } from '../servers/folder.ts';
import { PostgresServer } from '../servers/postgres.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';
import { runnerOf, testCommands } from './cases.ts';
import { onMachine, SEAL, shellOn } from './shell.ts';

const folder = shared(() => Folder.start());
const machine = shared(() => PageMachine.start(folder().address));
const server = onMachine(() => OwnServer.start(machine().container, folder().address, { port: 8200, seal: SEAL }));
/** It gets its Shamir seal from the case `initialize`. */
const second = onMachine(() => OwnServer.startEmpty(machine().container, folder().address, { port: 8300 }));

const { type, succeed, provoke } = shellOn(machine, () => ({
  BAO_ADDR: server().address,
  BAO_TOKEN: server().token,
  REHEARSAL_SEAL_FILE: server().file,
  BACKUP_PROVIDER: 'file',
  BACKUP_BUCKET: '/var/tmp',
  BACKUP_CLUSTER: 'bao',
  BACKUP_HEALTH_SILENCE: '30s',
}));
const onSecond = () => ({ BAO_ADDR: second().address, BAO_TOKEN: second().token });

const namespace = 'team/';
/** A shell would split its name, and `bao` would take its mount for a flag. */
const secret = { namespace, mount: '-apps/', name: "the team's db" };
const PATH = `-- "-apps/the team's db"`;
const user = { mount: 'userpass', username: 'admin' };

const inTeam = (commands: string) => succeed(commands, { BAO_NAMESPACE: 'team' });
const valueAt = (path: string) =>
  until('the secret is read', () => inTeam(`bao kv get -field=value ${path} 2>/dev/null`));
const recover = (args: string) => succeed(`backup-executor recover ${args} --yes`);
const refusalOf = (args: string) => provoke(`backup-executor recover ${args} --yes`);
const logIn = (password = 'new') =>
  succeed(`bao login -token-only -method=userpass username=admin password=${password}`, { BAO_TOKEN: '' });
const userpassAccessor = () => succeed('bao read -field=accessor sys/auth/userpass');
const isSealed = async () => (await provoke('bao status', onSecond())).match(/Sealed +(\w+)/)?.[1] === 'true';
const keyChanges = () => provoke('backup-executor restore ./survivor.snap --dry-run');

beforeAll(async () => {
  await succeed(`bao namespace create team; bao namespace create -namespace=team inner
    bao auth enable userpass; bao write auth/userpass/users/admin password=old
    echo '${SNAPSHOT_POLICY}' | bao policy write backup -`);
  await inTeam(`for mount in -apps gone moved; do bao secrets enable -path=$mount -version=2 kv; done
    bao secrets enable -namespace=team/inner kv; bao write -namespace=team/inner kv/db value=kept
    bao auth enable approle; bao write auth/approle/role/app token_ttl=1h
    bao secrets enable transit; bao write -f transit/keys/app; bao write -f transit/keys/app/rotate
    bao write -field=ciphertext transit/encrypt/app plaintext=a2VwdA== key_version=1 > ciphertext`);
  await until('the engines are ready', () =>
    inTeam(`bao kv put gone/db value=kept; bao kv put moved/db value=kept; bao kv put ${PATH} value=kept`),
  );
  await inTeam(`bao kv metadata put -max-versions=7 -custom-metadata='owner=the team' ${PATH}`);
  await succeed('backup-executor backup');
});

const decrypt = () => inTeam('bao write -field=plaintext transit/decrypt/app ciphertext=@ciphertext | base64 -d');
async function expectAppRoleLogin(role: string, secretId: string): Promise<void> {
  const roleId = await inTeam(`bao read -field=role_id auth/approle/role/${role}/role-id`);
  expect(await inTeam(`bao write auth/approle/login role_id=${roleId} secret_id=${secretId}`)).toContain(role);
}
/** What earlier cases have printed. */
const printed = { writeBack: '', role: '' };

/** Saves a snapshot, and returns the command that restores some paths of it. */
async function partialRestoreOf(...paths: string[]): Promise<string> {
  await succeed('bao operator raft snapshot save partial.snap');
  return `backup-executor restore ./partial.snap --only=${paths.join(' --only=')}`;
}
/** Returns its ID, the accessor of its alias, and the ID of that. */
async function createTakenEntity(): Promise<string[]> {
  const made = await inTeam(`id=$(bao write -field=id identity/entity name=taken)
    of=$(bao read -field=accessor sys/auth/taken)
    echo $id $of $(bao write -field=id identity/entity-alias name=app canonical_id=$id mount_accessor=$of)`);
  return made.split(' ');
}
const taken = { old: [''], new: [''], restore: '' };

testCommands(runnerOf(BAO, type), {
  readSecret: async (run) => expect(await run(ANY_SECRET, { fill: { PATH: 'team/gone/db' } })).toContain('kept'),
  readMetadata: async (run) => expect(await run(secret)).toContain('owner:the team'),
  async undelete(run) {
    await inTeam(`bao kv put ${PATH} value=later; bao kv delete ${PATH}`);
    const printedBy = await provoke('backup-executor recover team/-apps/ --recursive --yes');
    await run({ ...secret, version: 2 }, { printedBy });
    expect(await valueAt(PATH)).toBe('later');
  },
  async rollBack(run) {
    await run(secret, { fill: { VERSION: '1' } });
    expect(await valueAt(PATH)).toBe('kept');
  },
  async deleteMetadata(run) {
    await run(secret);
    expect(await provoke(`bao kv metadata get -namespace=team ${PATH}`)).toContain('No value found');
  },
  async putMetadata(run) {
    printed.writeBack = await succeed(`backup-executor recover "team/-apps/the team's db" --file=a=b.json 2>&1`);
    const settings = ['-max-versions=7', '-custom-metadata=owner=the team'];
    await run({ ...secret, settings }, { printedBy: printed.writeBack });
    expect(await inTeam(`bao kv metadata get ${PATH}`)).toMatch(/owner:the team[^]*max_versions +7/);
  },
  async putSecret(run) {
    await run({ ...secret, file: 'a=b.json', cas: false }, { printedBy: printed.writeBack });
    expect(await valueAt(PATH)).toBe('kept');
    await succeed('cp a=b.json "a b.json"');
    await run({ namespace, mount: 'gone/', name: 'new', file: 'a b.json', cas: true });
    expect(await valueAt('gone/new')).toBe('kept');
  },

  async listEngines(run) {
    const printedBy = await refusalOf('team/gone/db --to=team/transit/db');
    expect(await run({ namespace }, { printedBy })).toMatch(/moved\/ +kv/);
  },
  async enableKv(run) {
    await inTeam('bao secrets disable gone');
    const again = 'team/gone/db --to=team/gone/db';
    // It is printed only for a backup of another cluster.
    await run({ namespace, mount: 'gone/', engine: 2 });
    await until('the engine is ready', () => recover(again));
    expect(await valueAt('gone/db')).toBe('kept');
  },
  async moveEngine(run) {
    await inTeam('bao kv metadata delete moved/db; bao secrets move moved elsewhere');
    const again = 'team/moved/ --recursive';
    await run({ namespace, from: 'elsewhere/', to: 'moved/' }, { printedBy: await refusalOf(again) });
    await recover(again);
    expect(await valueAt('moved/db')).toBe('kept');
  },
  async reloadMount(run) {
    expect(await run({ namespace, mount: 'transit/' })).toContain('Reloaded mounts');
    expect(await decrypt()).toBe('kept');
  },
  async enableAuthMethod(run) {
    await inTeam('bao auth disable approle');
    const again = 'team/auth/approle/role/app';
    await run({ namespace, path: 'approle', type: 'approle' }, { printedBy: await refusalOf(again) });
    printed.role = await succeed(`backup-executor recover ${again} --yes 2>&1`);
    expect(await inTeam('bao read -field=token_ttl auth/approle/role/app')).toBe('3600');
  },
  async createSecretId(run) {
    const screen = await run({ namespace, mount: 'auth/approle/', name: 'app' }, { printedBy: printed.role });
    await expectAppRoleLogin('app', /secret_id +(\S+)/.exec(screen)?.[1] ?? '');
  },
  async writeAppRole(run) {
    await succeed('backup-executor recover team/auth/approle/role/app --file=role.json');
    await succeed(`sed -i 's/"role_id": *"[^"]*"/"token_num_uses": 0/' role.json`);
    await run({}, { fill: { METHOD: 'approle', NAME: 'copy', FILE: 'role.json' }, env: { BAO_NAMESPACE: 'team' } });
    await expectAppRoleLogin('copy', await inTeam('bao write -f -field=secret_id auth/approle/role/copy/secret-id'));
  },
  async createNamespaces(run) {
    await inTeam('bao namespace delete inner');
    await until('the namespace is gone', async () => !(await provoke('bao namespace list -ns=team')).includes('inner'));
    const again = 'team/inner/kv/ --recursive';
    await run(
      { from: 'team/inner/', to: 'team/inner/' },
      { printedBy: await refusalOf(again), env: { BAO_NAMESPACE: 'team' } },
    );
    await recover(again);
    expect(await valueAt('inner/kv/db')).toBe('kept');
  },
  async allowKeyVersion(run) {
    await inTeam('bao write transit/keys/app/config min_decryption_version=2');
    await expect(decrypt()).resolves.not.toBe('kept');
    const printedBy = await refusalOf('team/transit/keys/app');
    await run({ namespace, mount: 'transit/', name: 'app', version: 1 }, { printedBy });
    expect(await decrypt()).toBe('kept');
  },
  async undeleteKey(run) {
    await inTeam('bao delete transit/keys/app/soft-delete');
    const printedBy = await refusalOf('team/transit/keys/app');
    await run({ namespace, mount: 'transit/', name: 'app' }, { printedBy });
    expect(await decrypt()).toBe('kept');
  },

  async setDefaultIssuer(run) {
    const newRoot =
      'bao write -field=certificate pki/root/generate/internal common_name=Root key_type=ec issuer_name=root';
    await inTeam('bao secrets enable pki; bao write pki/config/urls issuing_certificates=https://bao/v1/team/pki/ca');
    const old = await inTeam(newRoot);
    const issuer = await inTeam('bao read -field=issuer_id pki/issuer/root');
    await succeed('bao operator raft snapshot save /var/tmp/ca.snap');
    await inTeam(`bao secrets disable pki; bao secrets enable pki; ${newRoot}`);
    const printedBy = await refusalOf('team/pki/ --recursive --backup=/var/tmp/ca.snap');
    await run({ namespace, mount: 'pki/', issuer }, { printedBy });
    expect(await inTeam('bao read -field=certificate pki/cert/ca')).toBe(old);
  },
  async moveAlias(run) {
    const accessorOf = () => inTeam('bao read -field=accessor sys/auth/machines');
    const entity = await inTeam('bao write -field=id identity/entity name=retired disabled=true');
    await inTeam(`bao auth enable -path=machines approle
      bao write auth/machines/role/old role_id=known bind_secret_id=false token_bound_cidrs=127.0.0.0/8`);
    const alias = `name=known canonical_id=${entity} mount_accessor=${await accessorOf()}`;
    const id = await inTeam(`bao write -field=id identity/entity-alias ${alias}`);
    await succeed('bao operator raft snapshot save /var/tmp/alias.snap');
    await inTeam('bao auth disable machines; bao auth enable -path=machines approle');
    const args = 'team/auth/machines/role/old --backup=/var/tmp/alias.snap';
    await run(
      { namespace, of: 'entity', id, name: 'known', ownerId: entity, accessor: await accessorOf() },
      { printedBy: await refusalOf(args) },
    );
    await recover(args);
    await expect(inTeam('bao write auth/machines/login role_id=known')).rejects.toThrow('permission denied');
  },

  async logIn(run) {
    const env = { BAO_TOKEN: '', HOME: '/var/tmp' };
    const printedBy = await provoke('backup-executor backup', env);
    await run({}, { printedBy, env, replies: { Token: server().token } });
    expect(await succeed('backup-executor backup 2>&1; rm ~/.*token', env)).toContain('Backed up and verified');
  },
  async createBackupToken(run) {
    const token = (await run({})).trim();
    expect(await succeed('backup-executor backup 2>&1', { BAO_TOKEN: token })).not.toContain('expire');
  },
  async revokeOwnToken(run) {
    const env = { BAO_TOKEN: await succeed('bao token create -field=token') };
    await run({}, { env });
    expect(await provoke('bao token lookup', env)).toContain('permission denied');
  },
  async unwrap(run) {
    // An agent wraps the token of its sink in this way.
    const sink = await succeed(`bao write -field=wrapping_token -wrap-ttl=1m sys/wrapping/wrap token=$BAO_TOKEN`);
    expect(await run({ field: 'token' }, { fill: { 'WRAPPING-TOKEN': sink } })).toContain(server().token);
    const wrapped = await inTeam('bao write -f -field=wrapping_token -wrap-ttl=1m auth/approle/role/app/secret-id');
    const secretId = await run({ field: 'secret_id' }, { fill: { 'WRAPPING-TOKEN': wrapped } });
    await expectAppRoleLogin('app', secretId.trim());
  },

  async moveMount(run) {
    await inTeam(
      'bao secrets enable -path=taken kv; bao auth enable -path=taken userpass; bao write taken/db value=old',
    );
    const restore = await partialRestoreOf('team/taken', 'team/auth/taken');
    await inTeam(`bao secrets disable taken; bao secrets enable -path=taken kv; bao write taken/db value=new
      bao auth disable taken; bao auth enable -path=taken approle`);
    const printedBy = await provoke(restore);
    await run({ from: 'team/taken/', to: 'team/new-taken/' }, { printedBy, env: { BAO_NAMESPACE: 'team' } });
    await run({ from: 'team/auth/taken/', to: 'team/auth/new-taken/' }, { printedBy });
    await succeed(restore);
    expect([await valueAt('taken/db'), await valueAt('new-taken/db')]).toEqual(['old', 'new']);
    expect(await inTeam('bao auth list')).toMatch(/^new-taken\/ +approle[^]*^taken\/ +userpass/m);
  },
  async movePolicy(run) {
    await inTeam(`echo '# old' | bao policy write taken -; echo '# other' | bao policy write new-taken -`);
    const restore = await partialRestoreOf('team/sys/policies/acl/taken');
    await inTeam(`echo '# new' | bao policy write taken -`);
    await run({ namespace, from: 'taken', to: 'new-new-taken' }, { printedBy: await provoke(restore) });
    await succeed(restore);
    expect(await inTeam('bao policy read taken; bao policy read new-new-taken')).toBe('# old\n# new');
  },
  async renameIdentity(run) {
    taken.old = await createTakenEntity();
    taken.restore = await partialRestoreOf('team/identity');
    await inTeam('bao delete identity/entity/name/taken');
    taken.new = await createTakenEntity();
    const [id = ''] = taken.new;
    await run({ namespace, of: 'entity', id, name: `new-${id}` }, { printedBy: await provoke(taken.restore) });
    expect(await inTeam(`bao read -field=name identity/entity/id/${id}`)).toBe(`new-${id}`);
  },
  async renameAlias(run) {
    const [ownerId = '', accessor = '', id = ''] = taken.new;
    const printedBy = await provoke(taken.restore);
    await run({ namespace, of: 'entity', id, name: `new-${id}`, ownerId, accessor }, { printedBy });
    await succeed(taken.restore);
    const lookUp = `bao write -field=id identity/lookup/entity alias_name=app alias_mount_accessor=${accessor}`;
    expect(await inTeam(lookUp)).toBe(taken.old[0]);
  },

  async copyPolicy(run) {
    await run({ from: 'backup', to: 'admin' });
    expect(await succeed('bao policy read admin')).toContain('sys/storage/raft/snapshot');
  },
  async setPassword(run) {
    await run(
      { ...user, policy: 'admin' },
      { fill: { 'read -rs': 'echo Waiting; read -rs' }, replies: { Waiting: 'new' } },
    );
    await succeed('bao operator raft snapshot save admin.snap', { BAO_TOKEN: await logIn() });
  },
  async logInWithPassword(run) {
    const env = { BAO_TOKEN: '', HOME: '/var/tmp' };
    await run(user, { env, replies: { Password: 'new' } });
    expect(await succeed('bao token lookup; rm ~/.*token', env)).toContain('userpass-admin');
  },
  async unlockUser(run) {
    for (let tries = 0; tries < 6; tries += 1) await expect(logIn('wrong')).rejects.toThrow();
    await expect(logIn()).rejects.toThrow('permission denied');
    await run({ accessor: await userpassAccessor(), username: 'admin' });
    await logIn();
  },
  async unlockRole(run) {
    const role = 'auth/approle/role/locked';
    await inTeam(`bao write ${role} token_ttl=1h`);
    const secretId = await inTeam(`bao write -f -field=secret_id ${role}/secret-id`);
    for (let tries = 0; tries < 6; tries += 1) await expect(expectAppRoleLogin('locked', 'wrong')).rejects.toThrow();
    await expect(expectAppRoleLogin('locked', secretId)).rejects.toThrow('permission denied');
    const accessor = await inTeam('bao read -field=accessor sys/auth/approle');
    await run({ namespace, mount: 'auth/approle/', name: 'locked', accessor });
    await expectAppRoleLogin('locked', secretId);
  },
  async allowAllAddresses(run) {
    await succeed('bao write auth/userpass/users/admin token_bound_cidrs=192.0.2.0/24');
    await expect(logIn()).rejects.toThrow('permission denied');
    await run(user);
    await logIn();
  },
  async enableEntity(run) {
    const alias = `alias_name=admin alias_mount_accessor=${await userpassAccessor()}`;
    const id = await succeed(`bao write -field=id identity/lookup/entity ${alias}`);
    await succeed(`bao write identity/entity/id/${id} disabled=true`);
    await expect(logIn()).rejects.toThrow('permission denied');
    await run({ id });
    await logIn();
  },
  async deleteMfaEnforcement(run) {
    const method = await succeed('bao write -field=method_id identity/mfa/method/totp issuer=us');
    await succeed(`bao write identity/mfa/login-enforcement/all mfa_method_ids=${method} auth_method_types=userpass`);
    const request = 'bao write auth/userpass/login/admin password=new';
    expect(await provoke(request)).not.toContain('token_accessor');
    await run({ name: 'all' });
    expect(await succeed(request)).toContain('token_accessor');
  },

  listPeers: async (run) => expect(await run({})).toMatch(/one +127\.0\.0\.1:8201 +leader/),
  async reopenNamespace(run) {
    const own = { namespace: 'team/own/' };
    if (!HAS_SEALED_NAMESPACES) {
      // No restore prints it for these servers, whose program does not have it.
      expect(await run(own, { code: 1 })).toContain('Usage: bao namespace');
      return;
    }
    const key = /Key 1: (\S+)/.exec(await inTeam('bao namespace create -key-shares=1 -key-threshold=1 own'))?.[1] ?? '';
    await inTeam(`bao namespace unseal own ${key}; bao namespace create -namespace=team/own below
      bao secrets enable -namespace=team/own/below kv; bao write own/below/kv/db value=kept
      bao secrets enable -path=lost kv`);
    const partial = await partialRestoreOf('team/lost');
    await inTeam('bao secrets disable lost');
    for (const restore of [partial, 'backup-executor restore ./partial.snap']) {
      const printedBy = await provoke(restore);
      expect(await provoke('bao read team/own/below/kv/db')).not.toContain('kept');
      await run(own, { printedBy, replies: { 'Unseal Key': key }, env: { BAO_NAMESPACE: 'team/inner' } });
      expect(await valueAt('own/below/kv/db')).toBe('kept');
    }
    await inTeam('bao namespace delete -namespace=team/own below');
    await until('it is gone', () => inTeam('bao namespace delete own; ! bao namespace list | grep own/ && echo gone'));
  },
  async rotateStaticRole(run) {
    await using postgres = await PostgresServer.start();
    await postgres.query("CREATE USER app PASSWORD 'first'");
    const { username, password } = postgres.admin;
    await inTeam(`bao secrets enable database
      bao write database/config/db plugin_name=postgresql-database-plugin allowed_roles=app \\
        connection_url='${postgres.url('{{username}}:{{password}}')}' username=${username} password=${password}
      bao write database/static-roles/app db_name=db username=app rotation_period=720h`);
    const works = async () =>
      postgres.lets({ username: 'app', password: await inTeam('bao read -field=password database/static-creds/app') });
    const partial = await partialRestoreOf('team/database');
    await inTeam('bao write -f database/rotate-role/app; bao secrets disable database');
    const printedBy = await provoke(partial);
    expect(await works()).toBe(false);
    await run({ mount: 'team/database/', name: 'app' }, { printedBy, env: { BAO_NAMESPACE: 'team' } });
    expect(await works()).toBe(true);

    const ofWhole = await provoke('backup-executor restore ./partial.snap');
    expect(await works()).toBe(false);
    await run(
      { mount: 'MOUNT/', name: 'NAME' },
      { printedBy: ofWhole, fill: { MOUNT: 'team/database', '/NAME': '/app' } },
    );
    expect(await works()).toBe(true);
    await inTeam('bao secrets disable database');
  },
  async listRateLimits(run) {
    await succeed('bao write sys/quotas/rate-limit/wide rate=100000');
    expect(await run({})).toContain('wide');
  },
  async saveSnapshot(run) {
    await run({ url: server().address }, { env: { BAO_ADDR: second().address } });
    expect(await succeed('backup-executor browse team/moved/ --backup=./survivor.snap')).toContain('db');
  },
  async rotateRootKey(run) {
    expect(await keyChanges()).not.toContain('root key');
    await run({});
    expect(await keyChanges()).toContain(`rotate it again: ${BAO.rotateRootKey()}`);
  },
  async rotateEncryptionKey(run) {
    await run({});
    expect(await keyChanges()).toContain(`rotate it again: ${BAO.rotateEncryptionKey({})}\n`);
  },

  async initialize(run) {
    const screen = await run({}, { env: onSecond() });
    second().token = /Root Token: (\S+)/.exec(screen)?.[1] ?? '';
    second().keys = [...screen.matchAll(/Unseal Key [1-3]: (\S+)/g)].map(([, key = '']) => key);
    expect(await provoke('bao status', onSecond())).toMatch(/Initialized +true/);
  },
  async unseal(run) {
    for (const key of second().keys) {
      expect(await isSealed()).toBe(true);
      await run({ server: { url: second().address } }, { replies: { 'Unseal Key': key } });
    }
    expect(await isSealed()).toBe(false);
  },
  async beginRekey(run) {
    await until('the server is active', () => succeed('bao secrets list', onSecond()));
    await run({}, { env: onSecond(), fill: { SHARES: '1', THRESHOLD: '1' } });
    expect(await succeed('bao operator rotate-keys -status', onSecond())).toMatch(/Started +true/);
  },
  async giveKeyToRekey(run) {
    let screen = '';
    for (const key of second().keys) screen = await run({}, { env: onSecond(), replies: { 'Key (will be': key } });
    second().keys = [/Key 1: (\S+)/.exec(screen)?.[1] ?? ''];
    await second().restart('', 'disable_unauthed_generate_root_endpoints = false');
    await second().enter('bao operator unseal', second().keys);
    expect(await isSealed()).toBe(false);
  },
  async cancelRootGeneration(run) {
    await until('an attempt has begun', () => succeed('bao write -force sys/generate-root/attempt', onSecond()));
    await machine().write('/var/tmp/keys', second().keys.join('\n'));
    const flags = `--address=${second().address} --unseal-keys-file=keys --file=root`;
    const generate = `backup-executor generate-root ${flags}`;
    // The shell has the address of another server.
    const env = { BAO_TOKEN: '' };
    await run({ url: second().address }, { printedBy: await provoke(generate, env), env });
    await succeed(`${generate}; BAO_TOKEN=$(cat root) bao secrets list`, { ...onSecond(), ...env });
  },
  async migrateStorage(run) {
    const storage = {
      file: `"${PLAIN_STORAGE}" { path = "/var/tmp/files" }`,
      raft: '"raft" { path = "/var/tmp/8400", node_id = "one" }',
    };
    const listener = 'listener "tcp" { address = "127.0.0.1:8400", tls_disable = 1 }';
    await machine().write(
      '/var/tmp/files.hcl',
      ['disable_mlock = true', `storage ${storage.file}`, listener, SEAL].join('\n'),
    );
    await succeed('mkdir 8400; bao server -config=files.hcl >files.log 2>&1 & echo $! >8400.pid');
    const env = { BAO_ADDR: 'http://127.0.0.1:8400', BAO_TOKEN: '' };
    env.BAO_TOKEN =
      /Root Token: (\S+)/.exec(await until('it starts', () => succeed('bao operator init', env)))?.[1] ?? '';
    await until('it is active', () => succeed('bao secrets enable kv; bao write kv/db value=kept', env));
    const printedBy = await provoke('backup-executor backup', env);
    // Pebble stays locked after the listener has closed.
    await succeed('pid=$(cat 8400.pid); kill $pid; while [ -e /proc/$pid/exe ]; do sleep 0.1; done; rm 8400.pid');
    const migration = [`storage_source ${storage.file}`, `storage_destination ${storage.raft}`];
    await machine().write('/var/tmp/migrate.hcl', [...migration, 'cluster_addr = "http://127.0.0.1:8401"'].join('\n'));

    await run({}, { printedBy, fill: { FILE: 'migrate.hcl' } });

    await using migrated = await OwnServer.startEmpty(machine().container, folder().address, {
      port: 8400,
      seal: SEAL,
    });
    migrated.token = env.BAO_TOKEN;
    expect(await until('it is active', () => migrated.shell('bao read -field=value kv/db'))).toBe('kept');
    await succeed('backup-executor backup --cluster=migrated', env);
  },
});
