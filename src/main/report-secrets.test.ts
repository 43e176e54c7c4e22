/** The plugin's report on what the operator has made of a spec. */
import { expect, test } from '@jest/globals';
import { RunningCluster } from '../controller/testing/running-cluster.ts';
import { ConfigMap } from '../kube/kinds.ts';
import { collectReport } from '../kubectl/commands/report.ts';

const planted = (where: string): string => `planted-in-${where}`;
const options = {
  file_path: 'stdout',
  novel: planted('an-option'),
  headers: JSON.stringify({ Authorization: [`Splunk ${planted('a-header')}`] }),
};
const novel = (where: string) => ({ 'example.com/novel': planted(where) });
const target = {
  bucket: 'backups',
  credentialsSecretRef: { name: 'logins' },
  tags: { novel: planted('a-tag') },
};

test('a report has no value of a free-form field, wherever the operator has copied it', async () => {
  const kube = await new RunningCluster().start({
    configuration: { log_level: 'debug', audit: [{ file: { out: { options } } }] },
    podAnnotations: novel('a-pod'),
    network: { service: { annotations: novel('a-service') } },
    env: [{ name: 'NOVEL', value: planted('a-variable') }],
    volumes: [{ name: 'share', csi: { driver: 'smb', volumeAttributes: novel('a-volume') } }],
    backup: {
      tokenSecretRef: { name: 'logins' },
      schedule: '0 3 * * *',
      target,
      podAnnotations: novel('a-job'),
      copies: [{ name: 'second', target: { ...target, pathPrefix: 'second' } }],
    },
  });
  const { client, namespace } = kube;
  const configuration = JSON.stringify(kube.api.list(ConfigMap, { namespace }));
  expect(configuration).toContain(planted('a-header'));
  const files = await collectReport({
    access: { client, namespace, flags: [], typed: [] },

    cluster: kube.cluster,
    operatorNamespace: 'openbao-system',
    version: '1.0.0',
    now: kube.operator.now(),
    // A server that logs its whole configuration.
    kubectl: () => Promise.resolve(configuration),
  });
  const leaks = Object.entries(files).flatMap(([name, text]) =>
    Array.from(text.matchAll(/planted[\w-]*/g), ([found]) => `${name}: ${found}`),
  );
  expect(leaks).toEqual([]);
  expect(files['openbaocluster.json']).toContain('"log_level": "debug"');
  expect(files['pods.json']).toContain('"example.com/novel": "[redacted]"');
  expect(files['pods.json']).toContain('/v1/sys/health?standbyok=true&uninitcode=200');
});
