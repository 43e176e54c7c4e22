import { Failure } from '../base/failure.ts';

/** The failure for something that is not a complete snapshot. `description` follows the words "the snapshot". */
export function invalidSnapshot(description: string, hint?: string): Failure {
  return new Failure('snapshot-unproven', `the snapshot ${description}`, hint === undefined ? {} : { hint });
}
