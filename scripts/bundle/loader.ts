/**
 * Runs the chunks of a bundle from their cached bytecode. This is all the code in `dist/<program>.mjs`.
 *
 * Node's own compile cache does not fit an image: it is kept per user ID, and lacks the functions of ES modules.
 */

// An `import` of these would load everything that they export lazily.
const { readFileSync } = process.getBuiltinModule('node:fs');
const path = process.getBuiltinModule('node:path');
const vm = process.getBuiltinModule('node:vm');

/** Folder of the bytecode, beside the chunks. Another Node or processor finds none, and compiles the source. */
export const CACHE_FOLDER = `bytecode-${process.version}-${process.arch}`;

/** What the source of a chunk evaluates to. That of a program returns a promise. */
type Chunk = (exports: object, require: (name: string) => unknown, filename: string) => unknown;

/** Runs a program's chunk, which loads the others from the same folder. */
export async function runProgram(folder: string, main: string): Promise<void> {
  const loaded = new Map<string, object>();
  const evaluate = (name: string, exports: object): unknown => {
    const filename = path.join(folder, name);
    const cachedData = readCache(path.join(folder, CACHE_FOLDER, name));
    const script = new vm.Script(readFileSync(filename, 'utf8'), { filename, cachedData });
    return (script.runInThisContext() as Chunk)(exports, load, filename);
  };
  const load = (name: string): unknown => {
    if (!name.startsWith('./')) return process.getBuiltinModule(name) ?? requireOptional(name);
    const exports = loaded.get(name) ?? {};
    if (!loaded.has(name)) evaluate(name, exports);
    loaded.set(name, exports);
    return exports;
  };
  await evaluate(main, {});
}

function readCache(file: string): Buffer | undefined {
  try {
    return readFileSync(file);
  } catch {
    return undefined;
  }
}

/**
 * Loads a package that is not bundled. Some libraries try such packages, and expect Node's error if these are missing.
 */
function requireOptional(name: string): unknown {
  return process.getBuiltinModule('node:module').createRequire(import.meta.url)(name);
}
