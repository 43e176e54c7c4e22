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

  const [own, other] = await Promise.all([site.execute('rehearse'), site.execute('rehearse', WITH_BAO)]);

  expect(own).toMatchObject(ended(0, /level 3 of 4.*not tried: external plugins: mine/s));
  expect(other).toMatchObject(ended(44, /level 2 of 4.*empty mounts [^\n]*: agent-registry\/, nomad\//s));
  expect(other.output.match(/(?<=does not work: )[^:]+/g)).toEqual([
    'auth method auth/github/',
    'catalog sys/plugins/catalog',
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

const BROKEN_LEASE = 'bao write sys/raw/sys/expire/id/auth/token/create/broken value=no-json';
const EMPTIED_NAMESPACE = `
  remove() {
    for name in $(bao list $1 | tail -n +3); do
      case $name in */) (remove $1$name);; *) bao delete $1$name;; esac
    done
  }
  remove sys/raw/namespaces/$(bao write -force -field=uuid sys/namespaces/team)/`;

test.concurrent.each([
  ['a broken lease', 'bao', 8220, BROKEN_LEASE],
  ['a broken lease', 'vault', 8230, BROKEN_LEASE],
  ['a namespace without its entries', 'bao', 8240, EMPTIED_NAMESPACE],
] as const)('LOAD-1: %s in %s gets the warning and the backup to try', async (_what, program, port, damage) => {
  await using site = await start({ port, program, config: 'raw_storage_endpoint = true' });
  const good = await site.backUp();
  await site.shell(damage);
  await site.backUp();

  const result = await site.execute('rehearse');

  const advice = `cannot load the data.*keep them running.*The newest backup that opens is ${shortId(good)}`;
  expect(result).toMatchObject(ended(44, new RegExp(advice, 's')));
  expect(result.output).not.toMatch(/goroutine|enough memory/);
});
