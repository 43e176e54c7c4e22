/** Losses on a real server. Each names what its user asks first, and the command that the answer has to lead with. */
import { expect } from '@jest/globals';
import type { Site } from '../partial/site.ts';
import { until } from '../servers/until.ts';

/** One row of the table. The scripts run with the server's `bao` or `vault`. */
export interface Situation {
  readonly name: string;
  readonly setUp: string;
  readonly lose: string;
  /** The arguments of the executor. `BACKUP` is from before the loss. Without them, the user follows the alarm. */
  readonly ask?: string;
  readonly env?: Readonly<Record<string, string>>;
  /** The commands to run, in the order in which they are printed. */
  readonly first: RegExp | readonly RegExp[];
  /** Uses what has come back, and what must have stayed. */
  readonly use: string;
  readonly hasNamespaces?: boolean;
}

/** The indented lines of an output that are commands. */
function commandsIn(output: string): string[] {
  return output.split('\n').flatMap((line) => /^ +(.*backup-executor .*)$/.exec(line)?.[1] ?? []);
}

/** Plays a situation, and returns the commands that were run. */
export async function play(site: Site, { setUp, lose, ask, env, first, use }: Situation): Promise<string[]> {
  await site.shell(setUp);
  const backup = await site.backUp();
  const time = new Date(Date.now() + 1_000).toISOString();
  await site.shell(lose);
  const question = ask === undefined ? await compareOfAlarm(site) : `backup-executor ${ask.replace('BACKUP', backup)}`;
  const { output } = await site.type(question, env);
  const expected = [first].flat();
  const commands = commandsIn(output).slice(0, expected.length);
  expect({ commands, output }).toEqual({ commands: expected.map((each) => expect.stringMatching(each)), output });
  for (const command of commands)
    expect(await site.type(`${command.replace('=TIME', `=${time}`)} --yes`, env)).toEqual({
      exitCode: 0,
      output: expect.not.stringContaining('Nothing to restore'),
    });
  await until('what has come back works', () => site.shell(use));
  // The next situation begins without an alarm.
  await site.execute('backup', `--accepted-backup=${await site.backUp()}`);
  return commands;
}

async function compareOfAlarm(site: Site): Promise<string> {
  const { output } = await site.execute('backup');
  expect({ commands: commandsIn(output), output }).toEqual({
    commands: [expect.stringMatching(/^backup-executor compare /)],
    output,
  });
  return commandsIn(output).join().replace('--seal-file=FILE', `--seal-file=${site.servers[0].file}`);
}

const retry = (command: string): string => `for try in $(seq 99); do ${command} && break; sleep 0.2; done`;
const kv = (path: string, flags = ''): string =>
  `bao secrets enable ${flags} -path=${path} -version=2 kv; ${retry(`bao kv put ${flags} ${path}/a value=kept`)}`;
const reads = (path: string, flags = ''): string => `bao kv get ${flags} -field=value ${path} | grep kept`;
const appRole = (path: string): string => `bao auth enable -path=${path} approle; bao write -f auth/${path}/role/r
  bao read -field=role_id auth/${path}/role/r/role-id > /tmp/$VAULT_TOKEN-role
  bao write -f -field=secret_id auth/${path}/role/r/secret-id > /tmp/$VAULT_TOKEN-secret`;
const logsIn = (path: string): string =>
  `bao write auth/${path}/login role_id=@/tmp/$VAULT_TOKEN-role secret_id=@/tmp/$VAULT_TOKEN-secret`;
const encrypt = (path: string): string =>
  `bao write -field=ciphertext ${path} plaintext=a2VwdA== > /tmp/$VAULT_TOKEN-ciphertext`;
const decrypts = (path: string): string => `bao write ${path} ciphertext=@/tmp/$VAULT_TOKEN-ciphertext | grep a2VwdA==`;
const policy = (name: string, capability: string): string =>
  `echo 'path "a" { capabilities = ["${capability}"] }' | bao policy write ${name} -`;
const namespace = (name: string): string => `bao namespace create ${name}; ${kv('kv', `-ns=${name}`)}`;
const deleteNamespace = (name: string): string =>
  `bao namespace delete ${name}; ${retry(`! bao namespace lookup ${name}`)}`;

