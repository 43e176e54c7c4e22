import { expect, test } from '@jest/globals';
import type { SendToLeader } from '../../src/controller/model/openbao.ts';
import { trustThisKubernetes } from '../../src/controller/openbao/token-issuer-change.ts';
import { serviceAccount, TokenIssuer, tokenIssuer } from '../servers/identities.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { BACKUP_ACCOUNT } from '../servers/openbao-config.ts';
import { shared } from '../servers/shared.ts';

const server = shared(() => OpenBaoServer.start());

const { namespace, name: account, audience } = BACKUP_ACCOUNT;
const BACKUPS = { mount: 'jwt', role: 'backup', namespace, account };
const OLD = {
  bound_issuer: 'https://kubernetes.default.svc',
  jwt_validation_pubkeys: [tokenIssuer().publicKey],
};

const send: SendToLeader = async (method, path, body) => {
  if (method === 'GET') return { data: await server().read(path) };
  return server().write(path, body ?? {});
};

test('INIT-5: only the logins that trusted the old Kubernetes cluster trust the new one, also after an interruption', async () => {
  const fresh = new TokenIssuer();
  const other = new TokenIssuer();
  const here = { issuer: 'https://oidc.example.com/id/new', keys: [fresh.publicKey], kubernetesCa: 'CA' };
  const untouched = {
    'other-cluster': { ...OLD, jwt_validation_pubkeys: [other.publicKey] },
    'other-issuer': { ...OLD, bound_issuer: 'https://ci.example.com' },
    'further-key': { ...OLD, jwt_validation_pubkeys: [tokenIssuer().publicKey, other.publicKey] },
  };
  for (const [mount, config] of Object.entries({ ...untouched, apps: { ...OLD, default_role: 'app' } })) {
    await server().write(`sys/auth/${mount}`, { type: 'jwt' });
    await server().write(`auth/${mount}/config`, config);
  }
  const readUntouched = () => Promise.all(Object.keys(untouched).map((mount) => server().read(`auth/${mount}/config`)));
  const before = await readUntouched();

  // The role belongs to another account, or the data has never left this cluster.
  expect(await trustThisKubernetes(send, here, { ...BACKUPS, account: 'other' })).toEqual([]);
  const same = { ...here, issuer: OLD.bound_issuer, keys: [...OLD.jwt_validation_pubkeys, fresh.publicKey] };
  expect(await trustThisKubernetes(send, same, BACKUPS)).toEqual([]);

  const once: SendToLeader = (...request) =>
    send(...request).then((response) => (request[0] === 'GET' ? response : Promise.reject(new Error('stopped'))));
  await expect(trustThisKubernetes(once, here, BACKUPS)).rejects.toThrow('stopped');
  expect(await trustThisKubernetes(send, here, BACKUPS)).toEqual(['jwt']);
  expect(await trustThisKubernetes(send, here, BACKUPS)).toEqual([]);

  const claims = serviceAccount(namespace, account, audience);
  await expect(server().login('backup', await fresh.sign({ ...claims, iss: here.issuer }))).resolves.toMatch(/./);
  await expect(server().login('backup', await tokenIssuer().sign({ ...claims, iss: here.issuer }))).rejects.toThrow(
    /signature/,
  );
  expect(await server().read('auth/apps/config')).toMatchObject({
    bound_issuer: here.issuer,
    default_role: 'app',
  });
  expect(await readUntouched()).toEqual(before);
});
