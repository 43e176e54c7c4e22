/** A role only names its policies. If one is missing, a login works, and lacks what that grants or forbids. */
import type { Loss } from '../../../api/named-loss.ts';
import { valuesSchema } from '../../../api/recovered.ts';
import type { Values } from '../../../archive/opened-backup.ts';
import { forEachConcurrently } from '../../../base/concurrently.ts';
import { type PolicyRestriction, restrictionIn } from '../../../policies/restrictions.ts';
import type { Caution, Defect } from '../../common/cautions.ts';
import { stringsSchema } from '../../common/fields.ts';
import { printableName } from '../../common/names.ts';
import type { Item, ItemTarget } from '../kind.ts';
import { readInNamespace } from '../requests.ts';

/** A policy that roles name and that the backup has, unless the live one is known to be in order. */
interface DoubtfulPolicy {
  readonly name: string;
  readonly roles: readonly string[];
  /** Whether that of the backup restricts these roles. */
  readonly restricts: boolean;
  /** `lenient`: it now only grants. `unknown`: the token may not read it. */
  readonly state: 'gone' | 'lenient' | 'unknown';
}

/** The names of the policies that a role gives its tokens, in lower case. */
export function policiesOfRole(role: unknown): string[] {
  const { token_policies, policies } = valuesSchema.catch({}).parse(role);
  const names = [token_policies, policies].flatMap((each) => stringsSchema.safeParse(each).data ?? []);
  return [...new Set(names.map((name) => name.toLowerCase()))];
}

async function findDoubtful(target: ItemTarget, items: readonly Item<Values>[]): Promise<DoubtfulPolicy[]> {
  const named = Map.groupBy(
    items.flatMap((item) => policiesOfRole(item.content).map((policy) => ({ policy, role: item.name }))),
    ({ policy }) => policy,
  );
  const inBackup = target.found?.dependents?.grantable?.filter(({ name }) => named.has(name)) ?? [];
  const found: DoubtfulPolicy[] = [];
  await forEachConcurrently(inBackup, async ({ name, restriction }) => {
    const state = stateOf(await readInNamespace(target, `sys/policies/acl/${name}`), restriction);
    const roles = named.get(name)?.map(({ role }) => role) ?? [];
    if (state !== undefined) found.push({ name, restricts: restriction !== undefined, state, roles });
  });
  return found.toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

function stateOf(
  live: Values | undefined | 'unknown',
  restriction: PolicyRestriction | undefined,
): DoubtfulPolicy['state'] | undefined {
  if (live === 'unknown' || live === undefined) return live ?? 'gone';
  return restriction === 'limits' && restrictionIn(String(live['policy'])) === undefined ? 'lenient' : undefined;
}

function describe({ name, roles, restricts, state }: DoubtfulPolicy): string {
  const ofRoles = roles.length === 1 ? `the role ${roles.join()}` : `${roles.length} roles`;
  const effect = restricts ? 'its restrictions no longer hold' : 'logins lack what it granted';
  return printableName(
    `the policy ${name} of ${ofRoles} ${state === 'gone' ? 'is gone' : 'has changed'}, so ${effect}`,
  );
}

/** The policy as a loss. `recover` brings it back to its own namespace, which does not help a role in another. */
function lossesOf({ namespace, found }: ItemTarget, { name, state }: DoubtfulPolicy): Loss[] {
  const path = `${namespace}sys/policies/acl/${name}`;
  return namespace === found?.namespace ? [{ kind: 'item', path, isChanged: state === 'lenient' }] : [];
}

/** For `ItemKind.cautionsOf`: the policies that logins with these roles would lack. */
export async function cautionsOfPolicies(target: ItemTarget, items: readonly Item<Values>[]): Promise<Caution[]> {
  const { unknown = [], known = [] } = Object.groupBy(await findDoubtful(target, items), ({ state }) =>
    state === 'unknown' ? state : 'known',
  );
  const names = printableName(unknown.map(({ name }) => name).join(', '));
  const unchecked = {
    text: `not checked whether these policies still exist, since your token may not read them: ${names}`,
  };
  return [
    ...known.map((each) => ({ text: describe(each), endsRestriction: each.restricts, losses: lossesOf(target, each) })),
    ...(unknown.length > 0 ? [unchecked] : []),
  ];
}

/** For `ItemKind.defectsOf`: the policies that are gone. One that somebody has changed is meant to be so. */
export async function defectsOfPolicies(target: ItemTarget, items: readonly Item<Values>[]): Promise<Defect[]> {
  const gone = (await findDoubtful(target, items)).filter(({ state }) => state === 'gone');
  return gone.map((each) => ({ text: describe(each), losses: lossesOf(target, each) }));
}
