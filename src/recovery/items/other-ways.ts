/** The ways back for the items that a plan cannot bring. */
import type { Loss, PlaceState } from '../../api/named-loss.ts';
import type { Words } from '../../base/words.ts';
import { pathInMount } from '../kinds/kinds.ts';
import type { LiveServer } from '../live/server.ts';
import { lossAt } from '../ways/loss-at.ts';
import { offerWaysBack, type SourcedFlags } from '../ways/offers.ts';
import type { ItemDestination } from './destination.ts';
import type { Planned } from './outcome.ts';
import { pathIn } from './plan.ts';

type Plan = Pick<Planned, 'found' | 'destination' | 'plan' | 'maySee'>;

/** What has become of the backup's mount, if that is the destination. */
export function stateOf({ action, isOwn }: ItemDestination): PlaceState {
  if (action === 'enable') return 'gone';
  return isOwn === true ? 'exists' : 'replaced';
}

/** The ways back for the first item that no write brings; undefined if there is none, or with `--to`. */
export async function findOtherWays(live: LiveServer, plan: Plan, flags: SourcedFlags): Promise<Words | undefined> {
  const loss = flags.to === undefined ? firstLeftOut(plan) : undefined;
  return loss && offerWaysBack(live, loss, plan.found, flags);
}

function firstLeftOut({ found, destination, plan, maySee }: Plan): Loss | undefined {
  // After this run, a mount that was gone is another one.
  const within = { ...found, state: destination.isOwn === true ? 'exists' : 'replaced' } as const;
  const behind = plan.find((item) => item.comparison?.isBehind === true && maySee(pathInMount(item)));
  if (behind !== undefined) return { kind: 'key-versions', path: pathIn(found, behind), within };
  const unknown = found.unreadable.filter(({ path }) => maySee(path)).map(({ path }) => lossAt(within, path));
  return unknown.find(({ kind }) => kind === 'stored');
}
