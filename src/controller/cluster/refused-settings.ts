import { POINTS_TO_SECRET, SECRET_IN_CONFIG, SECRET_OPTIONS } from '../../api/cluster/unseal.ts';
import { Failure } from '../../base/failure.ts';
import type { ReadContext } from '../model/context.ts';

/** What OpenBao reads as false. The API server cannot refuse these, since the setting may have any type. */
const FALSE = /^(0|f|false|)$/i;

/**
 * Verifies that `spec.configuration` has no setting with which no version of OpenBao starts, and the seal no secret.
 * @throws {Failure} `config` otherwise
 */
export function requireStartableConfiguration({ spec }: ReadContext): void {
  requireNoSecretInSeal(spec);
  const value = spec.configuration?.['disable_mlock'];
  if (!FALSE.test(typeof value === 'string' ? value : JSON.stringify(value ?? true))) return;
  throw new Failure('config', 'spec.configuration.disable_mlock: OpenBao has no mlock, and does not start with false', {
    hint: 'Remove that setting, and turn off or encrypt the swap of the nodes instead. No member has been replaced.',
  });
}

/** The API server refuses these too, but keeps a resource that had one before. */
function requireNoSecretInSeal({ unseal: { config = {} } }: ReadContext['spec']): void {
  const isSecret = (value: unknown): boolean => typeof value === 'string' && !new RegExp(POINTS_TO_SECRET).test(value);
  const name = SECRET_OPTIONS.find((each) => isSecret(config[each]));
  if (name === undefined) return;
  throw new Failure('config', `spec.unseal.config.${name}: ${SECRET_IN_CONFIG}`, {
    hint: 'Then replace it, since others may have read it. No member has been replaced.',
  });
}
