/** Bundles each program of src/main into one file in dist/, with the Node that runs it: `node scripts/bundle.ts`. */
import { cp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { build, type Metafile, type Plugin } from 'esbuild';
import { script } from './script.ts';
import { pinnedNode } from './pinned-node.ts';

const ROOT = join(import.meta.dirname, '..');

/**
 * Takes these two modules of Node as they are. An `import` of them reads each of their properties to name its exports,
 * and some load a lot when they are read: `http.WebSocket` a second HTTP client, `process.stdin` a stream. That was a
 * quarter of the time until the first request.
 */
const LEAN_IMPORTS: Plugin = {
  name: 'lean-imports',
  setup: (bundler) => {
    bundler.onResolve({ filter: /^(node:)?(http|process)$/ }, ({ path, kind }) =>
      kind === 'import-statement' ? { path: path.replace('node:', ''), namespace: 'lean' } : undefined,
    );
    bundler.onLoad({ filter: /./, namespace: 'lean' }, ({ path }) => ({
      contents: `module.exports = process.getBuiltinModule('${path}');`,
    }));
  },
};

/** A package of npm, or a part of it, that is in a bundle. */
export interface BundledPackage {
  readonly name: string;
  readonly version: string;
  readonly license?: string;
}

/**
 * Makes `dist/` again.
 * @returns the packages that are in it, each version once
 */
export async function bundle(): Promise<BundledPackage[]> {
  const metafile = await bundlePrograms(join(ROOT, 'dist'));
  await cp(pinnedNode(), join(ROOT, 'dist/node'));
  await writeCaBundle(join(ROOT, 'dist'));
  return packagesIn(metafile);
}

/** Replaces a folder by the bundles of all programs. */
export async function bundlePrograms(outdir: string): Promise<Metafile> {
  const programs = (await readdir(join(ROOT, 'src/main'))).filter(
    (name) => name.endsWith('.ts') && !name.endsWith('.test.ts'),
  );
  // Chunks of before would stay beside the new ones, and get into an image.
  await rm(outdir, { recursive: true, force: true });
  const { metafile } = await build({
    absWorkingDir: ROOT,
    entryPoints: programs.map((name) => `src/main/${name}`),
    outdir,
    outExtension: { '.js': '.mjs' },
    bundle: true,
    // One chunk for each SDK: a run loads only that of its store.
    splitting: true,
    chunkNames: 'chunks/[name]-[hash]',
    platform: 'node',
    target: 'node24',
    format: 'esm',
    // Packages that come as ES modules too lose what is not used: of the SDK for S3 that is half.
    mainFields: ['module', 'main'],
    plugins: [LEAN_IMPORTS],
    minifySyntax: true,
    legalComments: 'linked',
    logLevel: 'warning',
    metafile: true,
    // Packages written for CommonJS call require for Node's own modules.
    banner: {
      js: "import { createRequire as requireFrom } from 'node:module'; const require = requireFrom(import.meta.url);",
    },
  });
  return metafile;
}

/** Writes Node's public CAs as `ca-certificates.crt`. OpenBao needs them in rehearsals, and Debian's slim image has none. */
export async function writeCaBundle(folder: string): Promise<void> {
  await writeFile(join(folder, 'ca-certificates.crt'), `${rootCertificates.join('\n')}\n`);
}

async function packagesIn({ outputs }: Metafile): Promise<BundledPackage[]> {
  const files = Object.values(outputs).flatMap(({ inputs }) =>
    Object.entries(inputs).flatMap(([file, { bytesInOutput }]) => (bytesInOutput > 0 ? [file] : [])),
  );
  // The last node_modules counts: a package may have others of its own.
  const folders = files.map((file) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(file)?.[0]);
  const packages = await Promise.all(
    [...new Set(folders)]
      .filter((folder) => folder !== undefined)
      .map(async (folder) => {
        const text = await readFile(join(ROOT, folder, 'package.json'), 'utf8');
        const { name, version, license } = JSON.parse(text) as BundledPackage;
        return { name, version, ...(typeof license === 'string' && { license }) };
      }),
  );
  const byName = new Map(packages.map((each) => [`${each.name}@${each.version}`, each]));
  return [...byName].sort(([one], [other]) => one.localeCompare(other)).map(([, each]) => each);
}

if (import.meta.main) {
  await script(async () => {
    await bundle();
  });
}
