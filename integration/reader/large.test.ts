/**
 * The bundled executor on large backups. Node optimises a function only after thousands of calls, and has then run a
 * parser wrongly: no small test would show that.
 */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { readCompared } from '../../src/api/difference.ts';
import { Namespace } from '../../src/reader/testing/namespace.ts';
import { Storage } from '../../src/reader/testing/storage.ts';
import type { Browsed } from '../../src/recovery/views/browsed.ts';
import { type Run, runExecutor } from '../executor/program.ts';
import { addSecrets, changeSecrets, type ManySecrets, nameOf, sampleOf, valuesOf } from '../servers/many-secrets.ts';

const ENTRIES = 100_000;
/** Levels of gzip: OpenBao compressed its snapshots before 2.6. */
const LEVELS = { uncompressed: 0, compressed: 1 };
const FORMS = Object.keys(LEVELS);

describe.each<ManySecrets>([
  { engine: 1, mount: 'secret/', count: ENTRIES, valueBytes: 40 },
  // Its metadata and its version are an entry each.
  { engine: 2, mount: 'secret/', count: ENTRIES / 2, valueBytes: 40 },
])('100,000 entries of KV version $engine', (secrets) => {
  const numbers = Array.from({ length: secrets.count }, (_, number) => number);
  const changed = sampleOf(secrets, 10);
  let folder: string;
  let last: number;

  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'large-'));
    const storage = Storage.create('large');
    Namespace.initialize(storage);
    addSecrets(storage, secrets);
    const paths = storage.paths();
    const state = storage.state(paths);
    for (const [form, level] of Object.entries(LEVELS))
      await writeFile(join(folder, `${form}.snap`), storage.snapshot(state, level));
    last = numberAt(
      storage,
      paths.findLast((path) => path.startsWith('logical/')),
    );
    changeSecrets(storage, secrets, changed);
    await writeFile(join(folder, 'changed.snap'), storage.snapshot());
    const seal = { static: { current_key_id: 'k1', current_key: storage.sealKey.toString('hex') } };
    await writeFile(join(folder, 'seal.json'), JSON.stringify({ seal }));
  });
  afterAll(() => rm(folder, { recursive: true }));

  /** The number of the secret whose values are stored at a path. */
  function numberAt(storage: Storage, path: string | undefined): number {
    if (secrets.engine === 1) return numbers.findIndex((number) => path?.endsWith(nameOf(number)));
    const engine = new Namespace(storage).kv2(secrets.mount);
    return numbers.findIndex((number) => engine.versionPath(nameOf(number), 1) === path);
  }

  /** No server could restore these snapshots, so only the reader can succeed. */
  async function succeed(...args: string[]): Promise<Run> {
    const run = await runExecutor({ args: [...args, `--seal-file=${join(folder, 'seal.json')}`] });
    expect(run).toMatchObject({ exitCode: 0 });
    return run;
  }

  async function recover(form: string, ...args: string[]): Promise<Record<string, unknown>> {
    const file = join(await mkdtemp(join(folder, 'recovered-')), 'values.json');
    await succeed('recover', ...args, `--backup=${join(folder, `${form}.snap`)}`, `--file=${file}`);
    return JSON.parse(await readFile(file, 'utf8')) as Record<string, unknown>;
  }

  test.each(FORMS)('every name and value comes back from a snapshot that is %s', async (form) => {
    const recovered = await recover(form, secrets.mount, '--recursive');

    const wrong = numbers.filter(
      (number) => JSON.stringify(recovered[nameOf(number)]) !== JSON.stringify(valuesOf(secrets, number)),
    );
    // Jest would take minutes to show the difference of the whole.
    expect(wrong.slice(0, 10).map(nameOf)).toEqual([]);
    expect(Object.keys(recovered).length).toBe(secrets.count);
  });

  test.each(FORMS)('the secret that is stored last comes back from a snapshot that is %s', async (form) => {
    expect(await recover(form, secrets.mount + nameOf(last))).toEqual(valuesOf(secrets, last));
  });

  test('browse lists every name', async () => {
    const file = join(folder, 'compressed.snap');
    const { stdout } = await succeed('browse', '--recursive', `--backup=${file}`, '--output=json');

    const { entries } = (JSON.parse(stdout) as { browsed: Browsed }).browsed;
    const listed = new Set(entries.filter(({ kind }) => kind === 'secret').map(({ path }) => path));
    expect(numbers.filter((number) => !listed.has(secrets.mount + nameOf(number))).slice(0, 10)).toEqual([]);
    expect(listed.size).toBe(secrets.count);
  });

  test.each(FORMS)(
    'compare names exactly the ten secrets that have changed since a snapshot that is %s',
    async (form) => {
      const { stdout } = await succeed(
        'compare',
        join(folder, `${form}.snap`),
        join(folder, 'changed.snap'),
        '--output=json',
      );

      const compared = readCompared((JSON.parse(stdout) as { compared: unknown }).compared);
      const names = changed.map((number) => secrets.mount + nameOf(number)).sort();
      expect(compared?.parts.secrets).toEqual({ added: [], removed: [], changed: names });
      const differences = Object.values({ ...compared?.parts });
      expect(differences.flatMap((part) => [...part.added, ...part.removed, ...part.changed])).toEqual(names);
    },
  );
});
