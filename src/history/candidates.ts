/**
 * Lists the candidates for a person to choose from while `latest` is in doubt: the backups that may have the live data,
 * each with what choosing it would lose.
 */
import { type Candidate, IS_LATEST } from '../api/candidates.ts';
import type { DoubtReason } from '../api/report.ts';
import { nameOf } from '../archive/backup-names.ts';
import { parseObjectKey } from '../archive/keys.ts';
import { firstNames } from '../base/first-names.ts';
import { formatTime } from '../base/units.ts';
import { isFromElsewhere } from './addresses.ts';
import type { ListedBackup } from './backup.ts';
import { hasSecrets } from './counts.ts';
import { type Break, type History, type Restore, restoredKey, timeOfRestore } from './history.ts';
import { byFinish } from './latest.ts';
import { advisedBackup, listLosses, oncePerEngine } from './losses.ts';
import { continues, isOtherLog, sharesNoMember } from './raft-log.ts';
import { type Doubt, type LatestVerdict } from './verdict.ts';

/** A candidate before it is compared with the others. */
interface Option {
  readonly key: string;
  /** The backup with that key. Undefined for a snapshot file, and for a backup that this folder does not have. */
  readonly backup: ListedBackup | undefined;
  /** The reasons why the backup is a candidate, as phrases for people. */
  readonly about: readonly string[];
  /**
   * Whether the backup is a rival of `latest`: the newest backup of other servers or of another cluster. Each of two
   * rivals may have data that the other lacks.
   */
  readonly isRival: boolean;
  /** Whether the backup may have been made after `latest`, and dated by a wrong clock. */
  readonly isMisdated: boolean;
}

/** One reason why a backup is a candidate. */
type Reason = Pick<Option, 'key'> & Partial<Pick<Option, 'isRival' | 'isMisdated'>> & { readonly about: string };

type VerdictWithLatest = LatestVerdict & { readonly latest: ListedBackup };

/** The phrase that says why the alternative of a doubt may be right, for doubts that no break or restore has caused. */
const ABOUT: Readonly<Partial<Record<DoubtReason, string>>> = {
  OtherOrigin: 'the newest backup with another origin',
  Misdated: 'stored later than the newest backup and further in the Raft log, but dated earlier',
  Unusable: 'dated in the future, but it may have been made last',
};

/** How many lost engines are named for one candidate. The command `list` shows all of them. */
const NAMED_LOSSES = 10;

/**
 * Returns all candidates, newest first.
 * @param further doubts about the dates of backups, which the verdict does not contain
 */
export function findCandidates(
  history: History,
  verdict: VerdictWithLatest,
  further: readonly (Pick<Doubt, 'alternative'> & { readonly reason: DoubtReason })[] = [],
): Candidate[] {
  const { latest } = verdict;
  const reasons: Reason[] = [
    { key: latest.key, about: `${IS_LATEST}${hasSecrets(latest) === false ? ', and it has no secrets' : ''}` },
    ...verdict.restores.flatMap((restore) => {
      const key = restoredKey(history.backups, restore);
      const { servers = restore.addresses } = restore;
      const where =
        servers && isFromElsewhere(latest, servers) ? ', which is not where the newest backup was read from' : '';
      return key === undefined ? [] : { key, about: `restored ${describeRestore(restore)}${where}` };
    }),
    ...beforeLosses(verdict),
    ...findRivals(history, verdict).map((rival) => ({ ...rival, isRival: true })),
    ...[...verdict.doubts, ...further].flatMap(({ reason, alternative: key }) =>
      key === undefined || ABOUT[reason] === undefined
        ? []
        : {
            key,
            about: ABOUT[reason],
            isRival: reason === 'OtherOrigin',
            isMisdated: reason !== 'OtherOrigin',
          },
    ),
  ];
  const options = [...Map.groupBy(reasons, ({ key }) => key)].map(([key, all]): Option => ({
    key,
    backup: history.backups.find((backup) => backup.key === key),
    about: [...new Set(all.map(({ about }) => about))],
    isRival: all.some(({ isRival }) => isRival),
    isMisdated: all.some(({ isMisdated }) => isMisdated),
  }));
  return options
    .map((option) => toCandidate(option, latest, describeLosses(option, options, history, verdict)))
    .sort((a, b) => (b.time ?? '').localeCompare(a.time ?? ''));
}

