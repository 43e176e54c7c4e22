/**
 * An auth method that was enabled again has a new accessor. Aliases, templated policies and login enforcements still
 * have the old one, so its logins get new entities, to which none of that applies.
 */
import type { Dependents, IdentityAlias } from '../../../api/recovered-items.ts';
import { forEachConcurrently } from '../../../base/concurrently.ts';
import { namesWord } from '../../../policies/policy-text.ts';
import { BAO } from '../../../printed/bao.ts';
import type { Caution, Defect } from '../../common/cautions.ts';
import { leadingNames, printableName } from '../../common/names.ts';
import { ignoreForbidden } from '../../live/permissions.ts';
import { requestServer } from '../../live/requests.ts';
import type { ItemTarget } from '../kind.ts';
import { mayList, readInNamespace, requestLive } from '../requests.ts';

/** The live auth method, and the backup's. */
interface Succession {
  readonly target: ItemTarget;
  readonly dependents: Dependents;
  readonly accessor: string;
}

/**
 * For `ItemKind.cautionsOf`: what hung on the backup's auth method, if the live one is another.
 * @param concerns whether a login with the roles that are written can have an alias of this name
 */
export async function cautionsOfMethod(
  target: ItemTarget,
  concerns: (alias: string) => boolean = () => true,
): Promise<Caution[]> {
  const { there, found } = target;
  if (target.isOwn === true || there === undefined) return [];
  const intro = `${target.namespace}${target.mount} is not the auth method of the backup`;
  const dependents = found?.dependents;
  if (dependents?.accessor === undefined) {
    const text = `${intro}, and the backup executor could not read which identities and policies depend on that one`;
    return [{ text, endsRestriction: true }];
  }
  const succession = { target, dependents, accessor: there.accessor ?? '' };
  const cautions = [
    ...(await ofAliases(succession, concerns)),
    ...(await ofPolicies(succession)),
    ...(await ofEnforcements(succession)),
  ];
  const accessors = { text: `${intro}: its accessor is ${succession.accessor}, not ${dependents.accessor}` };
  return cautions.length === 0 ? [] : [accessors, ...cautions];
}

async function ofAliases(succession: Succession, concerns: (alias: string) => boolean): Promise<Caution[]> {
  const { aliases = [], unreadAliases = 0 } = succession.dependents;
  const lost = new Set(aliases.filter(({ name }) => concerns(name)));
  await forEachConcurrently(lost, async (alias) => {
    if (await isLinked(succession, alias)) lost.delete(alias);
  });
  const cautions: Caution[] = [];
  for (const [of, group] of Map.groupBy(lost, (alias) => alias.of))
    cautions.push(...describeLost(succession, of, group, await mayList(succession.target, `identity/${of}/name/`)));
  const unread = { text: `${unreadAliases} further aliases were not checked for restrictions`, endsRestriction: true };
  return unreadAliases === 0 ? cautions : [...cautions, unread];
}

/** The cautions about lost aliases: one for all, and one for each alias that has a restriction. */
function describeLost(
  { target, accessor }: Succession,
  of: IdentityAlias['of'],
  lost: readonly IdentityAlias[],
  isShown: boolean,
): Caution[] {
  const move = (alias: Pick<IdentityAlias, 'id' | 'name' | 'ownerId'>): string =>
    BAO.moveAlias({ ...target, ...alias, of, accessor });
  const owners = [...new Set(lost.map(({ ownerName }) => ownerName))];
  const count = `${owners.length} ${owners.length === 1 ? of : { entity: 'entities', group: 'groups' }[of]}`;
  const anyAlias = move({ id: 'ALIAS-ID', name: 'NAME', ownerId: 'GROUP-ID' });
  const all = `its logins no longer reach ${count}${leadingNames(owners, () => isShown)}. For each, run: ${anyAlias}`;
  const restricted = lost.flatMap(({ restriction, ...alias }) => {
    if (restriction === undefined) return [];
    return isShown
      ? printableName(
          `the ${of} ${alias.ownerName} ${restriction}, and that would not hold. To keep it: ${move(alias)}`,
        )
      : `one ${of} has a restriction that would not hold. A token that may list identity/${of}/name/ sees which`;
  });
  return [{ text: all }, ...restricted.map((text) => ({ text, endsRestriction: true }))];
}

/** Whether its owner has such an alias with the new accessor. */
async function isLinked({ target, accessor }: Succession, { of, name, ownerId }: IdentityAlias): Promise<boolean> {
  const body = { alias_name: name, alias_mount_accessor: accessor };
  const owner = await requestServer(target.live, 'POST', `${target.namespace}identity/lookup/${of}`, { body }).catch(
    ignoreForbidden,
  );
  return owner?.['id'] === ownerId;
}

async function ofPolicies({ target, dependents }: Succession): Promise<Caution[]> {
  const cautions: Caution[] = [];
  for (const { name, word, restricts } of dependents.policies ?? []) {
    const live = await readInNamespace(target, `sys/policies/acl/${name}`);
    if (live !== 'unknown' && !namesWord(String(live?.['policy']), word)) continue;
    const which =
      live === 'unknown' && !(await mayList(target, 'sys/policies/acl/'))
        ? 'a policy'
        : `the policy ${printableName(name)}`;
    const effect = restricts ? 'grant and deny nothing' : 'grant nothing';
    cautions.push({
      text: `${which} has the old accessor in templates, which ${effect}. Replace it there`,
      endsRestriction: restricts,
    });
  }
  return cautions;
}

async function ofEnforcements({ target, dependents, accessor }: Succession): Promise<Caution[]> {
  const cautions: Caution[] = [];
  for (const name of dependents.enforcements ?? []) {
    const live = await readInNamespace(target, `identity/mfa/login-enforcement/${name}`);
    if (live !== 'unknown' && [live?.['auth_method_accessors']].flat().includes(accessor)) continue;
    const which = live === 'unknown' ? 'a login enforcement' : `the login enforcement ${printableName(name)}`;
    const text = `${which} demands MFA only of the old accessor. Put the new one into its auth_method_accessors`;
    cautions.push({ text, endsRestriction: true });
  }
  return cautions;
}

/**
 * For `ItemKind.defectsOf`: reports an auth method that was enabled again and has no config. It refuses every login
 * until it is configured.
 */
export async function defectsOfMethod(target: ItemTarget): Promise<Defect[]> {
  if (target.isOwn === true || target.found?.dependents?.hasConfig === false) return [];
  if ((await requestLive(target, 'GET', 'config')) !== undefined) return [];
  const path = target.namespace + target.mount;
  const hint = `It does not come back from a backup. Write ${path}config as before: the roles need nothing more.`;
  return [{ text: `${path} has no config, so every login fails`, hint }];
}
