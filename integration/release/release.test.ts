import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { parse } from 'yaml';
import packageJson from '../../package.json' with { type: 'json' };
import { IMAGES } from '../../emulators/images.ts';
import { ensureTools } from '../../scripts/kind/tools.ts';
import { release } from '../../scripts/release.ts';
import { findCrane } from '../../scripts/release/images.ts';
import { run } from '../../scripts/run.ts';
import { Rig } from '../executor/rig.ts';
import { Folder } from '../servers/folder.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';

const { version } = packageJson;

/** A registry on this machine, with a release in it. */
class PublishedRelease implements AsyncDisposable {
  readonly folder: string;
  readonly registry: string;
  readonly #stop: () => Promise<unknown>;

  private constructor(folder: string, registry: string, stop: () => Promise<unknown>) {
    this.folder = folder;
    this.registry = registry;
    this.#stop = stop;
  }

  static async make(): Promise<PublishedRelease> {
    const folder = await mkdtemp(join(tmpdir(), 'release-'));
    const options = ['--address=127.0.0.1:0', `--disk=${folder}`];
    const server = spawn(await findCrane(), ['registry', 'serve', ...options], {
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    const ended = once(server, 'exit');
    // It says each request there, and would end if it could not.
    const port = await new Promise<string>((resolve) => {
      server.stderr.on('data', (text) => {
        const found = /serving on port (\d+)/.exec(String(text))?.[1];
        if (found !== undefined) resolve(found);
      });
    });
    const stop = async (): Promise<void> => {
      server.kill();
      await ended;
      await rm(folder, { recursive: true });
    };
    const published = new PublishedRelease(join(folder, 'release'), `localhost:${port}/example`, stop);
    await release(published.folder, published.registry);
    return published;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#stop();
  }
}

const published = shared(() => PublishedRelease.make());
const crane = async (...args: string[]): Promise<string> => run(await findCrane(), args);
const read = (file: string): Promise<string> => readFile(join(published().folder, file), 'utf8');

test.each(['openbao-operator', 'backup-executor'])(
  'one name leads machines of each kind to their %s',
  async (target) => {
    const name = `${published().registry}/${target}:v${version}`;
    expect(JSON.parse(await crane('manifest', name))).toMatchObject({
      mediaType: 'application/vnd.oci.image.index.v1+json',
      manifests: [{ platform: { architecture: 'amd64' } }, { platform: { architecture: 'arm64' } }],
    });
    const arm64 = JSON.parse(await crane('config', '--platform=linux/arm64', name)) as object;
    expect(arm64).toMatchObject({ architecture: 'arm64', config: { User: '65532:65532' } });
  },
);

test('the chart installs these images, whatever becomes of their tags', async () => {
  const { folder, registry } = published();
  const { helm } = await ensureTools();
  const chart = `oci://${registry}/charts/openbao-operator`;
  const values = parse(await run(helm, ['show', 'values', chart, '--plain-http'])) as {
    readonly image: object;
    readonly executor: object;
  };
  const digest = await crane('digest', `${registry}/openbao-operator:v${version}`);
  expect(values.image).toMatchObject({ repository: `${registry}/openbao-operator`, digest });
  expect(values.executor).toMatchObject({ image: { repository: `${registry}/backup-executor` } });
  expect(await read('install.yaml')).toContain(`image: ${registry}/openbao-operator:v${version}@${digest}`);
  await run('sha256sum', ['--check', 'SHA256SUMS'], { cwd: folder });
});

test('Flux finds the chart by its version, and the package by its media type', async () => {
  const sample = await readFile(join(import.meta.dirname, '../../docs/gitops/flux.yaml'), 'utf8');
  const [source = ''] = sample.split('---');
  const { spec } = parse(source) as {
    readonly spec: { readonly ref: { semver: string }; readonly layerSelector: { mediaType: string } };
  };
  const chart = `${published().registry}/charts/openbao-operator`;
  // Flux leaves out tags that are no versions, such as those of signatures.
  expect((await crane('ls', chart)).split('\n')).toContain(version);
  expect(version).toMatch(new RegExp(`^${spec.ref.semver.replace('.x', '\\.')}`));
  expect(JSON.parse(await crane('manifest', `${chart}:${version}`))).toMatchObject({
    config: { mediaType: 'application/vnd.cncf.helm.config.v1+json' },
    layers: [{ mediaType: spec.layerSelector.mediaType }],
  });
});

test('the bill of materials lists what is in the bundles, whether or not it is needed for development only', async () => {
  const { packages } = JSON.parse(await read('sbom.spdx.json')) as {
    readonly packages: readonly {
      readonly name: string;
      readonly versionInfo: string;
      readonly SPDXID: string;
    }[];
  };
  const names = packages.map(({ name }) => name);
  expect(names).toEqual(expect.arrayContaining(['node', '@peculiar/x509', 'asn1js', 'tsyringe', 'zod']));
  expect(names).not.toContain('jest');
  const bases = packages.filter(({ name }) => name.endsWith('debian'));
  expect(bases.map(({ name, versionInfo }) => `${name}:${versionInfo}`)).toEqual([
    IMAGES.debianAmd64,
    IMAGES.debianArm64,
  ]);
  expect(new Set(packages.map(({ SPDXID }) => SPDXID)).size).toBe(packages.length);
});

test.each([
  ['the archive of the release', () => join(published().folder, `openbao-operator-programs-${version}.tgz`)],
  // It has the last commit, and not what has changed since.
  ['a Git URL', () => `git+file://${join(import.meta.dirname, '../..')}`],
])('npm installs programs from %s that back up, list and restore', async (_name, source) => {
  await using prefix = await Folder.start();
  await run('npm', ['install', '--global', `--prefix=${prefix.address}`, '--prefer-offline', source()], {
    cwd: prefix.address,
  });
  const installed = (name: string): string => join(prefix.address, 'bin', name);
  expect(await run(installed('kubectl-openbao'), ['--version'])).toBe(version);

  const program = installed('backup-executor');
  await using openbao = await OpenBaoServer.start();
  const rig = await Rig.on(openbao, prefix);
  await openbao.setSecret('greeting', 'as it was');
  const { report } = await rig.run(['backup'], { program });
  expect((await rig.run(['list'], { program })).stdout).toContain(report?.backup?.key ?? 'a backup');
  await openbao.setSecret('greeting', 'later');
  await using fresh = await OpenBaoServer.start({ sealKey: openbao.sealKey });
  const restore = await rig.with(fresh).run(['restore'], { program, token: await fresh.adminToken() });
  expect(restore).toMatchObject({ exitCode: 0 });
  expect(await fresh.secret('greeting')).toBe('as it was');
});

test('what is published is not published again, and a registry has to be one', async () => {
  const { folder, registry } = published();
  await expect(release(folder, registry)).rejects.toThrow('is published already');
  await expect(release(folder, 'https://example.com')).rejects.toThrow('REGISTRY is https://example.com');
});
