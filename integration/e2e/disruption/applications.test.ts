import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { type Example, examplesFor, linesNotPrinted } from '../../../scripts/docs/examples.ts';
import { Secret } from '../../../src/kube/kinds.ts';
import { shared } from '../../servers/shared.ts';
import { applyCluster, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { CHART, installOperator } from '../harness/release.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { succeeds, Terminal, type Typed, type Typing } from '../harness/terminal.ts';

const LEAVE_SHELL: Typing = { replies: [[/leave it with exit/, 'exit']] };

const examples = examplesFor(import.meta.filename);
const space = shared(() => TestNamespace.create('applications'));
/** The namespace of the application, which the page creates. */
const shopName = (): string => `${space().name}-shop`;
const shop = shared(() => TestNamespace.adopt(shopName()));
const s3 = shared(() => StoreInCluster.open('s3'));
const terminal = shared(() => Terminal.withBao(space().name));

afterAll(() => installOperator());

const take = (section: string): Example => examples.take('docs/run/applications.md', section);

/** The examples that are typed twice: on a new cluster, and as a reader of the tutorial meets them. */
const allow = take('Allow the cluster to check tokens');
const login = take('Write a secret');
const write = take('Write a secret');

/** The commands of an example, for the namespaces and the checkout of this test. */
const scriptOf = ({ script }: Example): string =>
  script
    .replace(/(?<=\}|--namespace=|bao\.|serviceaccount:)default/g, space().name)
    .replace(/(?<=namespaces?(?:=|:? ))shop/g, shopName())
    .replace('./chart', CHART)
    .replace('docs/samples', join(import.meta.dirname, '../../../docs/samples'));

/** Expects that an example has succeeded, and has printed the lines that the page shows. */
function expectAsShown(example: Example, typed: Typed): void {
  expect(typed).toEqual(succeeds());
  expect(linesNotPrinted(example, typed.output.replaceAll(shopName(), 'shop'))).toEqual([]);
}

const type = async (example: Example, typing?: Typing) =>
  expectAsShown(example, await terminal().type(scriptOf(example), typing));

const typeInLogin = async (example: Example) =>
  expectAsShown(example, await terminal().inLogin('bao', scriptOf(example)));

const mayMembers = (verb: string, resource: string, cluster = 'bao') =>
  terminal().type(`kubectl auth can-i ${verb} ${resource} --as=system:serviceaccount:${space().name}:${cluster}`);

test('ACCESS-5: an application reads a secret as the manual shows, also after a restore', async () => {
  const { target } = await s3().backupFrom(space());
  await applyCluster(space(), 'bao', {
    replicas: 1,
    backup: { target, schedule: '0 3 * * *' },
  });
  await untilCondition(space(), 'bao', { type: 'BackupHealthy', status: 'True' });
  expect(await mayMembers('create', 'tokenreviews')).toMatchObject({ code: 1 });

  await type(allow);
  await type(take('Allow the cluster to check tokens'));
  await type(login, LEAVE_SHELL);
  await typeInLogin(write);
  await typeInLogin(take('Create a role'));
  await type(take('Give the application the CA'));
  // The example pod has to be admitted under the strictest standard too.
  await shop().kubectl('label', 'namespace', shopName(), 'pod-security.kubernetes.io/enforce=restricted');
  await type(take('Give the application the CA'));
  const read = take('Log in and read');
  expect(read.shown).toContain('for-the-shop');
  await type(read);
  expect(await mayMembers('create', 'subjectaccessreviews')).toMatchObject({ code: 1 });

  expect(await terminal().type('kubectl openbao backup --wait')).toEqual(succeeds());
  expect(await terminal().inLogin('', 'bao auth disable kubernetes; bao delete secret/shop')).toEqual(succeeds());
  expect(await terminal().type('kubectl openbao restore --yes --wait')).toEqual(succeeds());
  await shop().kubectl('delete', 'pod', 'shop');
  expect(await terminal().type(scriptOf(read))).toEqual(succeeds('for-the-shop'));
}, 600_000);

test('the commands for a public Ingress give its controller the CA, and nothing else', async () => {
  await type(take('A public certificate'));
  const dataOf = async (name: string) => (await space().client.get(Secret, { namespace: space().name, name }))?.data;
  expect(await dataOf('bao-ingress-ca')).toEqual({ 'ca.crt': (await dataOf('bao-tls'))?.['ca.crt'] });
});

test('ACCESS-6: login leaves no token behind, and keeps those that were created with it', async () => {
  const create = 'printf %s "$BAO_TOKEN" > own; bao token create -field=token > created; bao token lookup';
  const { output } = await terminal().inLogin('', create);
  expect(output).toMatch(/creation_ttl +12h/);
  const use = (file: string) =>
    terminal().inLogin('--connect-only', `BAO_TOKEN=$(cat ${file}) bao read -field=password secret/shop`);
  expect(await use('own')).toEqual({ code: 2, output: expect.stringContaining('permission denied') });
  expect(await use('created')).toEqual(succeeds('for-the-shop'));
});

test('recover names the saved token of another server, and a way that works', async () => {
  const recover = 'kubectl openbao recover --yes secret/shop';
  const { code, output } = await terminal().type(`echo s.other > ~/.vault-token; ${recover}`);
  expect(code).not.toBe(0);
  expect(output.replace(/\s+/g, ' ')).toMatch(/\.vault-token.* in the shell of `kubectl openbao login bao`/);
  expect(await terminal().inLogin('bao', `bao delete secret/shop; ${recover}`)).toEqual(succeeds());
});

test('the commands that status prints create the login of backups where the auth method is missing too', async () => {
  const { target } = await s3().backupFrom(space());
  const backup = { target, jwtAuthRole: 'backup' };
  await applyCluster(space(), 'bare', { replicas: 1, backup });
  await untilCondition(space(), 'bare', { type: 'BackupReady', status: 'False', reason: 'RoleMissing' });
  const { output } = await terminal().type('kubectl openbao status bare');
  expect(output.replace(/\s+/g, ' ')).toContain('in the shell of `kubectl openbao login bare`');
  const commands = output.match(/^ +(bao|echo) (.*\\\n)*.*$/gm) ?? [];
  expect(await terminal().inLogin('bare --emergency', commands.join('\n'))).toEqual(succeeds());
  await untilCondition(space(), 'bare', { type: 'BackupReady', status: 'True' });
  expect(await terminal().type('kubectl openbao backup bare --wait')).toEqual(succeeds());
}, 600_000);

test('the page also works beside a second cluster, where secret/ exists and the chart lists a cluster', async () => {
  await type({ ...allow, script: allow.script.replace('default/bao', 'default/bare') });
  for (const cluster of ['bare', 'bao'])
    expect(await mayMembers('create', 'tokenreviews', cluster)).toEqual(succeeds('yes'));
  await type(login, LEAVE_SHELL);
  await typeInLogin(write);
});

test('all examples are typed', () => expect(examples.left()).toEqual([]));
