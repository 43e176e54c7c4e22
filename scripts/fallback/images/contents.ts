import { cp, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { build as bundle } from 'esbuild';
import { NATIVE_ARCHITECTURE } from '../../../emulators/images.ts';
import { aptInstall } from '../../apt.ts';
import { pinnedNode } from '../../pinned-node.ts';
import { run } from '../../run.ts';
import { countPackages, go, QUICK_BUILD } from '../../tools/go.ts';
import type { GoProgram, Recipe } from './recipes.ts';

/** Where an image's contents are made. */
export interface Workplace {
  /** The recipe's folder, with its pins. Nothing is written there. */
  readonly pins: string;
  /** A folder for whatever the work needs; it is removed afterwards. */
  readonly scratch: string;
  /** Where the Dockerfile looks for the outcome. */
  readonly context: string;
  /** Receives the progress. */
  readonly at: (text: string) => void;
}

/** Compiles a static program. */
export async function compileGo(wanted: GoProgram, { pins, context, at }: Omit<Workplace, 'scratch'>): Promise<void> {
  const { program, source, variables = {}, optimized } = wanted;
  const texts = Object.entries(variables).map(([name, text]) => `-X ${name}=${text}`);
  const flags = ['-v', '-trimpath', '-buildvcs=false', `-ldflags=${['-s -w', ...texts].join(' ')}`];
  flags.push(optimized ? '-gcflags=all=-dwarf=false' : QUICK_BUILD);
  await go(['build', ...flags, `-o=${join(context, program)}`, source], {
    cwd: pins,
    onLine: countPackages((text) => at(`${program}: ${text}`)),
  });
}

/** Copies the files that the module of kind has for a node. */
export async function copyKindFiles(module: string, { scratch, context }: Workplace): Promise<void> {
  const { Dir } = JSON.parse(await go(['mod', 'download', '-json', module], { cwd: scratch })) as {
    readonly Dir: string;
  };
  // Go's modules are read-only, and a read-only copy could not be removed.
  await run('cp', ['--recursive', '--no-preserve=mode', join(Dir, 'images/base/files'), join(context, 'kind')]);
}

/**
 * Bundles a script into one file, which starts in half the time, and puts the Node beside it that runs this project.
 */
export async function bundleNpm(recipe: NonNullable<Recipe['npm']>, workplace: Workplace): Promise<void> {
  const { pins, scratch, context, at } = workplace;
  for (const file of ['package.json', 'package-lock.json']) await cp(join(pins, file), join(scratch, file));
  at('npm ci');
  await run('npm', ['ci', '--ignore-scripts', '--no-audit', '--no-fund'], { cwd: scratch, onLine: at });
  at('esbuild');
  await bundle({
    entryPoints: [join(scratch, 'node_modules', recipe.source)],
    outfile: join(context, recipe.program),
    bundle: true,
    platform: 'node',
    // Azurite's database library asks for it only when PostgreSQL is used.
    external: ['pg-hstore'],
    logLevel: 'silent',
  });
  await cp(pinnedNode(), join(context, 'node'));
}

/** Unpacks packages that debootstrap leaves to its second stage, which cannot run here. */
async function unpackRest(root: string, packages: readonly string[]): Promise<void> {
  const unpack = 'dpkg-deb --fsys-tarfile var/cache/apt/archives/"$0"_*.deb | tar --extract --keep-directory-symlink';
  for (const name of packages) await run('bash', ['-o', 'pipefail', '-c', unpack, name], { cwd: root });
}

/** What a container has no use for, as in Debian's own slim images. */
const LEFT_OUT = [
  './debootstrap',
  './dev/*',
  './usr/share/doc/*',
  './usr/share/info/*',
  './usr/share/locale/*',
  './usr/share/man/*',
  './var/cache/apt/*',
  './var/lib/apt/lists/*',
];

/** Installs a minimal Debian as `root.tar`: the packages of the published slim image, and no others. */
export async function installDebian(recipe: NonNullable<Recipe['debian']>, workplace: Workplace): Promise<void> {
  const { scratch, context, at } = workplace;
  await run('debootstrap', ['--version']).catch(() => aptInstall(['debootstrap', 'debian-archive-keyring'], at));
  const root = join(scratch, 'root');
  await mkdir(root);
  const { architecture = NATIVE_ARCHITECTURE, release, packages = [] } = recipe;
  const options = [
    '--variant=minbase',
    `--arch=${architecture}`,
    ...(packages.length === 0 ? [] : [`--include=${packages.join()}`]),
    ...(architecture === NATIVE_ARCHITECTURE ? [] : ['--foreign']),
  ];
  // In a namespace of its own, so that no mount is left when it is interrupted.
  await run('unshare', ['--mount', 'debootstrap', ...options, release, root], { onLine: at });
  if (architecture !== NATIVE_ARCHITECTURE) await unpackRest(root, ['libstdc++6', ...packages]);
  at('tar');
  const leftOut = LEFT_OUT.map((pattern) => `--exclude=${pattern}`);
  await run('tar', ['--create', `--file=${join(context, 'root.tar')}`, `--directory=${root}`, ...leftOut, '.']);
}
