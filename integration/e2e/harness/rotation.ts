import { expect } from '@jest/globals';
import type { RotationStatus } from '../../../src/api/cluster/unseal-rotation.ts';
import type { ManagedCluster } from './managed.ts';
import type { Terminal } from './terminal.ts';

/** Asks for a new seal key of the only cluster, and closes the terminal once the operator has the request. */
export async function requestRotation(terminal: Terminal): Promise<void> {
  const closeAt = /The operator continues if you close this terminal/;
  const { output } = await terminal.type('kubectl openbao seal-key rotate --file=new-seal-key.yaml --yes', { closeAt });
  expect(output).toMatch(closeAt);
}

/** Resolves with the rotation of a cluster when it is in one of these phases. */
export async function untilRotation(
  cluster: ManagedCluster,
  ...phases: readonly RotationStatus['phase'][]
): Promise<RotationStatus> {
  const { status } = await cluster.until(`has a rotation that is ${phases.join(' or ')}`, ({ sealKeyRotation }) =>
    phases.some((phase) => phase === sealKeyRotation?.phase),
  );
  return status?.sealKeyRotation as RotationStatus;
}
