/** Deletes backups that a person has named, with the safeguards and checks of retention. */
import { about, nameOf } from '../../../archive/backup-names.ts';
import { manifestKey } from '../../../archive/keys.ts';
import { Failure } from '../../../base/failure.ts';
import { words } from '../../../base/words.ts';
import type { Kept, RetentionPlan } from '../../../history/retention.ts';
import type { KeepReason } from '../../../history/retention-reasons.ts';
import { LIST_COMMAND } from '../../../printed/executor.ts';
import { previewPlan } from '../../maintenance/plan.ts';
import { planRefusal } from '../../maintenance/refusals.ts';
import type { Catalogue } from '../../repository/catalogue.ts';
import { resolveShortId } from '../../repository/find-by-id.ts';
import { LATEST } from '../../repository/select.ts';
import { prune, type PruneInput, type PruneResult } from './prune.ts';

/** What {@link deleteChosen} works with. */
export interface ChosenInput extends PruneInput {
  /** The IDs or keys of the backups. */
  readonly names: readonly string[];
  /** Asks for consent, and rejects without it. It is not called in a dry run. */
  readonly ask: (keys: readonly string[]) => Promise<void>;
}

/** The result of a deletion. `failure` is set if a backup has become one that must stay while the person was asked. */
export type ChosenResult = PruneResult & { readonly failure: Failure | undefined };

/**
 * Asks, plans again, and deletes. Nothing is deleted unless the newest backup passes its verification, or another does
 * that is not among the named ones.
 * @throws {Failure} `config` if one of the backups has to stay, `object-missing`, or that of the store
 */
export async function deleteChosen(input: ChosenInput): Promise<ChosenResult> {
  const { repository, names, signal } = input;
  if (names.includes(LATEST)) throw new Failure('config', 'the latest backup is never deleted', { hint: NEWER_FIRST });
  const chosen = new Set<string>();
  for (const name of names) chosen.add(await resolveShortId(repository, name.replace(/^\/+/, ''), signal));
  // The safeguards of retention apply only with a limit. The choice then takes its place.
  const policy = { ...input.policy, maxCount: 1, ambiguousMaxAge: undefined, chosen };
  const catalogue = await repository.list(signal);
  const preview = previewPlan({ ...input, policy, catalogue });
  const refusal = refusalOf(preview, chosen, catalogue);
  if (refusal !== undefined) throw refusal;
  if (!input.dryRun) await input.ask([...chosen].sort());
  const done = await prune({ ...input, policy });
  return { ...done, failure: refusalOf(done, chosen, catalogue) };
}

const NEWER_FIRST = 'Make a newer backup first.';
const ACCEPT = words`It stays until its period ends, or you accept a later backup. To see what it has: ${LIST_COMMAND}`;

/** What ends a reason to keep a backup. The others end when older backups are deleted. */
const WAYS_ON: Readonly<Partial<Record<KeepReason, Failure['hintWords']>>> = {
  Verified: NEWER_FIRST,
  Newest: NEWER_FIRST,
  NoneVerified: NEWER_FIRST,
  Restored: NEWER_FIRST,
  MayBeRestored: NEWER_FIRST,
  Pinned: 'Remove its pin first.',
  Held: ACCEPT,
  LostData: ACCEPT,
  BeforeLoss: ACCEPT,
};

/** The failure for the first chosen backup that a plan does not delete. */
function refusalOf(plan: RetentionPlan, chosen: ReadonlySet<string>, { unusable }: Catalogue): Failure | undefined {
  const kept = plan.keep.find(({ key }) => chosen.has(key));
  if (kept !== undefined) return planRefusal(plan) ?? mustStay(kept);
  const [other] = chosen.difference(new Set(plan.delete.map(({ key }) => key)));
  if (other === undefined) return undefined;
  const damaged = unusable.find(({ key, reason }) => key === other && reason === 'damaged');
  if (damaged !== undefined)
    return new Failure('object-missing', words`a damaged backup was not deleted: ${damaged.failure.words}`, {
      hint:
        "prune deletes only a backup that fits its manifest. Delete these two objects with the store's own tools:\n" +
        `  ${other}\n  ${manifestKey(other)}`,
    });
  return new Failure('object-missing', about(other, 'was not deleted: it is no backup with a valid manifest here'), {
    hint: words`To see the backups that are there: ${LIST_COMMAND}`,
  });
}

function mustStay({ key, because, reasons: [reason = 'Newest'] }: Kept): Failure {
  const why = reason === 'Verified' ? 'was named, but it is the newest' : because;
  return new Failure('config', `backup ${nameOf(key)} stays: it ${why}`, {
    hint: WAYS_ON[reason] ?? 'It is needed as long as the backups before it are kept.',
  });
}
