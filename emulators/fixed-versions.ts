import { BUILDABLE_OPENBAO } from './openbao.ts';

/** The versions between which known answers differ. `integration/upgrade/` needs exactly these, so they never move. */
export const FIXED_VERSIONS = {
  vault119: 'hashicorp/vault:1.19.0',
  openbao24: BUILDABLE_OPENBAO.openbao,
  openbao26: 'openbao/openbao:2.6.2',
} as const;
