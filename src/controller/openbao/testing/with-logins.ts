import { Secret } from '../../../kube/kinds.ts';
import { recoveryKey } from '../../../seal-keys/recovery-key.ts';
import { type ClusterContext, contextOf } from '../../model/context.ts';
import type { OpenBao } from '../../model/openbao.ts';
import type { OpenBaoFixture } from '../../testing/openbao-fixture.ts';
import { OperatorFixture } from '../../testing/operator-fixture.ts';
import type { Origin } from '../../testing/origin.ts';
import { RECOVERY_MOUNT, RECOVERY_ROLE, recoveryToken, rolePath } from '../operator-login.ts';

/** A cluster, and the operator's client for it. */
export interface WithLogins {
  readonly kube: OperatorFixture;
  readonly ctx: ClusterContext;
  readonly openbao: OpenBao;
}

/** The cluster `bao` with one member that serves. A static seal has the key `key`. */
export function withLogins(spec: object = {}, origin: Origin = {}): WithLogins {
  const kube = new OperatorFixture();
  const cluster = kube.putCluster('bao', { replicas: 1, ...spec }, { initialized: true });
  const ctx = contextOf(kube.operator, cluster, new AbortController().signal);
  const isStatic = ctx.spec.unseal.type === 'static';
  if (isStatic) kube.putSealKey('bao');
  kube.openbao.serve(['bao-0'], { sealKey: isStatic ? 'key' : null, ...origin });
  return { kube, ctx, openbao: ctx.openbao };
}

/** Gives the operator a token, as an administrator would. */
export function giveAdminToken(kube: OperatorFixture, token: string, creationTimestamp?: string): void {
  const metadata = { name: 'bao-admin-token', creationTimestamp };
  kube.put(Secret, { metadata, data: { token: btoa(`${token}\n`) } });
}

/** The names of the roles of the operator's login, sorted. */
export function rolesOf(openbao: OpenBaoFixture): unknown {
  return openbao.read(rolePath(''), 'LIST')?.keys;
}

/** Whether the recovery login accepts a seal key. It leaves no token. */
export function acceptsSealKey({ openbao, operator }: OperatorFixture, sealKey: Buffer | string): boolean {
  const { fake, leader } = openbao;
  const jwt = recoveryToken(recoveryKey(Buffer.from(sealKey)), operator.now());
  const login = { method: 'POST', path: `auth/${RECOVERY_MOUNT}/login`, body: { role: RECOVERY_ROLE, jwt } };
  const { auth } = fake.respond(leader, login).body as { readonly auth?: { readonly client_token: string } };
  if (auth) fake.respond(leader, { method: 'POST', path: 'auth/token/revoke-self', token: auth.client_token });
  return auth !== undefined;
}
