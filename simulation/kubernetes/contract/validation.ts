import { expect } from '@jest/globals';
import type { OpenBaoCluster } from '../../../src/api/cluster/resource.ts';
import type { OpenBaoRestore } from '../../../src/api/restore.ts';
import {
  ConfigMap,
  CronJob,
  Job,
  PersistentVolumeClaim,
  Pod,
  ResourceQuota,
  Secret,
  Service,
  StatefulSet,
} from '../../../src/kube/kinds.ts';
import type { Kind, KubeManifest, KubeObject } from '../../../src/kube/object.ts';
import { OpenBaoClusters } from '../../../src/model/clusters.ts';
import { OpenBaoRestores } from '../../../src/model/restores.ts';
import { merged } from '../json.ts';
import { type Scenarios, type Stage, verdictOn } from './stage.ts';
import { CLAIM, jobOf, podOf, podSpec, statefulSetOf } from './workloads.ts';

/** The scenario's OpenBaoCluster. It is paused, so a real operator creates nothing for it. */
const clusterOf = ({ ref }: Stage, spec: object = {}): KubeManifest<OpenBaoCluster> =>
  ({ metadata: ref, spec: { paused: true, ...spec } }) as OpenBaoCluster;

/** The scenario's OpenBaoRestore. Its cluster does not exist, so a real operator creates nothing for it. */
const restoreOf = ({ ref }: Stage, spec: object = {}): KubeManifest<OpenBaoRestore> =>
  ({ metadata: ref, spec: { cluster: 'missing', ...spec } }) as OpenBaoRestore;

/** Expects that an object is invalid after each of these merge patches, given by the field that the refusal names. */
async function expectInvalid(
  { client }: Stage,
  kind: Kind<KubeObject>,
  object: object,
  faults: readonly (readonly [field: string, patch: object])[],
): Promise<void> {
  for (const [field, patch] of faults) {
    const request = client.create(kind, merged(object, patch) as unknown as KubeManifest<KubeObject>);
    await expect(request).rejects.toMatchObject({
      reason: 'Invalid',
      message: expect.stringContaining(field),
    });
  }
}

const nameOf = (length: number): readonly [string, object] => ['63', { metadata: { name: 'a'.repeat(length) } }];

