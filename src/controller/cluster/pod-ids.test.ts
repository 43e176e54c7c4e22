import { expect, test } from '@jest/globals';
import { merge, SMALLEST } from '../../api/testing/examples.ts';
import { CronJob, StatefulSet } from '../../kube/kinds.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';
import { chooseEmptyStart } from './init/testing/searches.ts';

const RESTRICTED = { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } };

/** The security contexts of members, backups and rehearsals after a reconcile on a platform. */
async function contextsOn(platform: string, kube: OperatorFixture): Promise<unknown[]> {
  Object.assign(kube.operator.settings, { platform });
  await kube.reconcile('bao');
  const jobs = ['bao-backup', 'bao-rehearsal'].map((name) => kube.get(CronJob, name)?.spec.jobTemplate);
  return [kube.get(StatefulSet, 'bao'), ...jobs].map((one) => one?.spec?.template.spec?.securityContext);
}

function newCluster(spec: object = {}): OperatorFixture {
  const kube = new OperatorFixture();
  kube.putCluster('bao', merge(SMALLEST.spec, { backup: { rehearsal: {} }, ...spec }));
  chooseEmptyStart(kube);
  return kube;
}

function initialize(kube: OperatorFixture): void {
  kube.putVolume('bao', 'bao-0');
  kube.put(OpenBaoClusters, merge(kube.get(OpenBaoClusters, 'bao'), { status: { initialized: true } }) as never);
}

test('on OpenShift the pods of a new cluster name no IDs, also once it runs', async () => {
  const kube = newCluster();
  expect(await contextsOn('openshift', kube)).toEqual(Array(3).fill(RESTRICTED));
  initialize(kube);
  expect(await contextsOn('openshift', kube)).toEqual(Array(3).fill(RESTRICTED));
});

test('a cluster that has run with fixed IDs keeps them when the operator learns about OpenShift', async () => {
  const kube = newCluster();
  const before = await contextsOn('kubernetes', kube);
  expect(before).toMatchObject([{ runAsUser: 100, fsGroup: 1000 }, { runAsUser: 65532 }, { runAsUser: 65532 }]);
  initialize(kube);
  expect(await contextsOn('openshift', kube)).toEqual(before);
});

test.each(['kubernetes', 'openshift'])('on %s the IDs of the spec reach all pods', async (platform) => {
  const ids = { runAsUser: 1_000_680_000, runAsGroup: 0, fsGroup: 1_000_680_000 };
  expect(await contextsOn(platform, newCluster({ podSecurityContext: ids }))).toEqual(
    Array(3).fill({ ...RESTRICTED, ...ids }),
  );
});
