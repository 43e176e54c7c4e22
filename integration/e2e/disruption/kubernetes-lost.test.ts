import { symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { run } from '../../../scripts/run.ts';
import { DEFAULT_AUDIENCE } from '../../../src/api/audience.ts';
import { serviceAccount, TokenIssuer } from '../../servers/identities.ts';
import { shared } from '../../servers/shared.ts';
import { drill } from '../drills/drill.ts';
import { CPU_SHARE } from '../harness/cpu-share.ts';
import { saveSealKey, writeManifests } from '../harness/git.ts';
import { endOf } from '../harness/job.ts';
import { ManagedCluster, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { CHART, installOperator, RELEASE } from '../harness/release.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { succeeds, Terminal } from '../harness/terminal.ts';

const space = shared(() => TestNamespace.create('kubernetes-lost'));
const s3 = shared(() => StoreInCluster.open('s3'));
const terminal = shared(() => Terminal.open(space().name));

/** As on EKS, where each cluster has its own. */
const OLD_ISSUER = 'https://oidc.example.com/id/lost';

const helm = (...args: readonly string[]): Promise<string> =>
  run('helm', [...args, RELEASE.name, `--namespace=${RELEASE.namespace}`]);

afterAll(() => installOperator());

async function backUp(name: string): Promise<void> {
  await space().kubectl('create', 'job', '--from=cronjob/bao-backup', name);
  expect(await endOf(space(), name)).toMatchObject({ succeeded: true });
}

/**
 * Makes the logins of a cluster those of another Kubernetes cluster: its issuer, signing key and CA. No token of this
 * API server is accepted afterwards, and the API server need not restart for that.
 * @returns the OpenBao token that backups get there
 */
async function moveToOtherKubernetes(bao: ManagedCluster): Promise<string> {
  const issuer = new TokenIssuer();
  const otherCa = await space().kubectl(
    'get',
    'secret',
    'bao-tls',
    '--output=go-template={{index .data "ca.crt" | base64decode}}',
  );
  await bao.write('auth/openbao-operator/config', {
    kubernetes_host: 'https://kubernetes.default.svc',
    kubernetes_ca_cert: otherCa,
    disable_local_ca_jwt: true,
  });
  await bao.write('auth/jwt/config', {
    bound_issuer: OLD_ISSUER,
    jwt_validation_pubkeys: [issuer.publicKey],
  });
  const claims = serviceAccount(space().name, bao.names.backupAccount, DEFAULT_AUDIENCE);
  return bao.login('backup', await issuer.sign({ ...claims, iss: OLD_ISSUER }));
}

async function loseKubernetes(): Promise<void> {
  // An exact name deletes the namespace first.
  (await TestNamespace.create(space().name, { exactName: true })).client.close();
  await helm('uninstall', '--wait');
}

async function expectDataBack(): Promise<void> {
  // The administrator logs in with a token of this API server.
  await using bao = await ManagedCluster.reach(space(), 'bao', 1);
  expect(await bao.secret('precious')).toBe('backed up');
}

test('DRILL-7: with another issuer, signing key and CA, three commands bring back data, administrators and backups', async () => {
  const backup = await s3().backupFrom(space());
  await using old = await ManagedCluster.start(space(), 'bao', {
    backup: { target: backup.target, tokenSecretRef: { name: 'login' } },
  });
  await old.setSecret('precious', 'backed up');
  await untilCondition(space(), 'bao', { type: 'OperatorAccess', status: 'True' });
  await space().kubectl(
    'create',
    'secret',
    'generic',
    'login',
    `--from-literal=token=${await moveToOtherKubernetes(old)}`,
  );
  await backUp('before');
  await saveSealKey(space(), terminal());
  const selfInit = JSON.parse(await space().kubectl('get', 'obc/bao', '--output=jsonpath={.spec.selfInit}')) as object;
  await writeManifests(terminal(), { replicas: 1, resources: CPU_SHARE, selfInit, backup, initFrom: {} }, s3());
  await symlink(CHART, join(terminal().folder, 'chart'));
  await writeFile(join(terminal().folder, 'values.yaml'), await helm('get', 'values', '--output=yaml'));

  await loseKubernetes();
  await drill(terminal(), 'The Kubernetes cluster is lost', { verify: expectDataBack });
  await untilCondition(space(), 'bao', { type: 'OperatorAccess', status: 'True' });
  await backUp('after');
});

test("the recovery card's commands for a new Kubernetes cluster bring back the data", async () => {
  const { output: card } = await terminal().type('kubectl openbao card');
  const values = ['values.yaml', 'manifests/', 'bao-seal-key.yaml'];
  const commands = card
    .slice(card.indexOf('helm install'), card.indexOf('WITHOUT KUBERNETES'))
    .replaceAll('…', () => values.shift() ?? '');
  expect(values).toEqual([]);
  await loseKubernetes();
  expect(await terminal().type(commands)).toEqual(succeeds());
  await expectDataBack();
});
