/** The other ways back for what a partial restore refuses. */
import { engineOf } from '../../../api/kv-engine.ts';
import type { Loss, LostMount } from '../../../api/named-loss.ts';
import type { Words } from '../../../base/words.ts';
import type { MergeObstacle } from '../../../merge/draft.ts';
import type { MergeSides, PlacedMount } from '../../../merge/inventory.ts';
import { lossAt } from '../../../recovery/ways/loss-at.ts';
import { describeWaysBack, listWaysBack, type WayReader } from '../../../ways-back/describe.ts';

/** The lines with the ways back that some obstacles leave open. */
export function offerWaysPast(obstacles: readonly MergeObstacle[], sides: MergeSides, reader: WayReader): Words[] {
  const { servers, source } = reader;
  const losses = obstacles.flatMap((obstacle) => lossBehind(obstacle, sides) ?? []);
  // A Job does not know the namespace of its user.
  const isInChild = ({ path }: Loss): boolean => sides.backup.root.children.some((each) => path.startsWith(each.path));
  const from = { ...source, isFromRoot: source.userNamespace === undefined && losses.some(isInChild) };
  const [only] = losses;
  // Only there is a second way still open: a reset that the user has not tried.
  const isInside = obstacles.length === 1 && obstacles[0]?.reason === 'InsideOf';
  return only && isInside ? [describeWaysBack(only, servers, from)] : listWaysBack(losses, servers, from);
}

function lossBehind(obstacle: MergeObstacle, sides: MergeSides): Loss | undefined {
  const { path, reason } = obstacle;
  if (reason === 'OwnSeal') return { kind: 'stored', path };
  if (reason === 'Taken') {
    const isPolicy = obstacle.by.kind === 'policy' || obstacle.by.kind === 'passwordPolicy';
    return isPolicy ? { kind: 'item', path, isChanged: true } : undefined;
  }
  if (reason === 'InsideOf') return lossInside(path, obstacle.outer, sides);
  const loss = reason === 'Irreplaceable' ? lossInside(path, path, sides) : undefined;
  return loss?.kind === 'folder' ? loss : undefined;
}

/** @param outer the path of a mount, or of a namespace that the live data does not have */
function lossInside(path: string, outer: string, sides: MergeSides): Loss {
  const mount = sides.backup.mounts.values().find((each) => each.path === outer);
  if (mount !== undefined) return lossAt(asLostMount(mount, sides), path.slice(outer.length));
  const isTaken = sides.live.mounts.values().some((each) => each.path === `${outer}sys/`);
  return { kind: 'single', path, lostNamespace: { path: outer, state: isTaken ? 'replaced' : 'gone' } };
}

function asLostMount({ path, table, row }: PlacedMount, { live }: MergeSides): LostMount {
  const before = table === 'auth' ? 'auth/' : '';
  const mount = before + row.path;
  const isTaken = live.mounts.values().some((each) => each.path === path);
  const ifOther = isTaken ? 'replaced' : 'gone';
  return {
    namespace: path.slice(0, -mount.length),
    mount,
    type: before + row.type,
    engine: engineOf(row),
    state: live.mounts.has(row.uuid) ? 'exists' : ifOther,
  };
}
