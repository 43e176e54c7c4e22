import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { parse } from 'yaml';
import { RELEASES } from '../../scripts/release/earlier-releases.ts';
import { ReleasedSource } from '../../scripts/release/earlier-source.ts';
import { run } from '../../scripts/run.ts';
import { DEFAULT_OPENBAO_VERSION } from '../../src/api/cluster/spec.ts';
import { isOlder } from '../../src/base/version.ts';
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

/**
 * Installs or upgrades the CRD as a chart renders it, and waits until new clusters get its default version, which it
 * returns.
 */
async function installCrd(chart: string, ...options: readonly string[]): Promise<string> {
  const crd = await run('helm', [
    ...['template', 'bao', chart, '--kube-version=1.34', '--show-only=templates/crds/openbaoclusters.yaml'],
    ...options,
  ]);
  const [, version = ''] = /^ +default: "?(\d+\.\d+\.\d+)"?$/m.exec(crd) ?? [];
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
  return version;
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
  await installCrd(CHART, `--set=openbao.defaultVersion=${OLD}`);
  await apply('by-client');
  await apply('by-server', '--server-side');
  expect(await versions()).toBe(`${OLD} ${OLD}`);

  await installCrd(CHART, `--set=openbao.defaultVersion=${NEW}`);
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

test.each(RELEASES)(
  'clusters of release $version ($commit) keep its default after an upgrade, with and without --reuse-values',
  async (release) => {
    await space().kubectl('delete', `${PLURAL}.${GROUP}`, '--all');
    await using source = await ReleasedSource.of(release, 'chart', 'Chart.yaml');
    const released = join(source.folder, 'chart');
    const old = await installCrd(released);
    // 0.3.0 brought today's default.
    expect(old !== DEFAULT_OPENBAO_VERSION).toBe(isOlder(release.version, '0.3.0'));
    const applied = async (): Promise<string> => {
      await apply('by-client');
      await apply('by-server', '--server-side');
      return versions();
    };
    expect(await applied()).toBe(`${old} ${old}`);

    // What Helm does with --reuse-values: the defaults of the new chart are not read.
    const reusing = join(source.folder, 'reusing');
    await cp(CHART, reusing, { recursive: true });
    await cp(join(released, 'values.yaml'), join(reusing, 'values.yaml'));
    await installCrd(reusing);
    expect(await applied()).toBe(`${old} ${old}`);

    expect(await installCrd(CHART)).toBe(DEFAULT_OPENBAO_VERSION);
    expect(await applied()).toBe(`${old} ${old}`);
  },
);
