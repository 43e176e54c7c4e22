/** What an item names is checked, and a write is judged by its effect. */
import { expect, test } from '@jest/globals';
import { ended, type Site, sites } from '../partial/site.ts';
import { SEAL } from '../printed/shell.ts';
import { until } from '../servers/until.ts';

const start = sites();
const PRODUCTS = [
  { port: 8200, seal: SEAL },
  { port: 8300, program: 'vault' as const },
];

const policy = (name: string, path: string, capability: string): string =>
  `echo 'path "${path}" { capabilities = ["${capability}"] }' | bao policy write ${name} -`;
const recover = (site: Site, line: string) => site.type(`backup-executor recover ${line}`);

async function asClient(site: Site, path: string): Promise<string> {
  const script = `role=$(bao read -field=role_id auth/approle/role/shop/role-id)
    secret=$(bao write -f -field=secret_id auth/approle/role/shop/secret-id)
    VAULT_TOKEN=$(bao write -field=token auth/approle/login role_id=$role secret_id=$secret) bao read ${path}`;
  return site.shell(script).then(
    () => 'read',
    (error: unknown) => (String(error).includes('permission denied') ? 'denied' : String(error)),
  );
}

test.concurrent.each(PRODUCTS)(
  'NAMED-1: a role names its lost policies, and needs consent to lose a deny (%#)',
  async (own) => {
    await using site = await start(own);
    await site.shell(`bao secrets enable -path=apps kv; bao write apps/open a=b; bao write apps/closed a=b
    ${policy('base', 'apps/*', 'read')}; ${policy('keep-out', 'apps/closed', 'deny')}
    bao auth enable approle; bao write auth/approle/role/shop token_policies=base,keep-out,never-written`);
    await site.backUp();
    await site.shell('bao delete auth/approle/role/shop; bao policy delete base; bao policy delete keep-out');

    const refused = await recover(site, 'auth/approle/role/shop --yes');
    expect(refused).toEqual(
      ended(2, /policy base of the role shop is gone[^]*keep-out .* no longer hold[^]*--allow-lost-restr/),
    );
    expect(refused.output).not.toContain('never-written');
    const [base = '', keepOut = ''] = refused.output.match(/backup-executor recover sys\/policies\/.*/g) ?? [];
    expect(await site.type(`${keepOut} --yes`)).toEqual(ended(0, /1 policy written/));

    expect(await recover(site, 'auth/approle/role/shop --yes')).toEqual(
      ended(15, /does not work as before: the policy base [^]*recover sys\/policies\/acl\/base /),
    );
    expect(await site.type(`${base} --yes`)).toEqual(ended(0, /1 policy written/));
    expect([await asClient(site, 'apps/open'), await asClient(site, 'apps/closed')]).toEqual(['read', 'denied']);
    expect(await recover(site, 'auth/approle/role/shop --yes')).toEqual(ended(0, /has all of this backup already/));

    await site.shell(`bao delete auth/approle/role/shop; ${policy('keep-out', 'other', 'read')}`);
    expect(await recover(site, 'auth/approle/role/shop --yes')).toEqual(
      ended(2, /keep-out .* has changed[^]*--overwrite/),
    );
    expect(await recover(site, 'auth/approle/role/shop --yes --allow-lost-restrictions')).toEqual(
      ended(0, /1 written/),
    );
  },
);

test.concurrent.each(PRODUCTS)('NAMED-2: an issuer hands out its manual chain again (%#)', async (own) => {
  await using site = await start({ ...own, port: own.port + 10 });
  // The root has no name, so it comes back with its old ID as its name.
  const root = await site.shell(`bao secrets enable pki > /dev/null; cd $(mktemp -d)
    bao write -field=issuer_id pki/root/generate/internal common_name=root key_type=ec > root 2>/dev/null
    bao write -field=csr pki/intermediate/generate/internal common_name=inter key_type=ec > csr 2>/dev/null
    bao write -field=certificate pki/root/sign-intermediate csr=@csr ttl=24h > cert 2>/dev/null
    inter=$(bao write -field=imported_issuers pki/issuers/import/cert pem_bundle=@cert 2>/dev/null | tr -d '[]')
    bao write pki/issuer/$inter issuer_name=inter manual_chain=self,$(cat root) > /dev/null 2>&1; cat root`);
  const chain = async () => (await site.shell('bao read -field=ca_chain pki/issuer/inter | grep -c BEGIN')).trim();
  expect(await chain()).toBe('2');
  await site.backUp();
  await site.shell(`bao delete pki/issuer/${root}`);
  expect(await chain()).toBe('1');

  expect(await recover(site, 'pki/ --recursive --yes')).toEqual(ended(0, /1 manual chain.* written/));
  expect(await chain()).toBe('2');
  expect(await recover(site, 'pki/ --recursive --yes')).toEqual(ended(0, /1 manual chain the same/));
});

test.concurrent('NAMED-3: a policy that has expired is not reported as recovered', async () => {
  await using site = await start({ port: 8400, seal: SEAL });
  await site.shell(`bao write sys/policies/acl/brief ttl=20s policy='path "a" { capabilities = ["read"] }'`);
  await site.backUp();
  await until('it has expired', () => site.shell('! bao policy read brief'));
  for (const to of ['', '--to=sys/policies/acl/other'])
    expect(await recover(site, `sys/policies/acl/brief --yes ${to}`)).toEqual(
      ended(25, /1 policy expired[^]*has expired/),
    );
  expect(await recover(site, 'sys/policies/acl/ --recursive --yes')).toEqual(ended(0, /1 policy expired/));
});
