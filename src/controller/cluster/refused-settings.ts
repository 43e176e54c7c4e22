import { Failure } from '../../base/failure.ts';
import type { ReadContext } from '../model/context.ts';

/** What OpenBao reads as false. The API server cannot refuse these, since the setting may have any type. */
const FALSE = /^(0|f|false|)$/i;

/**
 * Verifies that `spec.configuration` has no setting with which no version of OpenBao starts.
 * @throws {Failure} `config` otherwise
 */
export function requireStartableConfiguration({ spec }: ReadContext): void {
  const value = spec.configuration?.['disable_mlock'];
  if (!FALSE.test(typeof value === 'string' ? value : JSON.stringify(value ?? true))) return;
  throw new Failure('config', 'spec.configuration.disable_mlock: OpenBao has no mlock, and does not start with false', {
    hint: 'Remove that setting, and turn off or encrypt the swap of the nodes instead. No member has been replaced.',
  });
}
