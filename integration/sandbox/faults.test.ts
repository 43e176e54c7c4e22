import { expect, test } from '@jest/globals';
import { VERSIONS } from '../../emulators/versions.ts';
import { shortId } from '../../src/archive/short-id.ts';
import { isOlder } from '../../src/base/version.ts';
import { ended, sites } from '../partial/site.ts';

const start = sites();
const WITH_BAO = '--server-binary=/openbao/bao';

test.concurrent('ASK-1: a rehearsal names each part that does not answer, and no empty one', async () => {
  await using site = await start({ port: 8200, program: 'vault', config: 'plugin_directory = "/usr/bin"' });
  await site.shell(`
    bao secrets enable consul; bao write consul/roles/r consul_policies=p
    bao secrets enable nomad
    bao auth enable github
    bao write auth/github/config organization=made-up organization_id=1 base_url=http://127.0.0.1:9/
    bao secrets enable database
    for kind in mongodb postgresql; do
      bao write database/config/$kind plugin_name=$kind-database-plugin connection_url=$kind://127.0.0.1:9/a \
        verify_connection=false
    done
    echo 'path "a" { capabilities = ["subscribe"], subscribe_event_types = ["*"] }' | bao policy write events -
    bao audit enable -path=xml file file_path=discard format=jsonx
    bao write sys/plugins/catalog/secret/mine command=true sha256=$(sha256sum </usr/bin/true | cut -c-64)`);
  await site.backUp();

  const [own, first] = await Promise.all([site.execute('rehearse'), site.execute('rehearse', WITH_BAO)]);
  // From 2.7 on, the entry of the plugin keeps OpenBao from loading anything.
  const loadsCatalog = isOlder(VERSIONS.openbao, '2.7.0');
  if (!loadsCatalog) {
    expect(first).toMatchObject(ended(44, /until you deregister the plugins mine:/));
    await site.shell('bao plugin deregister secret mine');
    await site.backUp();
  }
  const other = loadsCatalog ? first : await site.execute('rehearse', WITH_BAO);

  expect(own).toMatchObject(ended(0, /level 3 of 4.*not tried: external plugins: mine/s));
  expect(other).toMatchObject(ended(44, /level 2 of 4.*empty mounts [^\n]*: agent-registry\/, nomad\//s));
  expect(other.output.match(/(?<=does not work: )[^:]+/g)).toEqual([
    'auth method auth/github/',
    ...(loadsCatalog ? ['catalog sys/plugins/catalog'] : []),
    'database connection database/config/mongodb',
    'policy events',
    'secrets engine consul/',
    ...(isOlder(VERSIONS.openbao, '2.6.0') ? [] : ['audit device xml/']),
  ]);
});

test.concurrent('ASK-1: a stored audit option that the program refuses fails the rehearsal', async () => {
  await using site = await start({ port: 8210, program: 'vault', config: 'raw_storage_endpoint = true' });
  await site.shell(`
    bao audit enable file file_path=discard format=jsonx
    bao read -field=value sys/raw/core/audit | sed s/jsonx/yaml/ | bao write sys/raw/core/audit value=-`);
  await site.backUp();

  expect(await site.execute('rehearse')).toMatchObject(ended(44, /does not work: audit device file\/: .*format/));
});

test.concurrent('ASK-1: a policy that Vault reads only with a variable passes with that variable', async () => {
  const name = 'VAULT_ALLOW_PENDING_REMOVAL_DUPLICATE_HCL_ATTRIBUTES';
  await using site = await start({ port: 8260, program: `env ${name}=true vault` });
  await site.shell(
    `echo 'path "a" { capabilities = ["list"], capabilities = ["read"] }' | bao write sys/policies/acl/twice policy=-`,
  );
  await site.backUp();

  expect(await site.execute('rehearse')).toMatchObject(ended(44, /does not work: policy twice/));
  expect(await site.type('backup-executor rehearse', { [name]: 'true' })).toMatchObject(ended(0, /level 3 of 4/));
});

const BROKEN_LEASE = 'bao write sys/raw/sys/expire/id/auth/token/create/broken value=no-json';
const EMPTIED_NAMESPACE = `
  remove() {
    for name in $(bao list $1 | tail -n +3); do
      case $name in */) (remove $1$name);; *) bao delete $1$name;; esac
    done
  }
  remove sys/raw/namespaces/$(bao write -force -field=uuid sys/namespaces/team)/`;

const unloadable = (good: string) =>
  new RegExp(`cannot load the data.*keep them running.*The newest backup that opens is ${shortId(good)}`, 's');
/** From 2.7 on, a server starts without that namespace. */
const noNamespace = isOlder(VERSIONS.openbao, '2.7.0') ? unloadable : () => /does not work: namespace team\/: /;

test.concurrent.each([
  ['a broken lease', 'bao', { port: 8220, damage: BROKEN_LEASE, why: unloadable }],
  ['a broken lease', 'vault', { port: 8230, damage: BROKEN_LEASE, why: unloadable }],
  ['a namespace without its entries', 'bao', { port: 8240, damage: EMPTIED_NAMESPACE, why: noNamespace }],
] as const)('LOAD-1: %s in %s fails the rehearsal, which says why', async (_what, program, { port, damage, why }) => {
  await using site = await start({ port, program, config: 'raw_storage_endpoint = true' });
  const good = await site.backUp();
  await site.shell(damage);
  await site.backUp();

  const result = await site.execute('rehearse');

  expect(result).toMatchObject(ended(44, why(good)));
  expect(result.output).not.toMatch(/goroutine|enough memory/);
});

test.concurrent('ASK-1: a namespace that was being deleted is no fault, and is not called sealed', async () => {
  await using site = await start({ port: 8250, program: 'bao', config: 'raw_storage_endpoint = true' });
  await site.shell(`
    entry=sys/raw/core/namespaces/$(bao write -force -field=uuid sys/namespaces/team)
    bao read -field=value $entry | sed 's/"tainted":false/"tainted":true/' | bao write $entry value=-`);
  await site.backUp();

  const result = await site.execute('rehearse');

  expect(result).toMatchObject(ended(0, /not tried: namespaces that were being created or deleted: team\//));
  expect(result.output).not.toContain('sealed or locked');
});
