/** Compares the named mounts that still exist with the backup, entry by entry. */
import { createHash } from 'node:crypto';
import { isSameJson } from '../base/json.ts';
import { readInStep } from '../reader/in-step.ts';
import { decodeKeyPart } from '../reader/namespace-storage.ts';
import type { Draft } from './draft.ts';
import type { MergeSides, PlacedMount } from './inventory.ts';
import { hasOtherPassword, irreplaceableIn } from './irreplaceable.ts';
import { partOf } from './parts.ts';
import { itemOfMount, lastingParts, takeMount } from './plan-mounts.ts';
import { type MergeSources, surveyedSnapshot } from './sources.ts';

/** Plans those that differ. It refuses one that is not named to be reset, or would lose a key or a revocation. */
export async function planPutBack(draft: Draft, sources: MergeSources): Promise<void> {
  const comparisons = draft.existing.map((mount) => new MountComparison(draft, mount));
  const byPart = new Map(comparisons.flatMap((each) => lastingParts(each.mount).map((part) => [part, each] as const)));
  const pick = (key: string, value: Buffer): Buffer | undefined => (byPart.has(partOf(key)) ? value : undefined);
  const backup = surveyedSnapshot(draft.sides.backup, sources.backup, pick);
  const live = surveyedSnapshot(draft.sides.live, sources.live, pick);
  /** An entry of one snapshot, whose other value comes next if the other snapshot has it too. */
  let last: { readonly key: string; readonly values: (Buffer | undefined)[] } | undefined;
  const compareLast = (): void =>
    last && byPart.get(partOf(last.key))?.add(last.key, { backup: last.values[0], live: last.values[1] });
  await readInStep([backup, live], {
    shared: () => undefined,
    own(side, key, value) {
      if (last?.key !== key) {
        compareLast();
        last = { key, values: [] };
      }
      last.values[side] = Buffer.from(value);
    },
  });
  compareLast();
  for (const comparison of comparisons) comparison.end();
}

class MountComparison {
  readonly mount: PlacedMount;
  readonly #draft: Draft;
  readonly #counts = { disappearing: 0, changed: 0, returning: 0 };
  readonly #lost = { key: [] as string[], revocation: [] as string[] };
  readonly #passwords: string[] = [];
  readonly #digest = createHash('sha256');

  constructor(draft: Draft, mount: PlacedMount) {
    this.#draft = draft;
    this.mount = mount;
  }

  add(key: string, values: MergeSides<Buffer | undefined>): void {
    const { backup, live } = this.#draft.sides;
    if (values.live === undefined) return void (this.#counts.returning += 1);
    const old = values.backup && backup.plaintext(key, values.backup);
    // A live entry that is damaged holds nothing, and may be the reason for this restore.
    const current = live.keyring.decrypt(key, values.live) ?? values.live;
    if (old?.equals(current) === true) return;
    this.#digest.update(values.live);
    this.#addDifference(decodeKeyPart(key.slice(this.mount.folder.length)), current, old);
  }

  end(): void {
    const draft = this.#draft;
    const mount = this.mount;
    const twin = draft.sides.live.mounts.get(mount.row.uuid);
    const hasOtherTuning = !isSameJson(mount.row, twin?.row);
    if (!hasOtherTuning && Object.values(this.#counts).every((count) => count === 0)) return;
    const irreplaceable = (['key', 'revocation'] as const).filter((what) => this.#lost[what].length > 0);
    for (const what of irreplaceable)
      draft.obstacles.push({ path: mount.path, reason: 'Irreplaceable', what, entries: this.#lost[what] });
    if (irreplaceable.length === 0 && !draft.mayReset(mount))
      draft.obstacles.push({ path: mount.path, reason: 'StillExists' });
    takeMount(draft, mount);
    const digest = this.#digest.update(JSON.stringify(twin?.row)).digest('hex').slice(0, 16);
    const putBack = {
      ...this.#counts,
      hasOtherTuning,
      digest,
      ...(this.#passwords.length > 0 && { passwords: this.#passwords }),
    };
    draft.list({ ...itemOfMount(draft, mount), putBack });
  }

  #addDifference(name: string, current: Buffer, old: Buffer | undefined): void {
    this.#counts[old === undefined ? 'disappearing' : 'changed'] += 1;
    for (const what of irreplaceableIn(this.mount.row.type, name, current, old)) this.#lost[what].push(name);
    if (hasOtherPassword(this.mount.row.type, current, old)) this.#passwords.push(name);
  }
}