/** The situations in which a user names what is lost. */
export const NAMED: readonly Situation[] = [
  {
    name: 'a secret of a lost engine',
    setUp: kv('lost'),
    lose: 'bao secrets disable lost',
    ask: 'recover lost/a --to=lost/a --yes',
    first: /restore \w+ --only=lost\/$/,
    use: reads('lost/a'),
  },
  {
    name: 'a secret that is named for a partial restore',
    setUp: kv('kept'),
    lose: 'bao kv metadata delete kept/a; bao kv put kept/later value=kept',
    ask: 'restore BACKUP --only=kept/a',
    first: /recover kept\/a --to=kept\/a --backup=\w+$/,
    use: `${reads('kept/a')} && ${reads('kept/later')}`,
  },
  {
    name: 'a role of a lost auth method',
    setUp: appRole('lost'),
    lose: 'bao auth disable lost',
    ask: 'recover auth/lost/role/r --yes',
    first: /restore \w+ --only=auth\/lost\/$/,
    use: logsIn('lost'),
  },
  {
    name: 'a role of an auth method that was enabled again',
    setUp: appRole('again'),
    lose: 'bao auth disable again; bao auth enable -path=again approle',
    ask: 'recover auth/again/role/r',
    first: /^(bao|vault) auth move .* && backup-executor restore \w+ --only=auth\/again\/$/,
    use: logsIn('again'),
  },
  {
    name: 'a user of an auth method that still exists',
    setUp: 'bao auth enable -path=people userpass; bao write auth/people/users/u password=p',
    lose: 'bao delete auth/people/users/u',
    ask: 'recover auth/people/users/u',
    first: /restore --before=TIME --reset=auth\/people\/$/,
    use: 'bao write auth/people/login/u password=p',
  },
  {
    name: 'a role of a lost database engine',
    setUp: 'bao secrets enable database; bao write database/roles/r db_name=shop',
    lose: 'bao secrets disable database',
    ask: 'recover database/roles/r',
    first: /restore \w+ --only=database\/$/,
    use: 'bao read -field=db_name database/roles/r | grep shop',
  },
  {
    name: 'the later versions of a key',
    setUp: `bao secrets enable -path=behind transit; bao write behind/keys/k exportable=true allow_plaintext_backup=true
      bao read -field=backup behind/backup/k > /tmp/$VAULT_TOKEN-key; bao write -f behind/keys/k/rotate
      ${encrypt('behind/encrypt/k')}`,
    lose: 'bao write behind/restore/k backup=@/tmp/$VAULT_TOKEN-key force=true',
    ask: 'recover behind/keys/k --yes',
    first: /recover behind\/keys\/k --to=behind\/keys\/k-recovered --backup=\w+$/,
    use: decrypts('behind/decrypt/k-recovered'),
  },
  {
    name: 'a policy that was changed',
    setUp: policy('changed', 'read'),
    lose: policy('changed', 'deny'),
    ask: 'restore BACKUP --only=sys/policies/acl/changed',
    first: /recover sys\/policies\/acl\/changed --overwrite --backup=\w+$/,
    use: 'bao policy read changed | grep read',
  },
  {
    name: 'an entity',
    setUp: 'bao write -f identity/entity/name/one',
    lose: 'bao delete identity/entity/name/one',
    ask: 'recover identity/entity/name/one',
    first: /restore --before=TIME --only=identity\/$/,
    use: 'bao read identity/entity/name/one',
  },
  {
    name: 'a secret of a lost namespace',
    setUp: namespace('a'),
    lose: deleteNamespace('a'),
    ask: 'recover a/kv/a --to=a/kv/a --yes',
    first: /^backup-executor restore \w+ --only=a\/$/,
    use: reads('kv/a', '-ns=a'),
    hasNamespaces: true,
  },
  {
    name: 'an engine of the lost BAO_NAMESPACE',
    setUp: namespace('b'),
    lose: deleteNamespace('b'),
    ask: 'recover kv/ --recursive --yes',
    env: { BAO_NAMESPACE: 'b' },
    first: /^BAO_NAMESPACE=\/ backup-executor restore \w+ --only=b\/$/,
    use: reads('kv/a', '-ns=b'),
    hasNamespaces: true,
  },
  {
    name: 'a secret of a lost engine in BAO_NAMESPACE',
    setUp: namespace('c'),
    lose: 'bao secrets disable -ns=c kv',
    ask: 'recover kv/a --to=kv/a --yes',
    env: { BAO_NAMESPACE: 'c' },
    first: /^backup-executor restore \w+ --only=kv\/$/,
    use: reads('kv/a', '-ns=c'),
    hasNamespaces: true,
  },
  {
    name: 'a secret of a namespace that was created again',
    setUp: namespace('d'),
    lose: `${deleteNamespace('d')}; bao namespace create d`,
    ask: 'recover d/kv/a --to=d/kv/a --yes',
    first: /^backup-executor recover d\/kv\/ --recursive --backup=\w+$/,
    use: reads('kv/a', '-ns=d'),
    hasNamespaces: true,
  },
];

