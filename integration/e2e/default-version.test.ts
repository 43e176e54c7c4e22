import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { parse } from 'yaml';
import { run } from '../../scripts/run.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';
import { TestNamespace } from './harness/namespace.ts';

const CHART = join(import.meta.dirname, '../../chart');
const OLD = '1.2.3';
const NEW = '1.3.0';

/**
 * The CRD of clusters has names of its own here: no operator acts on the objects, and no other test sees the default
 * change.
 */
const GROUP = `default-version-${process.pid}.test`;
const PLURAL = 'versionedclusters';

const space = shared(() => TestNamespace.create('default-version'));

/** Installs or upgrades the CRD as the chart renders it with a default version, and waits until new clusters get it. */
async function installCrd(version: string): Promise<void> {
  const crd = await run('helm', [
    ...['template', 'bao', CHART, '--kube-version=1.34', '--show-only=templates/crds/openbaoclusters.yaml'],
    `--set=openbao.defaultVersion=${version}`,
  ]);
  const renamed = parse(crd.replaceAll('openbao.org', GROUP).replaceAll('openbaoclusters', PLURAL)) as {
    spec: { names: object };
  };
  // Without short names and categories: with them, `kubectl get obc` of another test could mean this kind.
  renamed.spec.names = { kind: KIND.kind, plural: PLURAL };
  await space().applyText(JSON.stringify(renamed));
  await until(`new clusters get ${version}`, async () => {
    const made = await apply('any', '--dry-run=server', '--output=jsonpath={.spec.version}').catch(() => '');
    return made === version;
  });
}

const apply = (name: string, ...options: readonly string[]): Promise<string> => send('apply', name, ...options);

const KIND = { apiVersion: `${GROUP}/v1alpha1`, kind: 'VersionedCluster' } as const;

/** Runs kubectl with a cluster that names no version. */
function send(verb: string, name: string, ...options: readonly string[]): Promise<string> {
  const manifest = { ...KIND, metadata: { name }, spec: {} };
  const command = ['kubectl', verb, `--namespace=${space().name}`, '--filename=-', ...options].join(' ');
  return run('sh', ['-c', `echo '${JSON.stringify(manifest)}' | ${command}`]);
}

async function versions(): Promise<string> {
  return space().kubectl('get', `${PLURAL}.${GROUP}`, '--output=jsonpath={.items[*].spec.version}');
}

const patch = (name: string, fields: object, ...options: readonly string[]): Promise<string> =>
  space().kubectl(
    ...['patch', `${PLURAL}.${GROUP}/${name}`, '--type=merge', `--patch=${JSON.stringify(fields)}`],
    ...options,
  );

afterAll(() => run('kubectl', ['delete', 'crd', `${PLURAL}.${GROUP}`, '--wait=false']));

test('another default version is for new clusters: those that exist keep theirs, also when they are applied again', async () => {
  await installCrd(OLD);
  await apply('by-client');
  await apply('by-server', '--server-side');
  expect(await versions()).toBe(`${OLD} ${OLD}`);

  await installCrd(NEW);
  expect(await versions()).toBe(`${OLD} ${OLD}`);
  await apply('by-client');
  await apply('by-server', '--server-side');
  expect(await versions()).toBe(`${OLD} ${OLD}`);
});

test('the short name and the category of clusters do not lead to this kind', async () => {
  const listed = await run('kubectl', ['api-resources', `--api-group=${GROUP}`, '--output=wide']);
  expect(listed).toContain(PLURAL);
  expect(listed).not.toMatch(/\b(obc|openbao)\b/);
});

test('a cluster that is replaced as a whole is like a new one', async () => {
  await send('replace', 'by-client');
  expect(await versions()).toBe(`${NEW} ${OLD}`);
});

test('a cluster without a spec is stored without a version, so that the operator can recognize it', async () => {
  await space().applyText(JSON.stringify({ ...KIND, metadata: { name: 'bare' } }));
  const bare = `${PLURAL}.${GROUP}/bare`;
  expect(await space().kubectl('get', bare, '--output=jsonpath={.metadata.name} {.spec}')).toMatch(/^bare *$/);
});

test('its first spec does not upgrade it to the default, unless it runs that or names another version', async () => {
  const runs = (version: string) => patch('bare', { status: { version } }, '--subresource=status');
  const versionWith = (spec: object, ...options: readonly string[]) =>
    patch('bare', { spec }, '--output=jsonpath={.spec.version}', ...options);
  await runs(NEW);
  expect(await versionWith({ paused: true }, '--dry-run=server')).toBe(NEW);

  await runs(OLD);
  await expect(versionWith({ paused: true })).rejects.toThrow('set spec.version to the version in');
  expect(await versionWith({ version: '1.4.0' }, '--dry-run=server')).toBe('1.4.0');
  expect(await versionWith({ paused: true, version: OLD })).toBe(OLD);
  expect(await versionWith({ version: NEW })).toBe(NEW);
});
