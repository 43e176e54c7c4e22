import { Failure } from '../../base/failure.ts';
import { controllerReference } from '../../kube/apply.ts';
import { Secret } from '../../kube/kinds.ts';
import { isOwnedBy, type Ref, type Stored } from '../../kube/object.ts';
import { MANAGED_BY } from '../../model/names.ts';
import { requireOwned, type RestoreContext, type RestoreReadContext } from './context.ts';
import type { Marked } from './members.ts';
import { serversOf } from './servers.ts';

/** The Secret with the token of a restore. */
export function tokenRef({ names, restore }: RestoreReadContext): Ref & { readonly name: string } {
  return { namespace: names.namespace, name: `${restore.metadata.name}-restore-token` };
}

/**
 * The token of a restore. It is stored in the data that gets replaced: while OpenBao knows it, nothing was restored.
 * @returns undefined where the operator has no access to OpenBao, and the restore names another login
 */
export async function ensureToken(ctx: RestoreContext): Promise<Marked | undefined> {
  const { restore, operator, signal } = ctx;
  const existing = await operator.client.get(Secret, tokenRef(ctx), signal);
  if (existing !== undefined) requireOwned(restore, 'Secret', existing);
  const known = tokenIn(ctx, existing);
  if (known !== undefined) return known;
  let marker: Marked | undefined;
  try {
    marker = await serversOf(ctx).mark(ctx);
  } catch (error) {
    if (!(error instanceof Failure) || error.code !== 'login-refused') throw error;
    if (ctx.wanted.jwtAuthRole ?? ctx.wanted.tokenSecretRef) return undefined;
    throw new Failure('login-refused', `the operator has no access to OpenBao: ${error.message}`, {
      hint: 'Name a login that may restore in spec.jwtAuthRole or spec.tokenSecretRef.',
    });
  }
  if (marker === undefined) return undefined;
  const metadata = {
    ...tokenRef(ctx),
    labels: MANAGED_BY,
    ownerReferences: [controllerReference(restore)],
  };
  try {
    await operator.client.create(Secret, { metadata, stringData: secretDataOf(marker) }, signal);
  } catch (error) {
    // Do not leak it: the next attempt creates another one.
    await serversOf(ctx)
      .unmark(ctx, marker)
      .catch(() => undefined);
    throw error;
  }
  return marker;
}

/** The token of a restore, if one was created. */
export async function readToken(ctx: RestoreReadContext): Promise<Marked | undefined> {
  return tokenIn(ctx, await ctx.operator.client.get(Secret, tokenRef(ctx), ctx.signal));
}

function secretDataOf({ token, mark, notMembers = [] }: Marked): Record<string, string> {
  return { token, mark, ...(notMembers.length > 0 && { notMembers: notMembers.join('\n') }) };
}

/** The token in the Secret, if the Secret belongs to the restore. */
function tokenIn({ restore }: RestoreReadContext, secret: Stored<Secret> | undefined): Marked | undefined {
  if (secret === undefined || !isOwnedBy(restore, secret)) return undefined;
  const [token, mark, notMembers] = ['token', 'mark', 'notMembers'].map((key) =>
    Buffer.from(secret.data?.[key] ?? '', 'base64').toString(),
  );
  return token && mark ? { token, mark, ...(notMembers && { notMembers: notMembers.split('\n') }) } : undefined;
}

/** Revokes the token of a restore that has ended, where OpenBao still knows it, and removes its Secret. */
export async function deleteToken(ctx: RestoreContext): Promise<void> {
  const { operator, signal } = ctx;
  const secret = await operator.client.get(Secret, tokenRef(ctx), signal);
  const marker = tokenIn(ctx, secret);
  if (secret === undefined || marker === undefined) return;
  // The data may have been replaced, or OpenBao may be down. The token then expires by itself.
  await serversOf(ctx)
    .unmark(ctx, marker)
    .catch(() => undefined);
  await operator.client.delete(Secret, secret.metadata, { uid: secret.metadata.uid }, signal);
}
