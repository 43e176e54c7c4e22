import { DEFAULT_OPENBAO_VERSION } from '../src/api/cluster/spec.ts';

/** The variables that name other images of OpenBao. The second is what clusters are upgraded to. */
export const OPENBAO_VARIABLES = { openbao: 'OPENBAO_IMAGE', nextOpenbao: 'OPENBAO_NEXT_IMAGE' } as const;

/** What `make` runs where a registry responds: the chart's default, and the minor version after it. */
export const CURRENT_OPENBAO = {
  openbao: `openbao/openbao:${DEFAULT_OPENBAO_VERSION}`,
  nextOpenbao: 'openbao/openbao:2.7.4',
} as const;

/** What runs elsewhere: the only version that can be built from the Go proxy. */
export const BUILDABLE_OPENBAO = {
  openbao: 'openbao/openbao:2.4.0',
  nextOpenbao: 'openbao/openbao:2.4.1',
} as const;
