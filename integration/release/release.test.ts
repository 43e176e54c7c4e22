import { appendFile, cp, mkdir, readdir, readFile, rm, symlink } from 'node:fs/promises';
import http from 'node:http';
import { delimiter, dirname, join } from 'node:path';
import { expect, test } from '@jest/globals';
import { parse } from 'yaml';
import { IMAGES, NATIVE_ARCHITECTURE } from '../../emulators/images.ts';
import packageJson from '../../package.json' with { type: 'json' };
import { appImages } from '../../scripts/app-images.ts';
import type { PromiseState } from '../../scripts/conformance/judge.ts';
import { readPromises } from '../../scripts/conformance/promises.ts';
import { asJson } from '../../scripts/conformance/show.ts';
import { buildCandidate, publish } from '../../scripts/release.ts';
import { archiveName } from '../../scripts/release/archives.ts';
import {
  CANDIDATE_FILE,
  chartFile,
  fileDigests,
  readCandidate,
  writeCandidate,
} from '../../scripts/release/candidate.ts';
import { CandidateRun } from '../../scripts/release/candidate-run.ts';
import type { Checkout } from '../../scripts/release/checkout.ts';
import { requireVerdict, type Tested, VERDICT_FILE } from '../../scripts/release/gate.ts';
import { KREW_FILE } from '../../scripts/release/krew.ts';
import { JOURNAL_FILE } from '../../scripts/release/resume.ts';
import { signRelease } from '../../scripts/release/sign.ts';
import { isPublished } from '../../scripts/release/stand-ins.ts';
import { run } from '../../scripts/run.ts';
import { addTry, readTries } from '../../scripts/testing/journal.ts';
import { ensureTool } from '../../scripts/tools.ts';
import { TOO_OLD, withOldNode } from '../clone/old-node.ts';
import { ExecutorHarness } from '../executor/harness.ts';
import { Folder } from '../servers/folder.ts';
import { LocalServer } from '../servers/local-server.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { crane, startRegistry } from '../servers/registry.ts';
import { shared } from '../servers/shared.ts';

const { version } = packageJson;

/** Made up, since tests also run in trees with changes. */
const CHECKOUT = { commit: '0'.repeat(40), clean: true };

/** Names of their own: `make conformance` runs this file while the images of a real candidate are on the engine. */
const CANDIDATE_IMAGES = appImages(`release-test-${process.pid}`);

const STAND_IN = { wanted: 'openbao/openbao:9.0.0', ran: 'openbao/openbao:1.2.3' };

const beginRun = (folder: string, checkout: () => Checkout = () => CHECKOUT, openbao = () => 'sha256:1') =>
  CandidateRun.begin(
    join(folder, chartFile(version)),
    version,
    () => Promise.resolve(checkout()),
    () => Promise.resolve({ standIns: [STAND_IN], readIds: () => Promise.resolve({ openbao: openbao() }) }),
  );

/** Writes a verdict as `make conformance` does, with the same result for each promise. */
async function giveVerdict(
  folder: string,
  verdict: PromiseState = 'kept',
  change: Partial<Tested> = {},
): Promise<void> {
  const conformance = await beginRun(folder);
  const rows = Object.entries(readPromises()).map(([id, says]) => ({
    id,
    says,
    verdict,
    tests: [],
    missing: [],
    firstFailures: [],
  }));
  await conformance?.end(asJson(rows, { ...conformance.tested, ...change }));
}

/** A registry on this machine with a release in it, and the candidate as it was before. */
const published = shared(async () => {
  await using resources = new AsyncDisposableStack();
  const scratch = resources.use(await Folder.start()).address;
  const host = await startRegistry(scratch, resources);
  const candidate = join(scratch, 'candidate');
  const folder = join(scratch, 'release');
  await buildCandidate(candidate, CHECKOUT, CANDIDATE_IMAGES, { compression: 1 });
  resources.defer(async () => {
    await run('docker', ['rmi', ...Object.values(CANDIDATE_IMAGES)]);
  });
  await giveVerdict(candidate);
  await cp(candidate, folder, { recursive: true });
  const registry = `${host}/example`;
  const pushed = await publish(folder, registry, CHECKOUT);
  return Object.assign(resources.move(), { host, registry, candidate, folder, pushed });
});

const read = (file: string): Promise<string> => readFile(join(published().folder, file), 'utf8');