/** What the API server adds to an object, removes from it, and refuses. */
export const VALIDATION: Scenarios = {
  async 'a custom resource gets its defaults, and loses unknown fields'(stage) {
    const podLabels = { any: 'name' };
    const given = { typo: 1, storage: { typo: 1 }, replicas: null, podLabels };
    const cluster = await stage.client.create(OpenBaoClusters, clusterOf(stage, given));
    expect(cluster).toMatchObject({
      metadata: { generation: 1 },
      spec: { replicas: 3, storage: { size: '10Gi' }, unseal: { type: 'static' }, podLabels },
      status: { observedGeneration: -1 },
    });
    expect(JSON.stringify(cluster)).not.toContain('typo');
  },

  async 'an apply that drops a field brings back its default, and one that drops an object takes its defaults along'(
    stage,
  ) {
    const { client } = stage;
    const more = { deletionPolicy: 'Delete', backup: { target: { bucket: 'backups' } } };
    expect(await client.apply(OpenBaoClusters, clusterOf(stage, more))).toHaveProperty('spec.backup.timeZone');
    const cluster = await client.apply(OpenBaoClusters, clusterOf(stage));
    expect(cluster).toMatchObject({ metadata: { generation: 2 }, spec: { deletionPolicy: 'Retain' } });
    expect(cluster).not.toHaveProperty('spec.backup');
  },

  async 'a strict request and an apply refuse an unknown field'(stage) {
    const restore = restoreOf(stage, { source: { typo: 1 } });
    await expect(stage.client.createStrictly(OpenBaoRestores, restore)).rejects.toMatchObject({
      reason: 'BadRequest',
      message: expect.stringContaining('unknown field "spec.source.typo"'),
    });
    expect(await verdictOn(stage.client.apply(OpenBaoRestores, restore))).toBe('500 Invalid');
  },

  async 'a custom resource must fit its schema'(stage) {
    const env = [{ name: 'A', value: '1' }];
    await expectInvalid(stage, OpenBaoClusters, clusterOf(stage), [
      ['spec.replicas', { spec: { replicas: '3' } }],
      ['spec.replicas', { spec: { replicas: 1.5 } }],
      ['spec.replicas', { spec: { replicas: 0 } }],
      ['spec.replicas', { spec: { replicas: 1_000 } }],
      ['spec.deletionPolicy', { spec: { deletionPolicy: 'Keep' } }],
      ['spec.backup.target', { spec: { backup: {} } }],
      ['spec.env[1]', { spec: { env: [...env, ...env] } }],
      ['spec.podLabels.a', { spec: { podLabels: { a: 1 } } }],
    ]);
    await expectInvalid(stage, OpenBaoRestores, restoreOf(stage), [
      ['spec.cluster', { spec: { cluster: '' } }],
      ['spec.cluster', { spec: { cluster: 'a'.repeat(254) } }],
      ['spec.source.before', { spec: { source: { before: 'yesterday' } } }],
    ]);
  },

  async 'the status of a custom resource must fit its schema too'(stage) {
    const { client, ref } = stage;
    await client.create(OpenBaoClusters, clusterOf(stage));
    const verdict = (status: object): Promise<string> => verdictOn(client.applyStatus(OpenBaoClusters, ref, status));
    expect(await verdict({ certificateExpiry: 'soon' })).toBe('422 Invalid');
    expect(await verdict({ conditions: [{ type: 'Mine' }] })).toBe('422 Invalid');
    expect(await verdict({ initialized: 'yes' })).toBe('500 Invalid');
    expect(await verdict({ typo: 1 })).toBe('500 Invalid');
    expect(await verdict({ certificateExpiry: '2026-12-18T10:00:00.123Z' })).toBe('accepted');
  },

  async 'a restore cannot be changed, and is replaced only with a resource version'(stage) {
    const { client, ref } = stage;
    await client.create(OpenBaoRestores, restoreOf(stage));
    expect(await verdictOn(client.patch(OpenBaoRestores, ref, { spec: { force: true } }))).toBe('422 Invalid');
    expect(await verdictOn(client.replace(OpenBaoRestores, restoreOf(stage)))).toBe('422 Invalid');
  },

  async 'names, labels and annotations have a syntax and a size'(stage) {
    const object = { metadata: stage.ref };
    await expectInvalid(stage, ConfigMap, object, [
      ['metadata.name', { metadata: { name: 'Upper' } }],
      ['metadata.name', { metadata: { name: 'end-' } }],
      ['metadata.name', { metadata: { name: 'a'.repeat(254) } }],
      ['metadata.labels', { metadata: { labels: { a: 'x:y' } } }],
      ['metadata.labels', { metadata: { labels: { a: 'x'.repeat(64) } } }],
      ['metadata.labels', { metadata: { labels: { 'a/b/c': '' } } }],
      ['metadata.annotations', { metadata: { annotations: { ['a'.repeat(64)]: '' } } }],
      ['metadata.annotations', { metadata: { annotations: { a: 'x'.repeat(256 * 1_024) } } }],
    ]);
    const service = { ...object, spec: { clusterIP: 'None' } };
    await expectInvalid(stage, Service, service, [nameOf(64), ['metadata.name', { metadata: { name: 'a.b' } }]]);
    const job = jobOf(stage, podSpec(), { suspend: true });
    await expectInvalid(stage, Job, job, [nameOf(64)]);
    const spec = { schedule: '0 0 * * *', suspend: true, jobTemplate: { spec: job.spec } };
    await expectInvalid(stage, CronJob, { ...object, spec }, [['52', nameOf(53)[1]]]);
  },

  async 'the data of a Secret has plain keys and a size'(stage) {
    await expectInvalid(stage, Secret, { metadata: stage.ref }, [
      ['data[a/b]', { stringData: { 'a/b': '' } }],
      ['data', { stringData: { a: 'x'.repeat(1_024 * 1_024 + 1) } }],
    ]);
  },

  async 'a quota for pods must be an integer'({ client, ref }) {
    const request = client.apply(ResourceQuota, { metadata: ref, spec: { hard: { pods: '1.5' } } });
    expect(await verdictOn(request)).toBe('422 Invalid');
  },

  async 'pods, their templates and claims must be complete'(stage) {
    const volumes = [{ name: 'a', emptyDir: {} }];
    const mount = { volumeMounts: [{ name: 'missing', mountPath: '/a' }] };
    await expectInvalid(stage, Pod, podOf(stage, podSpec()), [
      ['spec.containers', { spec: { containers: [] } }],
      ['spec.containers[0].image', { spec: podSpec({}, {}, { image: undefined }) }],
      ['spec.containers[0].volumeMounts[0].name', { spec: podSpec({}, {}, mount) }],
      ['spec.volumes[1].name', { spec: { volumes: [...volumes, ...volumes] } }],
    ]);
    await expectInvalid(stage, Job, jobOf(stage, podSpec()), [
      ['spec.template.spec.restartPolicy', { spec: { template: { spec: { restartPolicy: null } } } }],
      ['spec.template.spec.containers[0]', { spec: { template: { spec: podSpec({}, {}, mount) } } }],
    ]);
    await expectInvalid(stage, StatefulSet, statefulSetOf(stage, { replicas: 0 }), [
      ['spec.template.metadata.labels', { spec: { selector: { matchLabels: { other: 'pods' } } } }],
    ]);
    await expectInvalid(stage, PersistentVolumeClaim, { metadata: stage.ref, spec: CLAIM }, [
      ['spec.accessModes', { spec: { accessModes: null } }],
      ['spec.resources', { spec: { resources: null } }],
    ]);
  },
};
