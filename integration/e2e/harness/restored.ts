import type { input } from 'zod';
import type { OpenBaoRestore, restoreSpecSchema, RestoreStatus } from '../../../src/api/restore.ts';
import type { Stored } from '../../../src/kube/object.ts';
import { hasEnded, OpenBaoRestores } from '../../../src/model/restores.ts';
import type { NamespaceAccess } from './access.ts';

/** `spec` of an OpenBaoRestore as users write it. */
export type RestoreInput = input<typeof restoreSpecSchema>;

/** Applies an OpenBaoRestore, and waits for nothing. */
export async function createRestore(space: NamespaceAccess, name: string, spec: RestoreInput): Promise<void> {
  const { apiVersion, kind } = OpenBaoRestores;
  await space.applyText(JSON.stringify({ apiVersion, kind, metadata: { name }, spec }));
}

/** Resolves with a restore when it is in one of these phases. */
export function untilPhase(
  space: NamespaceAccess,
  name: string,
  ...phases: RestoreStatus['phase'][]
): Promise<Stored<OpenBaoRestore>> {
  return space.until(OpenBaoRestores, name, `is ${phases.join(' or ')}`, ({ status }) =>
    phases.includes(status?.phase),
  );
}

/** Applies an OpenBaoRestore, and returns its status when it has ended. */
export async function restore(space: NamespaceAccess, name: string, spec: RestoreInput): Promise<RestoreStatus> {
  await createRestore(space, name, spec);
  const { status } = await space.until(OpenBaoRestores, name, 'has ended', hasEnded);
  return status ?? {};
}
