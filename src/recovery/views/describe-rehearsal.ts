/** The result of a rehearsal as text, for the executor and the plugin. */
import { describePartFault } from '../../api/faults.ts';
import type { Rehearsal } from '../../api/report.ts';
import { nameOf } from '../../archive/backup-names.ts';
import { isForeignKey } from '../../archive/keys.ts';
import type { Failure } from '../../base/failure.ts';
import { formatDuration } from '../../base/units.ts';
import { joinWords, toned, type Words, words } from '../../base/words.ts';
import { countWithNoun } from '../common/names.ts';

const LEVELS = [
  'the backup was not read to its end',
  'the backup is complete, but OpenBao did not accept it',
  'OpenBao accepted the backup',
  'OpenBao opened the backup, and its mounts and policies work',
  'OpenBao opened the backup, and a known secret was read',
] as const;

/**
 * The result of a run as text. After a wrong setting, which shows nothing about the backup, it says that nothing was
 * rehearsed.
 */
export function describeRehearsalRun(rehearsal: Rehearsal | undefined, failure: Failure | undefined): Words {
  if (rehearsal === undefined || (rehearsal.level === 0 && failure?.code === 'config')) return 'Nothing was rehearsed.';
  const { key, older, damaged = [key] } = rehearsal;
  // A run also fails for other backups than the rehearsed one: newer or older ones that are damaged.
  const hasFailed = failure !== undefined && older === undefined && damaged.includes(key);
  return describe(hasFailed ? toned('bad', 'Rehearsal failed:') : 'Rehearsed:', rehearsal);
}

function describe(verdict: Words, rehearsal: Rehearsal): Words {
  const { key, made, level, seconds, entries, mounts, canary, why } = rehearsal;
  return joinWords(
    [
      words`${verdict} ${key}`,
      `  level ${level} of 4: ${LEVELS[level]}`,
      // Our own keys have the time.
      ...(isForeignKey(key) ? [`  the snapshot is from ${made}`] : []),
      ...(seconds > 0 ? [`  restored in ${formatDuration(seconds * 1_000)}`] : []),
      ...(entries === undefined
        ? []
        : [`  ${entries} entries in ${countWithNoun(mounts ?? 0, ['secret engine', 'secret engines'])}`]),
      ...(canary === undefined ? [] : [`  the canary is from ${canary}`]),
      ...(why === undefined ? [] : [words`  ${why}`]),
      ...caveats(rehearsal),
    ],
    '\n',
  );
}

function caveats({
  key,
  program,
  rootSealKeyId,
  older,
  faults = [],
  repaired = [],
  notTried = [],
  damaged = [],
}: Rehearsal): Words[] {
  return [
    ...(program === undefined ? [] : [`  the sandbox ran ${program}`]),
    ...(rootSealKeyId === undefined ? [] : [`  a restore also needs the earlier seal key ${rootSealKeyId}: keep it`]),
    ...(older === undefined ? [] : [`  older backup ${older.result}: ${nameOf(older.key)}`]),
    ...repaired.map((each) => `  no longer damaged: ${nameOf(each)}`),
    ...faults.map((fault) => words`  ${toned('bad', 'does not work:')} ${describePartFault(fault)}`),
    ...notTried.map((what) => words`  not tried: ${what}`),
    ...damaged.filter((other) => other !== key).map((newer) => `  ${newer} is newer, and damaged`),
  ];
}
