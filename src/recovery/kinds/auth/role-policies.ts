/** A role only names its policies. If one is missing, a login works, and lacks what that grants or denies. */
import type { Loss } from '../../../api/named-loss.ts';
import type { Values } from '../../../archive/opened-backup.ts';
import { forEachConcurrently } from '../../../base/concurrently.ts';
import type { Caution, Defect } from '../../common/cautions.ts';
import { stringsSchema } from '../../common/fields.ts';
import { printableName } from '../../common/names.ts';
import type { Item, ItemTarget } from '../kind.ts';
import { deniesSomething } from '../policy-text.ts';
import { readInNamespace } from '../requests.ts';

/** A policy that roles name and that the backup has, unless the live one is known to be in order. */
interface DoubtfulPolicy {
  readonly name: string;
  readonly roles: readonly string[];
  /** Whether that of the backup denies something. */
  readonly denies: boolean;
  /** `lenient`: it no longer denies anything. `unknown`: the token may not read it. */
  readonly state: 'gone' | 'lenient' | 'unknown';
}

function policiesOf({ content }: Item<Values>): string[] {
  return [content['token_policies'], content['policies']].flatMap((names) => stringsSchema.safeParse(names).data ?? []);
}

async function findDoubtful(target: ItemTarget, items: readonly Item<Values>[]): Promise<DoubtfulPolicy[]> {
  const named = Map.groupBy(
    items.flatMap((item) => [...new Set(policiesOf(item))].map((policy) => ({ policy, role: item.name }))),
    ({ policy }) => policy.toLowerCase(),
  );
  const inBackup = target.found?.dependents?.grantable?.filter(({ name }) => named.has(name)) ?? [];
  const found: DoubtfulPolicy[] = [];
  await forEachConcurrently(inBackup, async ({ name, denies }) => {
    const state = stateOf(await readInNamespace(target, `sys/policies/acl/${name}`), denies);
    if (state !== undefined) found.push({ name, denies, state, roles: named.get(name)?.map(({ role }) => role) ?? [] });
  });
  return found.toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

function stateOf(live: Values | undefined | 'unknown', denies: boolean): DoubtfulPolicy['state'] | undefined {
  if (live === 'unknown' || live === undefined) return live ?? 'gone';
  return denies && !deniesSomething(String(live['policy'])) ? 'lenient' : undefined;
}

function describe({ name, roles, denies, state }: DoubtfulPolicy): string {
  const ofRoles = roles.length === 1 ? `the role ${roles.join()}` : `${roles.length} roles`;
  const effect = denies ? 'what it denied is no longer denied' : 'logins lack what it granted';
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
    ...known.map((each) => ({ text: describe(each), endsRestriction: each.denies, losses: lossesOf(target, each) })),
    ...(unknown.length > 0 ? [unchecked] : []),
  ];
}

/** For `ItemKind.defectsOf`: the policies that are gone. One that somebody has changed is meant to be so. */
export async function defectsOfPolicies(target: ItemTarget, items: readonly Item<Values>[]): Promise<Defect[]> {
  const gone = (await findDoubtful(target, items)).filter(({ state }) => state === 'gone');
  return gone.map((each) => ({ text: describe(each), losses: lossesOf(target, each) }));
}
