/**
 * Stores the bytecode of all chunks in a folder: `node scripts/bundle/code-cache.ts FOLDER`.
 *
 * It runs as a process of its own, since V8 accepts a cache only from the same Node with the same flags.
 */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { Script } from 'node:vm';
import { CACHE_FOLDER } from './loader.ts';

const [folder = ''] = process.argv.slice(2);
mkdirSync(join(folder, CACHE_FOLDER));
for (const name of readdirSync(folder).filter((each) => each.endsWith('.js'))) {
  // By default V8 compiles a function only when it is first called.
  setFlagsFromString('--no-lazy');
  const script = new Script(readFileSync(join(folder, name), 'utf8'));
  setFlagsFromString('--lazy');
  writeFileSync(join(folder, CACHE_FOLDER, name), script.createCachedData());
}
