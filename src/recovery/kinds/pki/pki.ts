import type { ItemKind } from '../kind.ts';
import { crl } from './crl.ts';
import { defaultIssuer } from './default-issuer.ts';
import { issuer } from './issuer.ts';
import { issuerKey } from './key.ts';
import { manualChain } from './manual-chain.ts';
import { revocation } from './revocation.ts';
import { celRole, pkiRole } from './role.ts';
import { pkiSetting } from './setting.ts';

/**
 * The kinds of a PKI engine, in the order of writing. Keys come after the revocations: a server revokes with an
 * issuer's certificate alone, and signs no CRL without the key. So a run that is killed leaves no CRL that lacks a
 * revocation.
 */
export const PKI_KINDS: readonly ItemKind[] = [
  defaultIssuer,
  issuer,
  pkiRole,
  celRole,
  pkiSetting,
  revocation,
  issuerKey,
  manualChain,
  crl,
];
