import { randomBytes } from 'node:crypto';
import { Failure } from '../../base/failure.ts';
import { matches } from '../../kube/apply.ts';
import type { Secret } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { textIn } from '../../kube/secret-value.ts';
import { ADMIN, PASSWORD } from '../../model/administrator.ts';
import { MANAGED_BY } from '../../model/names.ts';
import type { ClusterContext, ReadContext } from '../model/context.ts';
import { hasDefaultLogins } from '../model/default-logins.ts';
import type { SendToLeader } from '../model/openbao.ts';
import { findAdministrator, setUnusedPassword } from '../openbao/administrator.ts';
import { adoptSecret, createSecret } from './kept-secrets.ts';

/**
 * The password that a new cluster's administrator gets. Its Secret is created unless it exists.
 * @returns undefined if the manifest has its own logins
 * @throws {Failure} `config` for a Secret without a password
 */
export async function ensureAdminPassword(ctx: ClusterContext): Promise<string | undefined> {
  if (!hasDefaultLogins(ctx.cluster)) return undefined;
  const password = passwordIn((await adopt(ctx)) ?? (await generate(ctx)));
  if (password !== undefined) return password;
  throw new Failure('config', `Secret ${ctx.names.admin}: ${PASSWORD} is missing or empty`, {
    hint: 'Put the password of the first administrator there, or delete the Secret to let the operator generate one.',
  });
}

/**
 * Until the first login, keeps the administrator's password that of the Secret, and recreates a Secret that is missing.
 * That also holds after the restore of a backup from before that login. Afterwards the password is the user's own.
 * @returns whether that login is still to come
 */
export async function keepAdministrator(ctx: ClusterContext, send: SendToLeader): Promise<boolean> {
  const { operator, cluster, names } = ctx;
  const accessor = await findAdministrator(send);
  if (accessor === undefined) return false;
  const secret = await adopt(ctx);
  return setUnusedPassword(send, accessor, async () => {
    if (secret !== undefined) return passwordIn(secret);
    const password = passwordIn(await generate(ctx));
    const note = `Secret ${names.admin} was missing before the first login: it has a new password`;
    operator.events.record(cluster, {
      type: 'Normal',
      reason: 'AdminSecretRecreated',
      action: 'SetUp',
      note,
    });
    return password;
  });
}

/** Whether the administrator's Secret is gone although it had the only way to log in. */
export async function isAdminSecretLost({ cluster, names, secrets }: ReadContext): Promise<boolean> {
  return cluster.status?.awaitsFirstLogin === true && (await secrets.get(names.admin)) === undefined;
}

/** Whether a cluster with profile `Hardened` still has a password that the operator has generated. */
export async function hasGeneratedPassword(ctx: ReadContext): Promise<boolean> {
  if (ctx.spec.profile !== 'Hardened') return false;
  const secret = await ctx.secrets.get(ctx.names.admin);
  return secret === undefined ? isAdminSecretLost(ctx) : matches(secret.metadata.labels, MANAGED_BY);
}

function adopt(ctx: ClusterContext): Promise<Stored<Secret> | undefined> {
  return adoptSecret(ctx, { namespace: ctx.names.namespace, name: ctx.names.admin });
}

function generate(ctx: ClusterContext): Promise<Stored<Secret>> {
  return createSecret(ctx, {
    metadata: { namespace: ctx.names.namespace, name: ctx.names.admin },
    type: 'kubernetes.io/basic-auth',
    // The password is hexadecimal, since bao reads an argument that begins with @ or - from elsewhere.
    stringData: { username: ADMIN.username, [PASSWORD]: randomBytes(20).toString('hex') },
  });
}

function passwordIn(secret: Stored<Secret>): string | undefined {
  return textIn(secret, PASSWORD);
}
