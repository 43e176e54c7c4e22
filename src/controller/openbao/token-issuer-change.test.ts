import { generateKeyPairSync } from 'node:crypto';
import { expect, test } from '@jest/globals';
import type { SendToLeader } from '../model/openbao.ts';
import { trustThisKubernetes } from './token-issuer-change.ts';

const newKey = (): string => generateKeyPairSync('ed25519').publicKey.export({ type: 'spki', format: 'pem' });
const OLD = newKey();
const NEW = newKey();
const FOREIGN = newKey();
const HERE = { issuer: 'https://kubernetes.default.svc', keys: [NEW], kubernetesCa: 'new CA' };
const BACKUPS = { mount: 'jwt', role: 'backup', namespace: 'team', account: 'backups' };
const EKS = 'https://oidc.example.com/id/old';
const withKeys = (issuer: string, ...keys: string[]) => ({
  bound_issuer: issuer,
  jwt_validation_pubkeys: keys,
});
const local = (ca: string) => ({ oidc_discovery_url: HERE.issuer, oidc_discovery_ca_pem: ca });

test.each<[string, Record<string, object>, string[]]>([
  ['the same issuer with another key', { jwt: withKeys(HERE.issuer, OLD) }, ['jwt']],
  ['the same issuer with a key that may be foreign', { jwt: withKeys(HERE.issuer, OLD, FOREIGN) }, []],
  ['discovery', { jwt: { oidc_discovery_url: EKS }, ci: { oidc_discovery_url: 'https://ci.example.com' } }, ['jwt']],
  [
    'keys, and discovery for applications',
    { jwt: withKeys(EKS, OLD), apps: { oidc_discovery_url: EKS } },
    ['apps', 'jwt'],
  ],
  ['an OIDC client', { jwt: withKeys(EKS, OLD), sso: { oidc_discovery_url: EKS, oidc_client_id: 'id' } }, ['jwt']],
  ['local discovery with the old CA', { jwt: local('old CA') }, ['jwt']],
  ['local discovery with this CA', { jwt: local('new CA\n') }, []],
  ['no login of backups', { apps: withKeys(EKS, OLD) }, []],
])('INIT-5: restored data with %s', async (_what, configs, changed) => {
  const written: unknown[] = [];
  const send: SendToLeader = (method, path, body) => {
    if (method === 'POST') written.push(body);
    const mounts = Object.fromEntries(
      Object.keys(configs).map((mount) => [`${mount}/`, { type: 'jwt', accessor: mount }]),
    );
    const role = { bound_subject: 'system:serviceaccount:team:backups' };
    const [, mount = '', what] = path.split('/');
    return Promise.resolve({ data: path === 'sys/auth' ? mounts : what === 'role' ? role : configs[mount] });
  };
  expect(await trustThisKubernetes(send, HERE, BACKUPS)).toEqual(changed);
  expect(written).toEqual(changed.map(() => withKeys(HERE.issuer, NEW)));
});

test('no login is changed where Kubernetes publishes no keys', async () => {
  const send: SendToLeader = () => Promise.reject(new Error('nothing is to be asked'));
  expect(await trustThisKubernetes(send, { ...HERE, keys: [] }, BACKUPS)).toEqual([]);
});
