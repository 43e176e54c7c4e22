/** Reads from the store what earlier partial restores have done to these servers. */
import { shortEngineId } from '../../../archive/engine-list.ts';
import { shareAddress } from '../../../history/addresses.ts';
import { type PartialRecord, partialSchema } from '../../../history/records.ts';
import type { MergeRequest } from '../../../merge/draft.ts';
import type { MergeSides } from '../../../merge/inventory.ts';
import type { Catalogue } from '../../repository/catalogue.ts';
import type { Repository } from '../../repository/repository.ts';
import type { PartialInput } from './input.ts';

/** What the records show. */
export interface EarlierRuns extends Pick<MergeRequest, 'restoredAt'> {
  /** The listing that has shown the records, if the store could be listed. */
  readonly catalogue?: Catalogue | undefined;
}

/** Reads the records. Never rejects, since a restore does not need the right to list. */
export async function readEarlierRuns(input: PartialInput, { backup, live }: MergeSides): Promise<EarlierRuns> {
  const { destination, cluster, signal } = input;
  if (destination === undefined) return {};
  let catalogue: Catalogue | undefined;
  try {
    catalogue = await destination.list(signal);
    const records = await readRecords(destination, catalogue, signal);
    // A clone may share the store.
    const isOwn = ({ servers, raftAddress }: PartialRecord): boolean =>
      shareAddress(servers, cluster.addresses) ||
      live.survey.archive.members.some(({ address }) => address === raftAddress);
    const own = records
      .filter((record) => record !== undefined)
      .filter((record) => record.sha256 === backup.survey.archive.sha256 && isOwn(record));
    return {
      catalogue,
      restoredAt: (uuid) => own.findLast(({ engines }) => engines.includes(shortEngineId(uuid)))?.time,
    };
  } catch {
    signal.throwIfAborted();
    return { catalogue };
  }
}

async function readRecords(
  store: Repository,
  { records }: Catalogue,
  signal: AbortSignal,
): Promise<(PartialRecord | undefined)[]> {
  const found: (PartialRecord | undefined)[] = [];
  for (const key of records.filter((each) => each.endsWith('.partial')).sort())
    found.push(await store.readJson(key, partialSchema, signal));
  return found;
}
