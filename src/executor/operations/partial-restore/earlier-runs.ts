/** Reads from the store what earlier partial restores have done to these servers. */
import { shortEngineId } from '../../../archive/engine-list.ts';
import { asFailure } from '../../../base/failure.ts';
import { shareAddress } from '../../../history/addresses.ts';
import { type PartialRecord, partialRunSchema } from '../../../history/records.ts';
import type { EarlierRun, MergeRequest } from '../../../merge/draft.ts';
import type { MergeSides } from '../../../merge/inventory.ts';
import type { Catalogue } from '../../repository/catalogue.ts';
import type { Repository } from '../../repository/repository.ts';
import type { PartialInput } from './input.ts';

/** What the records show. */
export interface EarlierRuns extends Pick<MergeRequest, 'earlierRuns'> {
  /** Why there may have been others. */
  readonly whyUnknown?: string | undefined;
  /** The listing that has shown the records, if the store could be listed. */
  readonly catalogue?: Catalogue | undefined;
}

/** Reads the records. Never rejects, since a restore does not need the right to list. */
export async function readEarlierRuns(input: PartialInput, { backup, live }: MergeSides): Promise<EarlierRuns> {
  const { destination, cluster, signal } = input;
  if (destination === undefined) return { whyUnknown: 'this run has no store for records' };
  let catalogue: Catalogue | undefined;
  try {
    catalogue = await destination.list(signal);
    const records = await readRecords(destination, catalogue, signal);
    // A clone may share the store.
    const isOwn = ({ servers, raftAddress }: PartialRecord): boolean =>
      shareAddress(servers, cluster.addresses) ||
      live.survey.archive.members.some(({ address }) => address === raftAddress);
    const own = records.filter((record) => record !== undefined).filter(isOwn);
    return {
      catalogue,
      earlierRuns: (uuid) => own.flatMap((record) => runsIn(record, shortEngineId(uuid), backup.survey.archive.sha256)),
      whyUnknown: records.includes(undefined) ? 'the record of a partial restore cannot be read' : undefined,
    };
  } catch (error) {
    signal.throwIfAborted();
    return { catalogue, whyUnknown: `the store cannot be read (${asFailure(error).message})` };
  }
}

async function readRecords(
  store: Repository,
  { records }: Catalogue,
  signal: AbortSignal,
): Promise<(PartialRecord | undefined)[]> {
  const found: (PartialRecord | undefined)[] = [];
  for (const key of records.filter((each) => each.endsWith('.partial')).sort())
    found.push(await store.readJson(key, partialRunSchema, signal));
  return found;
}

function runsIn(
  { time, sha256, engines = [], resets = {} }: PartialRecord,
  id: string,
  restored: string,
): EarlierRun[] {
  const run = { time, isOfOtherBackup: sha256 !== restored };
  if (engines.includes(id)) return [run];
  const unconfirmedFrom = resets[id];
  return unconfirmedFrom === undefined ? [] : [{ ...run, unconfirmedFrom }];
}
