import type { CelRule } from '../schema.ts';
import { DEFAULT_OPENBAO_VERSION } from './spec.ts';

/**
 * Refuses a first spec that would change a cluster's version to the default. A cluster without a spec is stored without
 * a version, so the API server writes the current default into its first spec. The operator would take that for a
 * request to upgrade, and may not store the version itself. The chart puts its own default into this rule.
 */
export const firstSpecRule: CelRule = {
  rule:
    'has(oldSelf.spec) || !has(oldSelf.status) || !has(oldSelf.status.version) || !has(self.spec) || ' +
    '!has(self.spec.version) || ' +
    `self.spec.version != "${DEFAULT_OPENBAO_VERSION}" || ` +
    `oldSelf.status.version.startsWith("${DEFAULT_OPENBAO_VERSION}")`,
  message:
    'the cluster has no spec yet, and its first one would change OpenBao to the default version: ' +
    'set spec.version to the version in ' +
    'status.version. To upgrade, change it afterwards',
};
