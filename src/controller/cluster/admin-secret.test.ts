import { describe, expect, test } from '@jest/globals';
import { Refusal } from '../../../simulation/kubernetes/objects.ts';
import { FORBIDDEN } from '../../../simulation/openbao/messages.ts';
import type { Condition } from '../../api/condition.ts';
import { Secret } from '../../kube/kinds.ts';
import { textIn } from '../../kube/secret-value.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { labelsOf } from '../../model/names.ts';
import { administratorRequests } from '../openbao/administrator.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';
import { chooseEmptyStart } from './init/testing/searches.ts';

const REQUEST = { name: 'mounts', operation: 'read', path: 'sys/mounts' };
const POLICY = 'sys/policies/acl/openbao-operator-first-login';

const textOf = (kube: OperatorFixture, name: string, key: string): string | undefined =>
  textIn(kube.get(Secret, name) ?? {}, key);
const conditionOf = (kube: OperatorFixture, wanted: string): Condition | undefined =>
  kube.get(OpenBaoClusters, 'bao')?.status?.conditions?.find(({ type }) => type === wanted);

async function created(spec: object, password?: string): Promise<OperatorFixture> {
  const kube = new OperatorFixture();
  if (password !== undefined) kube.put(Secret, { metadata: { name: 'bao-admin' }, stringData: { password } });
  kube.putCluster('bao', spec);
  chooseEmptyStart(kube);
  await kube.reconcile('bao');
  return kube;
}

describe('a new cluster', () => {
  test('is initialized with a generated password, which stays the same', async () => {
    const kube = await created({});
    const password = textOf(kube, 'bao-admin', 'password');
    expect(password).toMatch(/^[0-9a-f]{40}$/);
    await kube.reconcile('bao');
    expect(textOf(kube, 'bao-bootstrap', 'server.json')).toContain(`"password": "${password}"`);
    expect(JSON.stringify([kube.get(OpenBaoClusters, 'bao'), kube.events])).not.toContain(password);
  });

  test('takes the password of an existing Secret', async () => {
    expect(textOf(await created({}, 'mine'), 'bao-bootstrap', 'server.json')).toContain('"password": "mine"');
  });

  test('is stalled by a Secret without a password', async () => {
    expect(conditionOf(await created({}, ' '), 'Stalled')?.message).toContain('Secret bao-admin: password is missing');
  });

  test('is stalled if backups could not log in, since Kubernetes hides its keys', async () => {
    const kube = new OperatorFixture();
    kube.beforeRequest = ({ kind }) => {
      if (kind === '') throw new Refusal(404, 'NotFound', 'the server could not find the requested resource');
    };
    kube.putCluster('bao', { backup: { target: { bucket: 'b' } } });
    chooseEmptyStart(kube);
    await kube.reconcile('bao');
    expect(conditionOf(kube, 'Stalled')?.message).toContain('cannot create the login of backups');
    expect(kube.get(Secret, 'bao-bootstrap')).toBeUndefined();
  });

  test.each([
    { selfInit: { requests: [REQUEST] } },
    { backup: { jwtAuthRole: 'backup', target: { bucket: 'b' } } },
    { backup: { tokenSecretRef: { name: 'token' }, target: { bucket: 'b' } } },
  ])('gets no administrator with %j', async (spec) => {
    const kube = await created(spec);
    expect(kube.get(Secret, 'bao-admin')).toBeUndefined();
    expect(textOf(kube, 'bao-bootstrap', 'server.json')).not.toContain('userpass');
  });
});

/** A cluster whose maintenance is due, and the passwords that OpenBao is given. */
async function maintained(state: 'unused' | 'used' | 'their own' | 'forbidden', password?: string) {
  const kube = new OperatorFixture();
  const passwords: unknown[] = [];
  const { openbao } = kube;
  openbao.serve(['bao-0'], { requests: administratorRequests('initial') });
  if (state === 'used') openbao.request('POST', 'auth/userpass/login/admin', { password: 'initial' });
  if (state === 'their own') {
    openbao.request('DELETE', 'sys/auth/userpass');
    openbao.request('POST', 'sys/auth/userpass', { type: 'userpass' });
  }
  openbao.intercept = ({ path, body }) => {
    if (path === 'auth/userpass/users/admin/password') passwords.push(body.password);
    return state === 'forbidden' && path === POLICY ? FORBIDDEN : undefined;
  };
  if (password !== undefined) kube.put(Secret, { metadata: { name: 'bao-admin' }, stringData: { password } });
  kube.putSealKey('bao');
  const cluster = kube.putCluster('bao', { replicas: 1 }, { initialized: true });
  kube.putVolume('bao', 'bao-0');
  kube.operator.maintenanceSchedule.forget(cluster.metadata);
  await kube.reconcile('bao');
  return { kube, passwords };
}

describe('a running cluster', () => {
  test('gets a new password if the Secret is deleted before the first login', async () => {
    const { kube, passwords } = await maintained('unused', 'first');
    kube.delete(Secret, 'bao-admin');
    expect(await kube.reconcile('bao')).toBeLessThanOrEqual(60_000);
    expect(passwords).toEqual(['first', textOf(kube, 'bao-admin', 'password')]);
    expect(kube.events).toContainEqual(expect.objectContaining({ reason: 'AdminSecretRecreated' }));
  });

  test.each([undefined, 'stale'])('keeps its password after that login, with the Secret %p', async (password) => {
    const { kube, passwords } = await maintained('used', password);
    expect(passwords).toEqual([]);
    expect(textOf(kube, 'bao-admin', 'password')).toBe(password);
    expect(kube.openbao.writes).toContain(`DELETE ${POLICY}`);
  });

  test.each(['their own', 'forbidden'] as const)('is left as it is if the administrator is %s', async (state) => {
    const { kube, passwords } = await maintained(state);
    expect([passwords, kube.get(Secret, 'bao-admin')]).toEqual([[], undefined]);
    expect(conditionOf(kube, 'OperatorAccess')?.status).toBe('True');
  });
});

test.each([
  ['Hardened', labelsOf('bao', 'server'), true],
  ['Hardened', {}, false],
  ['Development', labelsOf('bao', 'server'), false],
])(
  'with profile %s and a Secret labelled %j, ProductionReady asks for another password: %s',
  async (profile, labels, asks) => {
    const kube = new OperatorFixture();
    kube.put(Secret, { metadata: { name: 'bao-admin', labels }, stringData: { password: 'p' } });
    kube.putCluster('bao', { profile, paused: true }, { initialized: true });
    await kube.reconcile('bao');
    expect(conditionOf(kube, 'ProductionReady')?.message.includes('Secret bao-admin: replace')).toBe(asks);
    kube.delete(Secret, 'bao-admin');
    await kube.reconcile('bao');
    expect(conditionOf(kube, 'ProductionReady')?.message).not.toContain('bao-admin');
  },
);
