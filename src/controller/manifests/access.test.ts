import { readFile } from 'node:fs/promises';
import { expect, test } from '@jest/globals';
import { parse, parseAllDocuments } from 'yaml';
import type { input } from 'zod';
import { specOf } from '../../api/cluster/resource.ts';
import type { clusterSpecSchema } from '../../api/cluster/spec.ts';
import { API_PORT, namesOf } from '../../model/names.ts';
import { certificateHosts, clientServices, disruptionBudget, memberAccount } from './access.ts';

type Input = input<typeof clusterSpecSchema>;

const namesIn = (namespace: string) => namesOf({ metadata: { name: 'bao', namespace, uid: '', generation: 1 } });
const names = namesIn('team');

const servicesOf = (network: Input['network']) =>
  clientServices(names, specOf({ spec: { network } })).map(({ metadata, spec }) => ({ ...metadata, spec }));

test('a Service has the options that a cloud asks for', () => {
  const options: NonNullable<Input['network']>['service'] = {
    type: 'LoadBalancer',
    loadBalancerClass: 'internal',
    loadBalancerSourceRanges: ['10.0.0.0/8'],
    externalTrafficPolicy: 'Local',
    ipFamilies: ['IPv6', 'IPv4'],
    ipFamilyPolicy: 'PreferDualStack',
  };
  const [service] = servicesOf({ service: { ...options, annotations: { scheme: 'internal' } } });
  expect(service).toMatchObject({ name: 'bao', annotations: { scheme: 'internal' }, spec: options });
});

test('further Services lead to the leader, to standbys or to all, and the certificate has their names', () => {
  const services: NonNullable<Input['network']>['services'] = [
    { name: 'public', type: 'LoadBalancer' },
    { name: 'reads', members: 'Standbys' },
    { name: 'any', members: 'All' },
  ];
  const selected = servicesOf({ services }).map(({ name, spec }) => [
    name,
    spec?.type,
    spec?.selector?.['openbao-active'],
  ]);
  expect(selected).toEqual([
    ['bao', 'ClusterIP', 'true'],
    ['bao-public', 'LoadBalancer', 'true'],
    ['bao-reads', 'ClusterIP', 'false'],
    ['bao-any', 'ClusterIP', undefined],
  ]);
  expect(certificateHosts(names, specOf({ spec: { network: { services } } }))).toContain('bao-reads.team.svc');
});

test('the ServiceAccount of members carries what a cloud knows it by, and keeps the labels of the operator', () => {
  const annotations = { 'eks.amazonaws.com/role-arn': 'arn:aws:iam::1:role/seal' };
  const labels = { team: 'a', 'app.kubernetes.io/name': 'other' };
  const spec = specOf({ spec: { serviceAccountTemplate: { metadata: { annotations, labels } } } });
  expect(memberAccount(names, spec, ['bao-0']).account.metadata).toMatchObject({
    annotations,
    labels: { team: 'a', 'app.kubernetes.io/name': 'openbao' },
  });
});

test('sealed members let nodes be drained, but not a leader whose data is being restored', () => {
  const policyWhile = (isBeingRestored: boolean) =>
    disruptionBudget(names, { replicas: 3, isBeingRestored })?.spec?.unhealthyPodEvictionPolicy;
  expect(policyWhile(false)).toBe('AlwaysAllow');
  expect(policyWhile(true)).toBe('IfHealthyBudget');
});

test('the sample for cert-manager has every name that clients, members and the operator use', async () => {
  const sample = await readFile(new URL('../../../docs/samples/cert-manager.yaml', import.meta.url), 'utf8');
  const certificate = parseAllDocuments(sample)
    .map((document) => document.toJS() as Certificate)
    .find(({ spec }) => spec?.dnsNames !== undefined);
  const { dnsNames = [], ipAddresses = [] } = certificate?.spec ?? {};
  expect([...dnsNames, ...ipAddresses].sort()).toEqual(certificateHosts(namesIn('default'), specOf({})).sort());
});

test('the sample of a public Ingress verifies members by a name that they have, and takes no Secret of theirs', async () => {
  const read = (path: string) => readFile(new URL(`../../../docs/${path}`, import.meta.url), 'utf8');
  const { metadata, spec } = parse(await read('samples/ingress-public.yaml')) as Ingress;
  const setting = (name: string) => metadata.annotations[`nginx.ingress.kubernetes.io/${name}`] ?? '';
  const names = namesIn('default');
  expect([setting('backend-protocol'), setting('proxy-ssl-verify')]).toEqual(['HTTPS', 'on']);
  expect(certificateHosts(names, specOf({}))).toContain(setting('proxy-ssl-name'));

  const [leader] = clientServices(names, specOf({}));
  const service = { name: leader?.metadata.name, port: { number: API_PORT } };
  expect(spec.rules).toMatchObject([{ http: { paths: [{ backend: { service } }] } }]);

  const [namespace = '', ca = ''] = setting('proxy-ssl-secret').split('/');
  expect(await read('run/applications.md')).toContain(
    `create secret generic ${ca} --namespace=${namespace} --from-file=ca.crt=`,
  );
  for (const secret of [ca, spec.tls[0].secretName]) expect(Object.values(names)).not.toContain(secret);
});

interface Ingress {
  readonly metadata: { readonly annotations: Readonly<Record<string, string>> };
  readonly spec: { readonly tls: readonly [{ readonly secretName: string }]; readonly rules: unknown };
}

interface Certificate {
  readonly spec?: { readonly dnsNames?: string[]; readonly ipAddresses?: string[] };
}
