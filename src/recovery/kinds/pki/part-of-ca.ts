import type { ItemKind, Right } from '../kind.ts';
import { guardCrls } from './live-revocations.ts';

/**
 * The rights that each part of a CA needs, which are those of all parts. A token that could bring back a key but not
 * the revocations would make revoked certificates valid.
 */
const RIGHTS: readonly Right[] = [
  ['update', 'issuers/import/cert'],
  ['read', 'issuer/*'],
  ['update', 'issuer/*'],
  ['read', 'config/issuers'],
  ['update', 'config/issuers'],
  ['read', 'cert/*'],
  ['update', 'revoke'],
  ['list', 'keys/'],
  ['read', 'key/*'],
  ['update', 'keys/import'],
  ['read', 'config/crl'],
  ['update', 'config/crl'],
  ['read', 'crl/rotate'],
  ['read', 'crl/rotate-delta'],
];

/** What the kinds have in common that come back only together. */
export const PART_OF_CA = {
  types: ['pki'],
  onlyWithMount: 'a CA without its revocations would make revoked certificates valid again',
  rights: () => RIGHTS,
  guard: guardCrls,
} satisfies Partial<ItemKind>;
