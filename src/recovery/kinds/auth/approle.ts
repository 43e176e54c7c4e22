/** Roles of AppRole. The body of a role has its role ID too, so one request writes both. */
import { ROLES } from '../../../archive/lasting-entries.ts';
import type { Values } from '../../../archive/opened-backup.ts';
import { Failure } from '../../../base/failure.ts';
import { LOCKED_USERS_PATH, readLockedUsers } from '../../../openbao/locked-users.ts';
import { isRefusedFor } from '../../../openbao/refusal.ts';
import { BAO } from '../../../printed/bao.ts';
import type { Defect } from '../../common/cautions.ts';
import { differingFields, withoutFields } from '../../common/fields.ts';
import type { Item, ItemComparison, ItemKind, ItemTarget } from '../kind.ts';
import { compareKnown } from '../known-fields.ts';
import { requestLive } from '../requests.ts';
import { compareFields, listRoles, readRole, unreturnedFields } from '../role-fields.ts';
import { cautionsOfMethod } from './dependents.ts';
import { AUTH_ROLE, replacingBody, settingsOf } from './role.ts';
import { cautionsOfPolicies, defectsOfPolicies } from './role-policies.ts';

const ROLE_ID = '/role-id';
/**
 * The field that only a new role takes. A server refuses it for a role that exists, even with the value that it has.
 */
const FIXED = 'local_secret_ids';

function storedSettings(stored: Values): Values {
  // The HMAC key is new in a recovered role, which is why its old secret IDs do not work.
  const role = withoutFields(stored, ['hmac_key', 'lower_case_role_name', 'secret_id_prefix']);
  return settingsOf({ ...role, [FIXED]: stored.secret_id_prefix === 'secret_id_local/' });
}

async function readLive(target: ItemTarget, name: string): Promise<Values | undefined> {
  const role = await requestLive(target, 'GET', ROLES + name);
  return role && settingsOf({ ...role, ...(await requestLive(target, 'GET', ROLES + name + ROLE_ID)) });
}

/** Whether an item is a copy whose original still has the role ID. No two roles of an auth method can share one. */
async function isBesideOriginal(
  target: ItemTarget,
  { name, nameInBackup = name, content }: Item<Values>,
): Promise<boolean> {
  if (nameInBackup === name) return false;
  return (await requestLive(target, 'GET', ROLES + nameInBackup + ROLE_ID))?.role_id === content.role_id;
}

async function compareRole(target: ItemTarget, item: Item<Values>): Promise<ItemComparison> {
  const live = await readLive(target, item.name);
  const isCopy = await isBesideOriginal(target, item);
  const wanted = settingsOf({ ...item.content, ...(isCopy && { role_id: live?.role_id }) });
  const comparison = compareFields(live, wanted, ['role_id']);
  const { details = [] } = comparison;
  if (live !== undefined && differingFields(live, wanted).includes(FIXED))
    return { state: 'taken', details: [...details, `${FIXED} can be set only when a role is created`] };
  if (!isCopy || comparison.state === 'same') return comparison;
  const own = `It has a role ID of its own, since ${item.nameInBackup} still has that of the backup.`;
  return { ...comparison, details: [...details, own] };
}

/** For `catch`: explains the refusal of a role ID that another role has. */
function explainRoleId(error: unknown, target: ItemTarget, name: string): never {
  if (!isRefusedFor(error, 'role-id-in-use')) throw error;
  throw new Failure('config', `another role of the auth method has the role ID of ${name}`, {
    hint:
      'Give that role another role ID, and run the command again. ' +
      `Or add --file, remove role_id from the file, and write it: ${BAO.writeAppRole(target)}`,
  });
}

/** The roles whose clients have retried with an old secret ID. A lockout refuses a new secret ID too. */
async function findLockedRoles(target: ItemTarget, items: readonly Item<Values>[]): Promise<Defect[]> {
  const { live, namespace, there } = target;
  const locked = await readLockedUsers(live.node, { ...live, namespace });
  const accessor = there?.accessor ?? 'ACCESSOR';
  if (locked === undefined) {
    return [
      { text: `not checked whether a role is locked out: ${LOCKED_USERS_PATH} could not be read`, isUnchecked: true },
    ];
  }
  const roleIds = new Set(locked.flatMap((each) => (each.accessor === accessor ? each.username : [])));
  return items
    .filter(({ content }) => roleIds.has(String(content['role_id'])))
    .map(({ name }) => ({
      text: `the role ${name} is locked out after failed logins`,
      hint: `Give its clients a new secret ID, and then unlock it: ${BAO.unlockRole({ ...target, accessor, name })}`,
    }));
}

/** Roles for machines that log in with a role ID and a secret ID. */
export const appRole: ItemKind<Values> = {
  ...AUTH_ROLE,
  noun: ['AppRole role', 'AppRole roles'],
  types: ['auth/approle'],
  parts: [ROLE_ID],
  limitsOf: ({ name: own, content }, { state, isOnly, ...target }) => {
    if (state !== 'missing' || content['bind_secret_id'] === false) return undefined;
    const role = { ...target, name: isOnly ? own : 'NAME', accessor: target.there?.accessor ?? 'ACCESSOR' };
    return [
      `Secret IDs do not come back with a deleted role. Create new ones with: ${BAO.createSecretId(role)}`,
      `A client that retries with an old one locks the role out. Once it has a new one: ${BAO.unlockRole(role)}`,
    ];
  },
  list: (source) => listRoles(source, storedSettings),
  read: async (source, name) => {
    const role = {
      ...(await readRole(source, ROLES + name)),
      ...(await readRole(source, ROLES + name + ROLE_ID)),
    };
    return role[FIXED] === true ? role : withoutFields(role, [FIXED]);
  },
  lostFields: (source, name, listed) => unreturnedFields(source, withoutFields(listed, ['role_id']), ROLES + name),
  compare: (target, item) =>
    compareKnown(target, `${ROLES}any`, item.content, (content) => compareRole(target, { ...item, content })),
  cautionsOf: async (target, items) => {
    const roleIds = new Set(items.map(({ content }) => content['role_id']));
    const ofMethod = await cautionsOfMethod(target, (alias) => roleIds.has(alias));
    return [...ofMethod, ...(await cautionsOfPolicies(target, items))];
  },
  defectsOf: async (target, items) => [
    ...(await defectsOfPolicies(target, items)),
    ...(await findLockedRoles(target, items)),
  ],
  write: async (target, item, { found }) => {
    const { name, content } = item;
    const leftOut = [...((await isBesideOriginal(target, item)) ? ['role_id'] : []), ...(found ? [FIXED] : [])];
    const body = withoutFields(replacingBody(content, found), leftOut);
    await requestLive(target, 'POST', ROLES + name, body).catch((error: unknown) => explainRoleId(error, target, name));
  },
};