/** A copy of the candidate with its verdict. */
async function copyCandidate(): Promise<Folder> {
  const copy = await Folder.start();
  await cp(published().candidate, copy.address, { recursive: true });
  return copy;
}

test.each(['openbao-operator', 'backup-executor'])('%s is published as a multi-platform image', async (target) => {
  const name = `${published().registry}/${target}:v${version}`;
  expect(JSON.parse(await crane('manifest', name))).toMatchObject({
    mediaType: 'application/vnd.oci.image.index.v1+json',
    manifests: [{ platform: { architecture: 'amd64' } }, { platform: { architecture: 'arm64' } }],
  });
  const arm64 = JSON.parse(await crane('config', '--platform=linux/arm64', name)) as object;
  expect(arm64).toMatchObject({ architecture: 'arm64', config: { User: '65532:65532' } });
});

test('a run that could not give a verdict is refused before it starts, and the last verdict stays', async () => {
  await using copy = await copyCandidate();
  await expect(beginRun(copy.address, () => ({ ...CHECKOUT, commit: '1'.repeat(40) }))).rejects.toThrow(
    'built from commit 0000000, and HEAD is 1111111',
  );
  await expect(beginRun(join(copy.address, 'typo'))).rejects.toThrow('does not exist');
  expect(await readdir(copy.address)).toContain(VERDICT_FILE);
});

test('results are kept only while the candidate, OpenBao and the working tree stay the same', async () => {
  await using copy = await copyCandidate();
  const passed = { file: 'a.test.ts', seconds: 1, results: [], isRetry: false };
  const start = async (tree: string, openbao?: () => string) => {
    const { journal = '', changed } = (await (await beginRun(copy.address, undefined, openbao))?.start(tree)) ?? {};
    const kept = (await readTries(journal)).length;
    addTry(journal, passed);
    return { kept, changed };
  };
  expect(await start('one')).toEqual({ kept: 0, changed: [] });
  expect(await start('one')).toEqual({ kept: 1, changed: [] });
  expect(await start('two')).toEqual({ kept: 0, changed: ['the working tree'] });

  // As a second build of the same commit.
  await appendFile(join(copy.address, 'crds.yaml'), ' ');
  const candidate = await readCandidate(copy.address);
  const files = await fileDigests(copy.address, Object.keys(candidate?.files ?? {}));
  if (candidate !== undefined) await writeCandidate(copy.address, { ...candidate, files });
  expect(await start('two')).toEqual({ kept: 0, changed: ['the candidate'] });
  expect(await start('two', () => 'sha256:2')).toEqual({
    kept: 0,
    changed: ['the images of OpenBao'],
  });
});

test('a run during which OpenBao is replaced gets no verdict, and keeps no results', async () => {
  await using copy = await copyCandidate();
  let id = 'sha256:1';
  const conformance = await beginRun(copy.address, undefined, () => id);
  await conformance?.start('tree');
  id = 'sha256:2';
  await expect(conformance?.end('{}')).rejects.toThrow('an image of OpenBao changed');
  expect((await readdir(copy.address)).filter((file) => [VERDICT_FILE, JOURNAL_FILE].includes(file))).toEqual([]);
});

test('an image counts as published only while its registry has that very image', async () => {
  const name = `${published().host}/other/openbao:1.2.3`;
  await run('docker', ['tag', CANDIDATE_IMAGES['backup-executor'], name]);
  try {
    expect(await isPublished(name)).toBe(false);
    await run('docker', ['push', name]);
    expect(await isPublished(name)).toBe(true);
    await crane('copy', `${published().registry}/openbao-operator:v${version}`, name);
    expect(await isPublished(name)).toBe(false);
  } finally {
    await run('docker', ['rmi', name]);
  }
});

test('a verdict with a stand-in for OpenBao is refused for a registry on another machine', async () => {
  await using copy = await copyCandidate();
  await expect(requireVerdict(copy.address, CHECKOUT, 'registry.invalid/example')).rejects.toThrow(
    'localhost only: the tests ran openbao/openbao:1.2.3',
  );
});

