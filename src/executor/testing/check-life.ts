/** Random histories of a {@link ClusterLife}, and what must be true after each step. */
import assert from 'node:assert/strict';
import { asFailure } from '../../base/failure.ts';
import type { Random } from '../../base/testing/oracle.ts';
import { selectBackup } from '../repository/select.ts';
import { repositoryIn } from './backups.ts';
import { ClusterLife, type Side, type Truth } from './cluster-life.ts';
import { signal } from './copies.ts';

const SIDES = ['source', 'copy'] as const;
const STEPS = [
  'backUp',
  'backUp',
  'restore',
  'restore',
  'restore',
  'prune',
  'copy',
  'copy',
  'rebuild',
] as const;
const NAME = /\d{8}T[\d.]+Z-[a-z-]+-\w{8}\.snap/g;

/** What the stores can know. All else is a limit that the manual states. */
interface Knowledge {
  /** The stores that have seen the last backup or restore. */
  current: Set<Side>;
  /** Whether the source has missed a restore since the last backup of the wanted data. */
  hasGap: boolean;
}

/** Runs one history. The error has its steps. */
export async function checkLife(random: Random, length: number): Promise<void> {
  const life = new ClusterLife(random);
  const known: Knowledge = { current: new Set(['source']), hasGap: false };
  try {
    await life.backUp();
    for (let at = 0; at < length; at++) {
      if (random.chance(0.7)) life.write();
      await takeStep(life, known, random);
      const informed = [...known.current].filter((side) => side === 'copy' || !known.hasGap);
      for (const side of informed) await checkLatest(life, side);
    }
  } catch (error) {
    const message = asFailure(error).message.replace(NAME, (name) => life.backups.get(name)?.label ?? name);
    throw new Error(`${message}\nafter ${life.steps.join('; ')}`, { cause: error });
  }
}

async function takeStep(life: ClusterLife, known: Knowledge, random: Random): Promise<void> {
  const [step, side] = [random.pick(STEPS), random.pick(SIDES)];
  const before = { source: await life.backupsIn('source'), copy: await life.backupsIn('copy') };
  if (step === 'rebuild') life.rebuild();
  else if (step === 'backUp') await backUp(life, known);
  else if (step === 'copy') {
    await life.copy();
    known.current.add('copy');
    await checkKept(life, 'copy', [...before.source, ...before.copy]);
  } else if (before[side].length === 0) return;
  else if (step === 'restore') await restore(life, known, side, random);
  else {
    const [, again] = await life.pruneTwice(side, life.pickPolicy());
    assert.deepEqual(again, [], `a second prune of the ${side} deletes ${again?.join()}`);
    if (known.current.has(side)) await checkKept(life, side, before[side]);
  }
}

async function restore(life: ClusterLife, known: Knowledge, side: Side, random: Random): Promise<void> {
  const { isInCopy } = await life.restore(side, random.pick(await life.backupsIn(side)), random.chance());
  assert.equal(isInCopy, side === 'copy', 'restore must record it, and know if the source has no record');
  known.hasGap ||= side === 'copy';
  // The copy may lack backups that were made before the restore.
  known.current = new Set(side === 'source' || known.current.has('copy') ? [side] : []);
}

async function backUp(life: ClusterLife, known: Knowledge): Promise<void> {
  const before = await life.backupsIn('source');
  await life.backUp();
  known.hasGap &&= life.live !== life.wanted;
  known.current = new Set(['source']);
  await checkKept(life, 'source', before);
}

/** The newest backups that the live and the wanted data descend from. */
async function checkKept(life: ClusterLife, side: Side, had: readonly Truth[]): Promise<void> {
  const has = await life.backupsIn(side);
  for (const needed of had.filter((each) => each === life.live || each === life.wanted))
    assert.ok(has.includes(needed), `the ${side} lacks ${needed.label}`);
}

async function checkLatest(life: ClusterLife, side: Side): Promise<void> {
  const said: string[] = [];
  const selector = { wanted: 'latest', withoutManifest: false, now: life.now };
  const warn = (text: string): void => void said.push(text);
  const result = await selectBackup(repositoryIn(life.stores[side]), { ...selector, warn }, signal).then(
    ({ key }) => key,
    (error: unknown) => asFailure(error).message,
  );
  const named = (text: string): Truth[] =>
    (text.match(NAME) ?? []).flatMap((name) => life.backups.get(name) ?? []);
  const problem = `latest in the ${side}: ${[...said, result].join(' | ')}, but ${life.wanted?.label} is right`;
  // A hold is no substitute for this warning: it advises a backup with lost data, wanted or not.
  const advice = new Map(
    said
      .filter((text) => /since been restored|was restored/.test(text))
      .map(named)
      .map(([of, use]) => [of, use]),
  );
  // This refusal names the discarded backup first, and may offer none.
  const offered = named(result).slice(result.startsWith('latest would be') ? 1 : 0);
  const wanted = life.wanted?.writes ?? '';
  const isRight = (backup: Truth): boolean =>
    advice.has(backup) ? advice.get(backup)?.writes === wanted : wanted.startsWith(backup.writes);
  assert.ok(offered.length === 0 || offered.some(isRight), problem);
}
