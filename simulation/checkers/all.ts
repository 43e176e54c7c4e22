import { backupsResume } from './backups-resume.ts';
import type { Checker } from './checker.ts';
import { comesToRest } from './comes-to-rest.ts';
import { currentConditions } from './current-conditions.ts';
import { disksNamed } from './disks-named.ts';
import { fullOffer } from './full-offer.ts';
import { greenBackup } from './green-backup.ts';
import { greenStatus } from './green-status.ts';
import { keptDate } from './kept-date.ts';
import { lastBeforeLoss } from './last-before-loss.ts';
import { lastCopy } from './last-copy.ts';
import { lastKey } from './last-key.ts';
import { latest } from './latest.ts';
import { noAlarm } from './no-alarm.ts';
import { noBusyLoop } from './no-busy-loop.ts';
import { noCrash } from './no-crash.ts';
import { oldBackupsNamed } from './old-backups-named.ts';
import { oldDisk } from './old-disk.ts';
import { oneCluster } from './one-cluster.ts';
import { quietLoss } from './quiet-loss.ts';
import { reachesHealth } from './reaches-health.ts';
import { ready } from './ready.ts';
import { retention } from './retention.ts';
import { rollBack } from './roll-back.ts';
import { sameVerdict } from './same-verdict.ts';

/** Every invariant. */
export const CHECKERS: readonly Checker[] = [
  ...[noCrash, noBusyLoop, ready, rollBack, oneCluster, oldDisk, disksNamed, lastCopy, fullOffer, lastKey, retention],
  ...[lastBeforeLoss, keptDate, latest, greenBackup, quietLoss, greenStatus, sameVerdict, oldBackupsNamed],
  ...[currentConditions, noAlarm, backupsResume, reachesHealth, comesToRest],
];