test('a registry that refuses one image gets no chart, and the same command finishes the release', async () => {
  const { host } = published();
  await using copy = await copyCandidate();
  let isRefusing = true;
  await using front = await LocalServer.start((request, response) => {
    const { method, url = '', headers } = request;
    if (isRefusing && method === 'PUT' && url.includes('/backup-executor/manifests/')) {
      response.writeHead(403).end(JSON.stringify({ errors: [{ code: 'DENIED', message: 'quota exceeded' }] }));
      return;
    }
    const forwarded = http.request(`http://${host}${url}`, { method, headers }, (answer) => {
      answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers));
    });
    request.pipe(forwarded);
  });
  const registry = `${new URL(front.address).host}/halfway`;
  const before = await fileDigests(copy.address, await readdir(copy.address));
  await expect(publish(copy.address, registry, CHECKOUT)).rejects.toThrow(
    /^The release is not published: .*Run the same command again/,
  );
  expect(await crane('catalog', host)).not.toContain('halfway/charts');
  expect(await crane('ls', `${registry}/openbao-operator`)).toBe(`v${version}-${NATIVE_ARCHITECTURE}`);
  expect(await fileDigests(copy.address, await readdir(copy.address))).toEqual(before);

  isRefusing = false;
  expect(await publish(copy.address, registry, CHECKOUT)).toHaveLength(3);
  expect(await crane('ls', `${registry}/charts/openbao-operator`)).toBe(version);
});

