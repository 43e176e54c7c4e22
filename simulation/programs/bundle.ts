import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join, relative, resolve, sep } from 'node:path';
import { build, type OnResolveArgs, type Plugin } from 'esbuild';

/** The programs, by their files in `src/main/`. */
export type ProgramName = 'backup-executor' | 'openbao-operator' | 'kubectl-openbao';

/** A fault that is put into the product, to see that a checker catches it. */
export interface Plant {
  /** Below `src/`. */
  readonly file: string;
  readonly replace: string;
  readonly with: string;
}

/** The root of this checkout. */
export const CHECKOUT = join(import.meta.dirname, '../..');
const SOURCE = join(CHECKOUT, 'src');
const ENTRY_POINT = /src\/main\/[^/]+$/;
const SIMULATION = join(CHECKOUT, 'simulation');

/** The only files of the product that do not run, and the files in `edges/` that take their places. */
const EDGES: Readonly<Record<string, string>> = {
  'stores/s3/store.ts': 's3-store.ts',
  'stores/s3/open.ts': 's3-store.ts',
  'kube/http.ts': 'kube-http.ts',
  'kube/leader-election.ts': 'leader-election.ts',
  'kubectl/connection/proxy-process.ts': 'kubectl-proxy.ts',
  'telemetry/server.ts': 'telemetry-server.ts',
  'executor/cli/notify/send.ts': 'notify-send.ts',
  'executor/operations/partial-restore/unlock.ts': 'unlock.ts',
  'sandbox/sandbox.ts': 'sandbox.ts',
  'sandbox/copy.ts': 'first-sandbox.ts',
};

/** Packages that read neither clock nor randomness for us, or that never run. All instances share them. */
const SHARED = [
  ...['zod', 'yaml', 'semver', 'pino', 'prom-client', 'reflect-metadata'],
  ...['@aws-sdk/*', '@smithy/*', '@azure/*', '@google-cloud/*', 'google-auth-library', '@kubernetes/client-node'],
];

/**
 * A program as CommonJS that exports its entry point as the function `main`.
 * @param root this checkout, or the unpacked source of a release
 */
export async function bundleProgram(name: ProgramName, root = CHECKOUT, plant?: Plant): Promise<string> {
  const { outputFiles } = await build({
    entryPoints: [join(root, `src/main/${name}.ts`)],
    absWorkingDir: root,
    nodePaths: [join(CHECKOUT, 'node_modules')],
    bundle: true,
    platform: 'node',
    target: 'node26',
    format: 'cjs',
    supported: { 'dynamic-import': false },
    external: SHARED,
    plugins: [simulated(join(root, 'src'), plant)],
    logLevel: 'silent',
    write: false,
  });
  return outputFiles.map(({ text }) => text).join('');
}

/**
 * The text of a file with a fault.
 * @throws unless the text to replace is there exactly once
 */
export async function withPlant(plant: Plant): Promise<string> {
  const parts = (await readFile(join(SOURCE, plant.file), 'utf8')).split(plant.replace);
  if (parts.length === 2) return parts.join(plant.with);
  throw new Error(`src/${plant.file} has "${plant.replace}" ${parts.length - 1} times. Adapt planted-faults.yaml.`);
}

function simulated(source: string, plant: Plant | undefined): Plugin {
  return {
    name: 'simulated',
    setup(bundler) {
      bundler.onResolve({ filter: /^\..*\.ts$/ }, (args) => ({ path: fileFor(args, source) }));
      bundler.onLoad({ filter: plant ? /\.ts$/ : ENTRY_POINT }, async ({ path }) => {
        const isPlanted = plant !== undefined && path === join(source, plant.file);
        const text = await (isPlanted ? withPlant(plant) : readFile(path, 'utf8'));
        return { contents: ENTRY_POINT.test(path) ? asFunction(text) : text, loader: 'ts' };
      });
    },
  };
}

function fileFor({ path, resolveDir, importer }: OnResolveArgs, source: string): string {
  const file = resolve(resolveDir, path);
  if (file.startsWith(SIMULATION + sep)) return file;
  // An edge uses the classes of the release that it is part of.
  if (importer.startsWith(SIMULATION + sep)) return inRelease(source, relative(SOURCE, file));
  const edge = EDGES[relative(source, file)];
  return edge === undefined ? file : join(import.meta.dirname, 'edges', edge);
}

/** A file that an edge imports, in the source of a release. In earlier ones, `archive/` is `snapshot/`. */
function inRelease(source: string, file: string): string {
  return join(source, existsSync(join(source, file)) ? file : file.replace(/^archive\//, 'snapshot/'));
}

/** Wraps an entry point in the function `main`, so that it can run for each process and not only when it is loaded. */
function asFunction(text: string): string {
  const imports = /^import\b[^;]*;/gm;
  const body = text.replace(/^#!.*/, '').replace(imports, '');
  return `${text.match(imports)?.join('\n') ?? ''}\nexport async function main() {${body}}`;
}