/** Converts a backup into a candidate for a report. */
export function toCandidate(
  { key, backup, about }: Pick<Option, 'key' | 'backup' | 'about'>,
  latest: ListedBackup,
  loses: readonly string[],
): Candidate {
  const name = nameOf(key, latest.key);
  return {
    key,
    ...(name !== key && { id: name }),
    time: (backup?.started ?? parseObjectKey(key)?.time)?.toISOString(),
    servers: backup && memberNodeIds(backup),
    address: backup?.source?.address,
    about: about.join('; '),
    loses: [...loses],
  };
}

/** Returns the node IDs of the servers that made a backup, if its manifest names them. */
export function memberNodeIds({ raft: { members } }: ListedBackup): string[] | undefined {
  return members?.map((member) => member.replace(/@[^@]*$/, ''));
}

function describeRestore(restore: Restore): string {
  const servers = restore.servers ?? restore.addresses;
  const into = servers === undefined ? 'servers that were not recorded' : firstNames(servers, 3);
  return `at ${formatTime(new Date(timeOfRestore(restore)))} into ${into}`;
}

const isLoss = ({ kind }: Break): boolean => kind === 'EntriesLost';

/** Returns the backups that still have data which `latest` has lost. */
function beforeLosses({ against, latest, lineage }: VerdictWithLatest): Reason[] {
  const losses = against.filter(isLoss);
  const holders = losses.flatMap((loss) => {
    const last = advisedBackup(loss, losses, { newest: latest, lineage });
    return loss.withData.map((key) => ({ key, loss, role: roleOf(key, last, loss) }));
  });
  return [...Map.groupBy(holders, ({ key }) => key)].flatMap(([key, ofBackup]) =>
    [...Map.groupBy(ofBackup, ({ role }) => role)].map(([role, all]) => {
      const lost = oncePerEngine(all.map(({ loss }) => loss)).map(({ lacks }) => lacks);
      return { key, about: `${role} ${firstNames(lost, 2)}` };
    }),
  );
}

/** Says what a backup is to a loss. Only `last`, the newest one with any of the data, is called the last. */
function roleOf(key: string, last: string, { lastGood }: Break): string {
  if (key !== last) return 'an older backup with more of';
  return key === lastGood ? 'the last backup with' : 'the last backup with a part of';
}

/** Finds the rivals of `latest`: the newest backup of each other cluster, and of each other set of servers. */
function findRivals(
  { backups }: History,
  { latest, against, doubts, sinceDecision, predecessors }: VerdictWithLatest,
): Reason[] {
  const isAboutIdentity = against.some((each) => !isLoss(each)) || doubts.some(isOfServers);
  const chains = splitIntoChains([...new Set([...predecessors, ...(isAboutIdentity ? sinceDecision : []), latest])]);
  const heads = chains.flatMap(([head]) => (head === undefined || head.key === latest.key ? [] : head));
  const covered = new Set(heads.length === 0 ? [] : chains.flat().map(({ key }) => key));
  const named = doubts
    .filter((doubt) => isOfServers(doubt) && !covered.has(doubt.alternative ?? ''))
    .map(({ alternative = '' }) => alternative);
  return [...heads.map(({ key }) => key), ...named].map((key) => {
    const rival = backups.find((backup) => backup.key === key);
    return { key, about: RIVALS[rival ? classifyDifference(rival, latest) : 'servers'].about };
  });
}

/** The reasons of doubts about which servers are the cluster. */
const OF_SERVERS: readonly Doubt['reason'][] = ['OtherCluster', 'OtherServers', 'LogWentBack', 'SharedFolder'];

function isOfServers({ reason }: Doubt): boolean {
  return OF_SERVERS.includes(reason);
}