test('the chart installs these images, by digest', async () => {
  const { folder, registry } = published();
  const helm = await ensureTool('helm');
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

test('RELEASE-1: cosign verifies the signature and the provenance of the images, the chart and each file', async () => {
  const { folder, pushed } = published();
  await using home = await Folder.start();
  await using signed = await Folder.start();
  await cp(folder, signed.address, { recursive: true });
  const env = {
    PATH: [dirname(await ensureTool('cosign')), process.env.PATH].join(delimiter),
    HOME: home.address,
    COSIGN_PASSWORD: '',
    COSIGN_KEY: join(home.address, 'cosign.key'),
    COSIGN_USE_SIGNING_CONFIG: 'false',
    COSIGN_TLOG_UPLOAD: 'false',
    // Whatever cosign might ask of the public Sigstore ends on this machine.
    HTTPS_PROXY: 'http://127.0.0.1:1',
    NO_PROXY: '',
  };
  await run('cosign', ['generate-key-pair'], { cwd: home.address, env });
  expect(await signRelease(signed.address, pushed, env)).toBeUndefined();

  const signer = [`--key=${join(home.address, 'cosign.pub')}`, '--insecure-ignore-tlog'];
  const cosign = (command: string, ...args: string[]) =>
    run('cosign', [command, ...signer, ...args], { cwd: signed.address, env });
  for (const name of pushed) {
    await cosign('verify', name);
    await cosign('verify-attestation', '--type=spdxjson', name);
    const { payload } = JSON.parse(await cosign('verify-attestation', '--type=slsaprovenance1', name)) as {
      readonly payload: string;
    };
    expect(JSON.parse(Buffer.from(payload, 'base64').toString())).toMatchObject({
      subject: [{ digest: { sha256: name.split('@sha256:')[1] } }],
      predicate: { buildDefinition: { resolvedDependencies: { 0: { digest: { gitCommit: CHECKOUT.commit } } } } },
    });
  }
  await cosign('verify-blob', '--bundle=SHA256SUMS.sigstore.json', 'SHA256SUMS');
  const verifyFile = (file: string) =>
    cosign('verify-blob-attestation', '--type=slsaprovenance1', '--bundle=provenance.sigstore.json', file);
  const files = (await readdir(folder)).filter((file) => !['SHA256SUMS', 'provenance.intoto.json'].includes(file));
  expect(files).toContain(`${archiveName('linux-arm64')}.tar.gz`);
  for (const file of files) await verifyFile(file);
  await appendFile(join(signed.address, 'install.yaml'), ' ');
  await expect(verifyFile('install.yaml')).rejects.toThrow('does not match any digest');
});

test('without cosign, the commands that sign a release are printed', async () => {
  const { folder, pushed } = published();
  const left = await signRelease(folder, pushed, { PATH: '/nonexistent' });
  expect(left).toMatch(/^Nothing is signed, because cosign is not installed/);
  expect(left?.match(/^cosign .*slsaprovenance1/gm)).toHaveLength(pushed.length + 1);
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
  const bases = packages.filter(({ name }) => name.endsWith('/node'));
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
  const env = await withOldNode(TOO_OLD);
  await run('npm', ['install', '--global', `--prefix=${prefix.address}`, source()], {
    cwd: prefix.address,
    env,
  });
  const installed = (name: string): string => join(prefix.address, 'bin', name);
  expect(await run(installed('kubectl-openbao'), ['--version'], { env })).toBe(version);

  const program = installed('backup-executor');
  await using openbao = await OpenBaoServer.start();
  const harness = await ExecutorHarness.on(openbao, prefix);
  await openbao.setSecret('greeting', 'as it was');
  const { report } = await harness.run(['backup'], { program });
  expect((await harness.run(['list'], { program })).stdout).toContain(report?.backup?.key ?? 'a backup');
  await openbao.setSecret('greeting', 'later');
  await using fresh = await OpenBaoServer.start({ sealKey: openbao.sealKey });
  const restore = await harness
    .with(fresh)
    .run(['restore', '--skip-backup'], { program, token: await fresh.adminToken() });
  expect(restore).toMatchObject({ exitCode: 0 });
  expect(await fresh.secret('greeting')).toBe('as it was');
});

test('the programs of an archive need no Node, and work through links into a path with spaces', async () => {
  await using prefix = await Folder.start();
  const top = archiveName(`linux-${NATIVE_ARCHITECTURE}`);
  const unpacked = join(prefix.address, 'my programs');
  const bin = join(prefix.address, 'bin');
  await Promise.all([mkdir(unpacked), mkdir(bin)]);
  await run('tar', ['-xf', join(published().folder, `${top}.tar.gz`), `--directory=${unpacked}`]);
  for (const name of ['backup-executor', 'kubectl-openbao'])
    await symlink(join(unpacked, top, 'bin', name), join(bin, name));
  await symlink('kubectl-openbao', join(bin, 'kubectl_complete-openbao'));

  const env = { PATH: '/nonexistent' };
  expect(await run(join(bin, 'backup-executor'), ['--version'], { env })).toBe(version);
  expect(await run(join(bin, 'kubectl_complete-openbao'), ['sta'], { env })).toContain('status');
  expect(await readFile(join(unpacked, top, 'LICENSE-packages'), 'utf8')).toMatch(
    /^==== zod \S+ \(MIT\)\n\nMIT License/m,
  );
  await using openbao = await OpenBaoServer.start();
  const harness = await ExecutorHarness.on(openbao, prefix);
  const backup = await harness.run(['backup'], { program: join(bin, 'backup-executor') });
  expect(backup).toMatchObject({
    exitCode: 0,
    report: { backup: { key: expect.stringMatching(/\.snap$/) } },
  });
});

test('an archive names the package that a minimal Debian lacks, and works with it', async () => {
  await using unpacked = await Folder.start();
  const top = archiveName(`linux-${NATIVE_ARCHITECTURE}`);
  await run('tar', ['-xf', join(published().folder, `${top}.tar.gz`), `--directory=${unpacked.address}`]);
  const options = ['--rm', '--pull=never', '--network=none', `--volume=${join(unpacked.address, top)}:/opt:ro`];
  const versionOn = (image: string) =>
    run('docker', ['run', ...options, image, '/opt/bin/backup-executor', '--version']);
  await expect(versionOn(IMAGES.debian)).rejects.toThrow('Install the package libatomic1');
  expect(await versionOn(IMAGES.debianServer)).toBe(version);
});

test.each([
  // The start of an ELF or Mach-O file, up to the number of its processor.
  ['linux', 'amd64', /^7f454c46.{28}3e00/],
  ['linux', 'arm64', /^7f454c46.{28}b700/],
  ['darwin', 'amd64', /^cffaedfe07000001/],
  ['darwin', 'arm64', /^cffaedfe0c000001/],
] as const)('krew finds a checksummed archive with the Node for %s on %s', async (os, arch, header) => {
  const { spec } = parse(await read(KREW_FILE)) as {
    readonly spec: {
      readonly platforms: readonly {
        readonly selector: { readonly matchLabels: Readonly<Record<string, string>> };
        readonly uri: string;
        readonly sha256: string;
        readonly bin: string;
      }[];
    };
  };
  const found = spec.platforms.find(
    ({ selector: { matchLabels } }) => matchLabels.os === os && matchLabels.arch === arch,
  );
  const top = archiveName(`${os}-${arch}`);
  expect(found?.uri.split('/').at(-1)).toBe(`${top}.tar.gz`);
  expect(await read('SHA256SUMS')).toContain(`${found?.sha256}  ${top}.tar.gz\n`);

  await using unpacked = await Folder.start();
  const archive = join(published().folder, `${top}.tar.gz`);
  const lines = (await run('tar', ['-xvvf', archive, `--directory=${unpacked.address}`])).split('\n');
  // krew refuses links. All users may read every file.
  expect(lines.filter((line) => !/^[d-]rw.r-.r-. 0\/0 /.test(line))).toEqual([]);
  expect(lines.find((line) => line.endsWith(` ${found?.bin}`))).toMatch(/^-rwxr-xr-x/);
  const folder = join(unpacked.address, top);
  expect(await readdir(folder)).toEqual(['LICENSE', 'LICENSE-node', 'LICENSE-packages', 'bin', 'lib']);
  expect((await readdir(join(folder, 'bin'))).includes('backup-executor')).toBe(os === 'linux');
  expect((await readFile(join(folder, 'lib/node'))).toString('hex', 0, 20)).toMatch(header);
});

test('what is published is not published again, and a registry has to be one', async () => {
  const { candidate, folder, registry } = published();
  for (const each of [candidate, folder]) {
    await expect(publish(each, registry, CHECKOUT)).rejects.toThrow('is published already');
  }
  await expect(publish(folder, 'https://localhost', CHECKOUT)).rejects.toThrow('REGISTRY is https://localhost');
});

test.each(Object.entries(CANDIDATE_IMAGES))('the published %s is the image that was tested', async (target, image) => {
  const tested = await run('docker', ['image', 'inspect', '--format={{json .RootFS.Layers}}', image]);
  const platform = `--platform=linux/${NATIVE_ARCHITECTURE}`;
  const config = await crane('config', platform, `${published().registry}/${target}:v${version}`);
  expect(JSON.parse(config)).toMatchObject({ rootfs: { diff_ids: JSON.parse(tested) as string[] } });
});

test('the published chart differs from the tested one only in its images', async () => {
  const linesOf = async (folder: string): Promise<string[]> =>
    (await run('tar', ['-xOf', join(folder, chartFile(version))])).split('\n');
  const tested = await linesOf(published().candidate);
  const pinned = await linesOf(published().folder);
  expect(pinned).toHaveLength(tested.length);
  const changed = pinned.filter((line, index) => line !== tested[index]);
  expect(changed.map((line) => line.trim().split(':')[0]).sort()).toEqual(
    ['digest', 'image', 'repository'].flatMap((field) => [field, field]),
  );
});

test.each<[string, (folder: string) => Promise<unknown>]>([
  ['holds no candidate', (folder) => rm(join(folder, CANDIDATE_FILE))],
  ['has no conformance verdict', async (folder) => (await beginRun(folder))?.start('tree')],
  ['(flaky)', (folder) => giveVerdict(folder, 'flaky')],
  ['is for commit 1111111', (folder) => giveVerdict(folder, 'kept', { commit: '1'.repeat(40) })],
  [`was built: ${chartFile(version)}`, (folder) => appendFile(join(folder, chartFile(version)), ' ')],
  [
    `was built: ${archiveName('darwin-arm64')}.tar.gz`,
    (folder) => appendFile(join(folder, `${archiveName('darwin-arm64')}.tar.gz`), ' '),
  ],
  [
    'was built: the image backup-executor',
    async (folder) => {
      const candidate = await readCandidate(folder);
      const images = { ...CANDIDATE_IMAGES, 'backup-executor': CANDIDATE_IMAGES['openbao-operator'] };
      if (candidate !== undefined) await writeCandidate(folder, { ...candidate, images });
    },
  ],
])('a refusal leaves the registry and the files as they were: %s', async (cause, spoil) => {
  const { host } = published();
  await using copy = await copyCandidate();
  await spoil(copy.address);
  const state = async (): Promise<unknown> => [
    (await crane('catalog', host)).split('\n').sort(),
    await fileDigests(copy.address, await readdir(copy.address)),
  ];
  const before = await state();
  await expect(publish(copy.address, `${host}/refused`, CHECKOUT)).rejects.toThrow(cause);
  expect(await state()).toEqual(before);
});

test('a tree that changes while the tests run gets no verdict', async () => {
  await using copy = await copyCandidate();
  let clean = true;
  const conformance = await beginRun(copy.address, () => ({ ...CHECKOUT, clean }));
  await conformance?.start('tree');
  clean = false;
  await expect(conformance?.end('{}')).rejects.toThrow('uncommitted changes');
  expect(await readdir(copy.address)).not.toContain(VERDICT_FILE);
});

test('nothing is published while the registry cannot report what it has', async () => {
  await using copy = await copyCandidate();
  await expect(publish(copy.address, 'localhost:1/example', CHECKOUT)).rejects.toThrow('did not report whether');
});