/** The situations in which a user follows the alarm, if there is one, and then `compare`. */
export const FROM_ALARM: readonly Situation[] = [
  {
    name: 'one of two keys',
    setUp: `bao secrets enable transit; bao write -f transit/keys/stays; bao write -f transit/keys/k
      bao write transit/keys/k/config deletion_allowed=true; ${encrypt('transit/encrypt/k')}`,
    lose: 'bao delete transit/keys/k',
    first: /recover transit\/keys\/k --backup=\w+/,
    use: decrypts('transit/decrypt/k'),
  },
  {
    name: 'a key that was created again',
    setUp: encrypt('transit/encrypt/k'),
    lose: 'bao delete transit/keys/k; bao write -f transit/keys/k',
    ask: 'compare BACKUP live',
    first: /recover transit\/keys\/k --to=transit\/keys\/k-recovered --backup=\w+/,
    use: decrypts('transit/decrypt/k-recovered'),
  },
  {
    name: 'the key of a CA',
    setUp: `bao secrets enable pki; bao write pki/roles/r allow_any_name=true ttl=1h
      for n in a b; do
        bao write pki/root/generate/internal common_name=$n issuer_name=$n key_name=$n key_type=ec
      done`,
    lose: 'bao delete pki/issuer/b; bao delete pki/key/b',
    first: /recover pki\/ --recursive --backup=\w+/,
    use: 'bao write pki/issuer/b/issue/r common_name=example.test',
  },
  {
    name: 'most secrets of an engine',
    setUp: `${kv('many')}; for n in $(seq 12); do bao kv put many/app/$n value=kept; done`,
    lose: 'for n in $(seq 12); do bao kv metadata delete many/app/$n; done; bao kv put many/later value=kept',
    first: /recover many\/app\/ --recursive --backup=\w+/,
    use: `${reads('many/app/7')} && ${reads('many/later')}`,
  },
  {
    name: 'the seed of a TOTP key',
    setUp: `bao secrets enable totp
      for n in a b; do bao write totp/keys/$n generate=true issuer=i account_name=a; done`,
    lose: 'bao delete totp/keys/b',
    ask: 'compare BACKUP live',
    first: /restore \w+ --reset=totp\//,
    use: 'bao read totp/code/b',
  },
  {
    name: 'most entities',
    setUp: 'for n in $(seq 20); do bao write -f identity/entity/name/person-$n; done',
    lose: 'for n in $(seq 19); do bao delete identity/entity/name/person-$n; done',
    first: /restore \w+ --only=identity\//,
    use: 'bao read identity/entity/name/person-7',
  },
  {
    name: 'an engine, an auth method, a policy and a key at once',
    setUp: `${kv('both')}; ${appRole('both')}; ${policy('both', 'read')}; ${encrypt('transit/encrypt/stays')}`,
    lose: `bao secrets disable both; bao auth disable both; bao policy delete both
      bao write transit/keys/stays/config deletion_allowed=true; bao delete transit/keys/stays`,
    first: [/recover sys\/policies\/acl\/both /, /recover transit\/keys\/stays /, /--only=auth\/both\/ --only=both\//],
    use: [reads('both/a'), logsIn('both'), 'bao policy read both', decrypts('transit/decrypt/stays')].join(' && '),
  },
  {
    name: 'a namespace, with BAO_NAMESPACE',
    setUp: namespace('team'),
    lose: deleteNamespace('team'),
    env: { BAO_NAMESPACE: 'team' },
    first: /^BAO_NAMESPACE=\/ backup-executor restore \w+ --only=team\//,
    use: reads('kv/a', '-ns=team'),
    hasNamespaces: true,
  },
];
