import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { manifestKey } from '../../src/archive/keys.ts';
import { aManifest } from '../../src/archive/testing/manifest.ts';
import { runMaintenance } from '../../src/executor/maintenance/maintenance.ts';
import { previewPlan } from '../../src/executor/maintenance/plan.ts';
import { startRecord } from '../../src/executor/operations/restore/records.ts';
import { parseManifest } from '../../src/executor/repository/manifest-io.ts';
import { addBackup, ago, emptyStore, repositoryIn } from '../../src/executor/testing/backups.ts';
import { findLineage } from '../../src/history/lineage.ts';
import { contentsWith, DAY_MS } from '../../src/history/testing/days.ts';
import { evaluateLatest } from '../../src/history/verdict.ts';

const ROOT = join(import.meta.dirname, '../..');
const PAGE = readFileSync(join(ROOT, 'docs/contributing/architecture.md'), 'utf8');
const { signal } = new AbortController();

/** Returns the cells of the first table under a heading, without its header and without backticks. */
function tableUnder(heading: string): string[][] {
  const [table = ''] = /^(?:\|.*\n)+/m.exec(PAGE.split(`# ${heading}\n`)[1] ?? '') ?? [];
  const rows = table.replaceAll('`', '').trim().split('\n').slice(2);
  return rows.map((row) =>
    row
      .slice(1, -1)
      .split('|')
      .map((cell) => cell.trim()),
  );
}

const cell = (items: readonly string[]): string => items.join(', ') || '–';

/** The worked history, played against the executor's repository, maintenance and records on a store in memory. */
class WorkedHistory {
  /** The rows of the page's two tables, as the code computes them. */
  readonly verdicts: string[][] = [];
  readonly retention: string[][] = [];
  readonly #keys: string[] = [];
  /** Each step is a day after the one before it. */
  #age = 30 * DAY_MS;
  readonly #store = emptyStore(() => ago(this.#age));

  /** Stores a backup of KV engines that have ten secrets each, and runs the maintenance that follows a backup. */
  async backUp(engines: string, { isPreRestore = false, accepting = '' } = {}): Promise<void> {
    this.#age -= DAY_MS;
    const ids = engines.split(' ');
    const contents = contentsWith(ids.map((id) => `${id}:25:10:10`).join(' '));
    const kind = isPreRestore ? 'pre-restore' : 'scheduled';
    const key = await addBackup(this.#store, this.#age, 100 + this.#keys.length, { kind, contents });
    this.#keys.push(key);
    const run = {
      repository: repositoryIn(this.#store),
      policy: { maxCount: 2, abandonedAfter: DAY_MS },
      made: parseManifest(String(this.#store.bucket.get(manifestKey(key))?.body)),
      accepted: this.#key(accepting),
      now: ago(this.#age),
      signal,
    };
    const { keep } = previewPlan({ ...run, catalogue: await run.repository.list(signal) });
    const { deleted, failure } = await runMaintenance(run);
    expect(failure).toBeUndefined();
    const step = `${kind} ${this.#name(key)}`;
    const older = keep.filter((kept) => kept.key !== key);
    this.retention.push([
      step,
      cell(older.map((kept) => `${this.#name(kept.key)} (${kept.reasons.join(', ')})`)),
      cell(deleted.map((gone) => this.#name(gone))),
    ]);
    await this.#evaluate(step, cell(ids));
  }

  /** Leaves the records of a restore into the cluster's own servers, without `--take-over`. */
  async restore(name: string): Promise<void> {
    this.#age -= DAY_MS;
    const time = ago(this.#age);
    const clusterId = aManifest().cluster.id;
    const started = { restored: this.#key(name), time };
    const { end } = await startRecord(repositoryIn(this.#store), started, signal, { clusterId });
    await end({ time, applied: true, clusterId }, signal);
    await this.#evaluate(`restore of ${name}`, '–');
  }

  /** Adds the row for what a command without any settings finds in the store. */
  async #evaluate(step: string, engines: string): Promise<void> {
    const history = await repositoryIn(this.#store).list(signal);
    const { latest, breaks, doubts } = evaluateLatest(history, { now: ago(this.#age) });
    const compared = latest ? findLineage(history, latest, {}).compared : [];
    this.verdicts.push([
      step,
      engines,
      cell(compared.map(({ backup, takeOver }) => (takeOver ? 'take-over, ' : '') + this.#name(backup.key))),
      cell(breaks.map(({ engine, lastGood }) => `${engine?.id} after ${this.#name(lastGood)}`)),
      this.#name(latest?.key),
      cell(doubts.map(({ reason, alternative }) => `${reason} (${this.#name(alternative)})`)),
    ]);
  }

  /** The page calls the backups A, B, C and so on. */
  #name(key = ''): string {
    return String.fromCodePoint(65 + this.#keys.indexOf(key));
  }

  #key(name: string): string | undefined {
    return this.#keys.find((key) => this.#name(key) === name);
  }
}

test('the tables of the worked history are what the code computes', async () => {
  const history = new WorkedHistory();
  await history.backUp('apps ci old');
  await history.backUp('apps ci old');
  await history.backUp('apps old');
  await history.backUp('apps old');
  await history.backUp('apps old', { isPreRestore: true });
  await history.restore('B');
  await history.backUp('apps ci old');
  await history.backUp('apps ci');
  await history.backUp('apps ci', { accepting: 'G' });
  expect(tableUnder('Breaks and `latest`')).toEqual(history.verdicts);
  expect(tableUnder('What retention keeps')).toEqual(history.retention);
});

test('each name in the glossary is declared in the file that the glossary gives', () => {
  const glossary = PAGE.slice(PAGE.indexOf('## Glossary'));
  const mentions = [...glossary.matchAll(/`(\w+)`\s+in\s+`([\w/-]+\.ts)`/g)];
  const undeclared = mentions.filter(([, name, file = '']) => {
    const declaration = new RegExp(`^export (?:async )?(?:function|class|interface|type|const) ${name}\\b`, 'm');
    return !declaration.test(readFileSync(join(ROOT, 'src', file), 'utf8'));
  });
  expect(mentions.length).toBeGreaterThan(20);
  expect(undeclared.map(([mention]) => mention)).toEqual([]);
});
