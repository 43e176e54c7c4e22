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
const CHECKOUT = join(import.meta.dirname, '../..');
const SOURCE = join(CHECKOUT, 'src');
const ENTRY_POINT = /src\/main\/[^/]+$/;
const SIMULATION = join(CHECKOUT, 'simulation');

/** The only files of the product that do not run, and the files in `edges/` that take their places. */
const EDGES: Readonly<Record<string, string>> = {
  'stores/s3/store.ts': 's3-store.ts',
  'kube/http.ts': 'kube-http.ts',
  'kube/leader-election.ts': 'leader-election.ts',
  'kubectl/connection/proxy-process.ts': 'kubectl-proxy.ts',
  'telemetry/server.ts': 'telemetry-server.ts',
  'executor/cli/notify/send.ts': 'notify-send.ts',
  'executor/operations/partial-restore/unlock.ts': 'unlock.ts',
  'sandbox/sandbox.ts': 'sandbox.ts',
};

/** Packages that read neither clock nor randomness for us, or that never run. All instances share them. */
const SHARED = [
  ...['zod', 'yaml', 'semver', 'pino', 'prom-client', 'reflect-metadata'],
  ...['@aws-sdk/*', '@smithy/*', '@azure/*', '@google-cloud/*', 'google-auth-library', '@kubernetes/client-node'],
];

/** A program as CommonJS that exports its entry point as the function `main`. */
export async function bundleProgram(name: ProgramName, plant?: Plant): Promise<string> {
  const { outputFiles } = await build({
    entryPoints: [join(SOURCE, `main/${name}.ts`)],
    absWorkingDir: CHECKOUT,
    bundle: true,
    platform: 'node',
    target: 'node26',
    format: 'cjs',
    supported: { 'dynamic-import': false },
    external: SHARED,
    plugins: [simulated(plant)],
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

function simulated(plant: Plant | undefined): Plugin {
  return {
    name: 'simulated',
    setup(bundler) {
      bundler.onResolve({ filter: /^\..*\.ts$/ }, (args) => ({ path: fileFor(args) }));
      bundler.onLoad({ filter: plant ? /\.ts$/ : ENTRY_POINT }, async ({ path }) => {
        const isPlanted = plant !== undefined && path === join(SOURCE, plant.file);
        const text = await (isPlanted ? withPlant(plant) : readFile(path, 'utf8'));
        return { contents: ENTRY_POINT.test(path) ? asFunction(text) : text, loader: 'ts' };
      });
    },
  };
}

function fileFor({ path, resolveDir, importer }: OnResolveArgs): string {
  const file = resolve(resolveDir, path);
  // What the simulation itself imports is never replaced.
  if (importer.startsWith(SIMULATION + sep)) return file;
  const edge = EDGES[relative(SOURCE, file)];
  return edge === undefined ? file : join(import.meta.dirname, 'edges', edge);
}

/** Wraps an entry point in the function `main`, so that it can run for each process and not only when it is loaded. */
function asFunction(text: string): string {
  const imports = /^import\b[^;]*;/gm;
  const body = text.replace(/^#!.*/, '').replace(imports, '');
  return `${text.match(imports)?.join('\n') ?? ''}\nexport async function main() {${body}}`;
}
