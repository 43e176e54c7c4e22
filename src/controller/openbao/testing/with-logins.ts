import { Secret } from '../../../kube/kinds.ts';
import { contextOf, type ClusterContext } from '../../model/context.ts';
import type { OpenBao } from '../../model/openbao.ts';
import { OperatorFixture } from '../../testing/operator-fixture.ts';
import type { MemoryLogins } from '../../testing/memory-logins.ts';

/** A cluster whose OpenBao enforces policies. */
export interface WithLogins {
  readonly kube: OperatorFixture;
  readonly ctx: ClusterContext;
  readonly openbao: OpenBao;
  readonly logins: MemoryLogins;
}

/** The cluster `bao` with one member that serves. A static seal has the key `key`. */
export function withLogins(
  spec: object = {},
  origin: Parameters<MemoryLogins['initialize']>[1] = {},
): WithLogins {
  const kube = new OperatorFixture();
  const cluster = kube.putCluster('bao', { replicas: 1, ...spec }, { initialized: true });
  const ctx = contextOf(kube.operator, cluster, new AbortController().signal);
  const isStatic = ctx.spec.unseal.type === 'static';
  if (isStatic) kube.putSealKey('bao');
  kube.openbao.serve('bao-0');
  kube.openbao.logins.initialize(isStatic ? 'key' : undefined, origin);
  return { kube, ctx, openbao: ctx.openbao, logins: kube.openbao.logins };
}

/** Gives the operator a token, as an administrator would. */
export function giveAdminToken(kube: OperatorFixture, token: string, creationTimestamp?: string): void {
  const metadata = { name: 'bao-admin-token', creationTimestamp };
  kube.put(Secret, { metadata, data: { token: btoa(`${token}\n`) } });
}

/** The names of the roles of the operator's login, sorted. */
export function rolesOf({ entries }: MemoryLogins): string[] {
  const paths = [...entries.keys()].filter((path) => path.startsWith('auth/openbao-operator/role/'));
  return paths.map((path) => path.split('/').at(-1) ?? '').sort();
}
