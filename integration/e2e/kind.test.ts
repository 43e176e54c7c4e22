import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { decodeJwt } from 'jose';
import { type Cluster, ensureCluster } from '../../scripts/kind.ts';
import { run } from '../../scripts/run.ts';

const NAMESPACE = `kind-${process.pid}`;
let cluster: Cluster;

const kubectl = (...args: string[]): Promise<string> =>
  run(cluster.kubectl, [`--kubeconfig=${cluster.kubeconfig}`, `--namespace=${NAMESPACE}`, ...args]);

/** What the pod of a Job printed, once the Job is complete. */
async function outputOf(job: string): Promise<string> {
  await kubectl('wait', '--for=condition=Complete', `job/${job}`, '--timeout=300s');
  return kubectl('logs', `job/${job}`);
}

beforeAll(async () => {
  cluster = await ensureCluster();
  await cluster.loadImage('debian:bookworm-slim');
  await kubectl('create', 'namespace', NAMESPACE);
  await kubectl('wait', '--for=create', 'serviceaccount/default', '--timeout=300s');
  await kubectl('apply', `--filename=${join(import.meta.dirname, 'kind.yaml')}`);
}, 3_600_000);

afterAll(() => kubectl('delete', 'namespace', NAMESPACE, '--wait=false'));

test('the node and all pods of the system are ready', async () => {
  await kubectl('wait', '--for=condition=Ready', 'node', '--all', '--timeout=300s');
  await kubectl('wait', '--for=condition=Ready', 'pod', '--all', '--namespace=kube-system', '--timeout=300s');
}, 600_000);

test('a Job gets a token for the audience that it asks for', async () => {
  expect(decodeJwt(await outputOf('token'))).toMatchObject({
    aud: ['openbao-internal'],
    sub: `system:serviceaccount:${NAMESPACE}:default`,
  });
}, 600_000);

test('a claim binds as soon as a pod wants it, and a pod that is not root can write to it', async () => {
  expect(await outputOf('claim')).toBe('kept');
  expect(await kubectl('get', 'pvc', 'disk', '--output=jsonpath={.status.phase}')).toBe('Bound');
}, 600_000);

test('a Service resolves by its name and leads to its pod', async () => {
  expect(await outputOf('service')).toBe('hello');
}, 600_000);