/** Splits backups into chains in which each backup continues the next older one. Each chain is sorted newest first. */
function splitIntoChains(backups: readonly ListedBackup[]): ListedBackup[][] {
  const chains: ListedBackup[][] = [];
  for (const backup of backups.toSorted(byFinish).reverse()) {
    const chain = chains.find((existing) => {
      const next = existing.at(-1);
      return next !== undefined && classifyDifference(backup, next) === 'log' && continues(backup, next);
    });
    if (chain === undefined) chains.push([backup]);
    else chain.push(backup);
  }
  return chains;
}

/** Returns what two rivals differ in: the cluster ID, the servers, or only the position in the Raft log. */
function classifyDifference(backup: ListedBackup, other: ListedBackup): keyof typeof RIVALS {
  if (backup.cluster.id !== other.cluster.id) return 'cluster';
  return isOtherLog(backup, other) || sharesNoMember(backup, other) ? 'servers' : 'log';
}

/** For each kind of difference, the phrases that describe a rival and the data that only this rival has. */
const RIVALS = {
  cluster: {
    about: 'the newest backup of another cluster with this name',
    loses: (name: string) => `all data of the other cluster, which ${name} has`,
  },
  servers: {
    about: 'the newest backup of other servers: one side is a clone, or the servers were built again',
    loses: (name: string) => `what was written only to the servers of ${name}`,
  },
  log: {
    about: 'the last backup before the Raft log went back, as it does on an older disk or in an exact clone',
    loses: (name: string) => `what was written only on the other side of that, which ${name} has`,
  },
} as const;

/** Describes all that a person gives up by choosing one candidate instead of the others. */
function describeLosses(
  option: Option,
  all: readonly Option[],
  history: History,
  verdict: VerdictWithLatest,
): string[] {
  const { key, backup, isRival } = option;
  const { latest, lineage, against, restores } = verdict;
  const ofRivals = all
    .filter((other) => other !== option && (other.isRival || (isRival && other.key === latest.key)))
    .map((other) => {
      const difference = backup && other.backup ? classifyDifference(backup, other.backup) : 'servers';
      return RIVALS[difference].loses(nameOf(other.key, latest.key));
    });
  const lacked = listLosses(
    against.filter((loss) => isLoss(loss) && isLackedBy(option, loss, latest)),
    { newest: backup ?? latest, lineage },
  );
  const more = lacked.length - NAMED_LOSSES;
  const ownRestore = restores.findLastIndex((restore) => restoredKey(history.backups, restore) === key);
  const loses = [
    ...lacked.slice(0, NAMED_LOSSES).map(({ what }) => what),
    ...(more > 0 ? [`data of ${more} more secrets engines, which list shows`] : []),
    ...restores.slice(ownRestore + 1).map((restore) => {
      const name = nameOf(restoredKey(history.backups, restore) ?? 'an unknown backup', latest.key);
      const unless = restore.takesOver === true ? '' : ', unless that was a test';
      return `the restore of ${name} ${describeRestore(restore)}${unless}`;
    }),
    ...ofRivals,
    ...(isRival ? [] : laterWrites(option, all, latest)),
  ];
  return loses.length > 0 ? loses : ['nothing that another candidate has'];
}

/** Whether a candidate lacks the data that a break has lost. It relies on the keys of one folder sorting by time. */
function isLackedBy({ key, isRival }: Option, { firstBad, withData }: Break, latest: ListedBackup): boolean {
  if (key === latest.key) return true;
  return !isRival && !withData.includes(key) && key >= (firstBad ?? latest.key);
}

/** Describes what the same servers have written between a candidate and the candidate with the newest data. */
function laterWrites({ key }: Option, all: readonly Option[], latest: ListedBackup): string[] {
  const newest = all.find(({ isMisdated }) => isMisdated)?.backup ?? latest;
  if (newest.key === key) return [];
  return [`all that was written after it, up to ${nameOf(newest.key)} of ${formatTime(newest.started)}`];
}
