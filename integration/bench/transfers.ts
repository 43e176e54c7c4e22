import { step } from '../../scripts/progress.ts';
import { AzuriteServer } from '../servers/azurite.ts';
import { FakeGcsServer } from '../servers/fake-gcs.ts';
import { Folder } from '../servers/folder.ts';
import { MinioServer } from '../servers/minio.ts';
import type { StoreServer } from '../servers/store-server.ts';
import { type Command, commandsOf, measureInTurn } from './commands.ts';
import { type Bench, createSetup, type Setup } from './setup.ts';
import { generatedSource, realSource } from './sources.ts';
import { printHeader, printRow, USAGE_COLUMNS, usageCells } from './table.ts';

const STORES: Readonly<Record<string, () => Promise<StoreServer>>> = {
  s3: () => MinioServer.start({ tls: true }),
  gcs: () => FakeGcsServer.start({ tls: true }),
  azure: () => AzuriteServer.start({ tls: true }),
  file: () => Folder.start(),
};

/** A snapshot to measure with. */
interface Snapshot {
  readonly name: string;
  readonly bytes: number;
  /** The gzip level of a generated one; absent for a real server. */
  readonly level?: number;
}

const SNAPSHOTS: readonly Snapshot[] = [
  { name: 'OpenBao 40 MB', bytes: 40e6 },
  { name: 'OpenBao 400 MB', bytes: 400e6 },
  { name: 'generated 40 MB stored', bytes: 40e6, level: 0 },
  { name: 'generated 400 MB stored', bytes: 400e6, level: 0 },
  { name: 'generated 5 GiB stored', bytes: 5 * 2 ** 30, level: 0 },
  { name: 'generated 5 GiB compressed', bytes: 5 * 2 ** 30, level: 6 },
];

function supports({ bytes, level }: Snapshot, store: string, { stores, needs }: Command): boolean {
  // fake-gcs-server hashes the whole object again with every part.
  if (store === 'gcs' && bytes > 40e6) return false;
  return (stores?.includes(store) ?? true) && (needs === undefined || level === undefined);
}

/** Measures backups, restores and rehearsals, each beside the plain way with `curl` and `bao`. */
export async function benchTransfers(bench: Bench): Promise<void> {
  const commands = commandsOf(bench);
  const plan = SNAPSHOTS.flatMap((snapshot) => {
    const rows = Object.entries(STORES).flatMap(([store, start]) => {
      const selected = commands.filter(
        (command) =>
          supports(snapshot, store, command) && bench.isSelected(`${snapshot.name} ${store} ${command.name}`),
      );
      return selected.length === 0 ? [] : [{ store, start, selected }];
    });
    return rows.length === 0 ? [] : [{ ...snapshot, rows }];
  });
  if (plan.length > 0) printHeader('snapshot', 'store', 'command', ...USAGE_COLUMNS);
  for (const { name, bytes, level, rows } of plan) {
    await using source = await step(`Prepare ${name}`, () =>
      level === undefined ? realSource(bytes, bench.hasLargeSecrets) : generatedSource(bytes, level),
    );
    for (const { store, start, selected } of rows) {
      await using server = await start();
      const setup = await createSetup(bench, source, server);
      const rounds = bench.rounds ?? (bytes > 1e9 ? 1 : 3);
      const results = await step(`${name}, ${store}`, async () => {
        await createMissingBackups(commands, selected, setup);
        return measureInTurn(selected, setup, rounds);
      });
      for (const [command, usages] of results) printRow(name, store, command, ...usageCells(usages));
    }
  }
}

/** Runs the commands that are not selected, but whose backups a selected one reads. */
async function createMissingBackups(
  all: readonly Command[],
  selected: readonly Command[],
  setup: Setup,
): Promise<void> {
  for (const command of all) {
    const isNeeded = selected.some(({ needs }) => needs === command.name);
    if (isNeeded && !selected.includes(command)) await command.run(setup);
  }
}
