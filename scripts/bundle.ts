/** Bundles each program of src/main into dist/, with the Node that runs it: `node scripts/bundle.ts`. */
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { basename, join, relative } from 'node:path';
import { rootCertificates } from 'node:tls';
import { transform } from '@swc/core';
import { build, type BuildOptions, type Metafile } from 'esbuild';
import { CACHE_FOLDER } from './bundle/loader.ts';
import { copyNode, pinnedNode } from './pinned-node.ts';
import { hostPlatform, type Platform } from './platform.ts';
import { run } from './run.ts';
import { script } from './script.ts';

const ROOT = join(import.meta.dirname, '..');

/** Options for all code in a bundle. */
const FOR_NODE = {
  absWorkingDir: ROOT,
  bundle: true,
  platform: 'node',
  target: 'node26',
  format: 'esm',
  logLevel: 'warning',
} as const satisfies BuildOptions;

/** A package of npm, or a part of it, that is in a bundle. */
export interface BundledPackage {
  readonly name: string;
  readonly version: string;
  readonly license?: string;
  /** Where it is installed. */
  readonly folder: string;
}

/**
 * Makes `dist/` again, with the Node of a platform.
 * @returns the packages that are in it, each version once
 */
export async function bundle(
  dist = join(ROOT, 'dist'),
  platform: Platform = hostPlatform(),
): Promise<BundledPackage[]> {
  const metafile = await bundlePrograms(dist);
  // Bytecode fits only the Node that has compiled it.
  if (platform !== hostPlatform()) await rm(join(dist, 'chunks', CACHE_FOLDER), { recursive: true });
  await copyNode(platform, ['bin/node'], dist);
  await writeCaBundle(dist);
  return packagesIn(metafile);
}

/**
 * Replaces a folder by the bundles of all programs.
 * @param only name of the one program to bundle
 */
export async function bundlePrograms(outdir: string, only?: string): Promise<Metafile> {
  const programs = (await readdir(join(ROOT, 'src/main'))).filter(
    (name) => name.endsWith('.ts') && !name.endsWith('.test.ts') && (only === undefined || name === `${only}.ts`),
  );
  const chunks = join(outdir, 'chunks');
  const { metafile, outputFiles } = await build({
    ...FOR_NODE,
    entryPoints: programs.map((name) => `src/main/${name}`),
    outdir: chunks,
    // One chunk for each SDK: a run loads only that of its store.
    splitting: true,
    // V8 compares only the length of a source with its bytecode, so the name has to identify the content.
    entryNames: '[name]-[hash]',
    chunkNames: '[name]-[hash]',
    // Packages that come as ES modules too lose what is not used: of the SDK for S3 that is half.
    mainFields: ['module', 'main'],
    minifySyntax: true,
    legalComments: 'linked',
    metafile: true,
    write: false,
  });
  // Old chunks would stay beside the new ones, and get into an image.
  await rm(outdir, { recursive: true, force: true });
  await mkdir(chunks, { recursive: true });
  await Promise.all(
    outputFiles.map(async ({ path, text }) => {
      const { entryPoint = '' } = metafile.outputs[relative(ROOT, path)] ?? {};
      const isProgram = entryPoint.startsWith('src/main/');
      await writeFile(path, path.endsWith('.js') ? await asFunction(text, isProgram) : text);
      if (isProgram) await writeLauncher(join(outdir, `${basename(entryPoint, '.ts')}.mjs`), basename(path));
    }),
  );
  await run(pinnedNode(), [join(import.meta.dirname, 'bundle/code-cache.ts'), chunks]);
  return metafile;
}

/**
 * Turns an ES module into the function that `bundle/loader.ts` calls: Node takes cached bytecode only for scripts.
 * esbuild cannot do that, since it splits only ES modules.
 */
async function asFunction(source: string, isProgram: boolean): Promise<string> {
  const { code } = await transform(source, {
    swcrc: false,
    // Node's own modules are loaded on first use.
    module: { type: 'commonjs', lazy: true },
    jsc: {
      target: 'esnext',
      parser: { syntax: 'ecmascript', explicitResourceManagement: true },
      // One character beyond Latin-1 would double the memory of the source.
      output: { charset: 'ascii' },
    },
  });
  return `(${isProgram ? 'async ' : ''}function (exports, require, __filename) {${code}\n})`;
}

async function writeLauncher(outfile: string, main: string): Promise<void> {
  const contents = `import { runProgram } from './scripts/bundle/loader.ts';
    await runProgram(import.meta.dirname + '/chunks', ${JSON.stringify(main)});`;
  await build({ ...FOR_NODE, stdin: { contents, resolveDir: ROOT }, outfile });
}

/**
 * Writes Node's public CAs as `ca-certificates.crt`. OpenBao needs them in rehearsals, and Debian's slim image has
 * none.
 */
async function writeCaBundle(folder: string): Promise<void> {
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
        return { name, version, folder: join(ROOT, folder), ...(typeof license === 'string' && { license }) };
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
