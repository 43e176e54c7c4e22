import { expect, test } from '@jest/globals';
import { wordAdvice } from '../../advice/advice.ts';
import { attentionFor } from '../../advice/attention.ts';
import { adviceSubject, conditionOf } from '../../advice/subject.ts';
import type { ConditionType } from '../../api/reasons.ts';
import { merge } from '../../api/testing/examples.ts';
import { Job, Pod } from '../../kube/kinds.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { labelsOf } from '../../model/names.ts';
import { endJob } from '../testing/end-job.ts';
import type { OperatorFixture } from '../testing/operator-fixture.ts';
import { withBackups } from '../testing/with-backups.ts';

const IMAGE = 'localhost:1/pinned:2.6.6';
const LISTING = 'bao-inventory';
const EMPTY = { inventory: { count: 0, bytes: 0 }, recent: [] };
const PATCH = `--patch='{"spec":{"backup":{"executorImage":null}}}'`;
const NOT_FOUND = { waiting: { reason: 'ErrImagePull', message: 'not found' } };

const observed = (kube: OperatorFixture) => ({ cluster: kube.get(OpenBaoClusters, 'bao') as never });
const condition = (kube: OperatorFixture, type: ConditionType) => conditionOf(observed(kube), type);
const listingImage = (kube: OperatorFixture) => kube.get(Job, LISTING)?.spec?.template.spec?.containers[0]?.image;

async function change(kube: OperatorFixture, spec: object): Promise<void> {
  kube.put(OpenBaoClusters, merge<never>(observed(kube).cluster, { spec }));
  // One reconcile deletes a Job, and the next creates its successor.
  await kube.reconcile('bao');
  await kube.reconcile('bao');
}

/** A cluster that is ready for backups, and then gets a pin. No Job is due. */
async function pinned(spec: object = { backup: { executorImage: IMAGE } }): Promise<OperatorFixture> {
  const kube = await withBackups();
  endJob(kube, LISTING, EMPTY);
  await kube.reconcile('bao');
  await change(kube, spec);
  return kube;
}

/** Gives the listing a pod with a container in this state. */
async function podHas(kube: OperatorFixture, state: object, { name = 'backup', image = IMAGE } = {}): Promise<void> {
  const uid = kube.get(Job, LISTING)?.metadata.uid ?? '';
  kube.put(Pod, {
    metadata: {
      name: `${LISTING}-pod`,
      labels: { ...labelsOf('bao', 'inventory'), 'batch.kubernetes.io/controller-uid': uid },
    },
    spec: { containers: [{ name, image }] },
    status: { phase: 'Pending', containerStatuses: [{ name, state }] },
  });
  await kube.reconcile('bao');
}

test('a new pin of the executor is tried at once, and only once', async () => {
  const kube = await pinned();
  expect(listingImage(kube)).toBe(IMAGE);
  const { uid } = kube.get(Job, LISTING)?.metadata ?? {};
  endJob(kube, LISTING, EMPTY);
  await kube.reconcile('bao');
  await kube.reconcile('bao');
  expect([kube.get(Job, LISTING)?.metadata.uid, condition(kube, 'ImagesPulled')]).toEqual([uid, undefined]);
});

test.each([IMAGE, 'localhost:1/redirected-by-a-webhook'])(
  'if the pod cannot pull %s, conditions and status have the patch',
  async (image) => {
    const kube = await pinned();
    await podHas(kube, NOT_FOUND, { image });
    const explained = { status: 'False', message: expect.stringContaining(PATCH) };
    expect(condition(kube, 'BackupReady')).toMatchObject({ ...explained, reason: 'PodStuck' });
    expect(condition(kube, 'ImagesPulled')).toMatchObject({ ...explained, reason: 'PullFailed' });
    const subject = adviceSubject({
      ...observed(kube),
      pods: [],
      restores: [],
      unseen: [],
      now: kube.operator.now(),
    });
    const advice = attentionFor(subject).filter(({ says }) => says.includes('not found'));
    expect(advice.map((each) => wordAdvice(each, ['--context=a']).commands)).toEqual([
      [expect.stringContaining(`${PATCH} --context=a`)],
    ]);
  },
);

test('the explanation outlasts the pod, and ends when one runs the image', async () => {
  const kube = await pinned();
  await podHas(kube, NOT_FOUND);
  await podHas(kube, { terminated: { exitCode: 137, reason: 'ContainerStatusUnknown' } });
  expect(condition(kube, 'BackupReady')?.message).toContain(PATCH);
  await podHas(kube, { running: {} });
  expect(condition(kube, 'ImagesPulled')?.status).toBe('True');
});

test('without the pin, the stuck listing is deleted', async () => {
  const kube = await pinned();
  await podHas(kube, NOT_FOUND);
  await change(kube, { backup: { executorImage: undefined } });
  expect([listingImage(kube), condition(kube, 'ImagesPulled')?.status]).toEqual([undefined, 'True']);
});

test("a sidecar's image is not blamed on the pin", async () => {
  const kube = await pinned();
  await podHas(kube, NOT_FOUND, { name: 'mesh', image: 'localhost:1/mesh' });
  expect(condition(kube, 'ImagesPulled')).toBeUndefined();
  expect(condition(kube, 'BackupReady')?.message).toBe(`Job ${LISTING} has not started: ErrImagePull: not found`);
});

test.each([{ image: IMAGE }, { backup: { rehearsal: { image: IMAGE } } }])(
  'the pin %j has its own patch',
  async (spec) => {
    const kube = await pinned(spec);
    await podHas(kube, NOT_FOUND, { name: 'openbao' });
    expect(condition(kube, 'ImagesPulled')?.message).toContain(JSON.stringify({ spec }).replace(`"${IMAGE}"`, 'null'));
  },
);
