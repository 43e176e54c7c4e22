/**
 * Selects the chart's default OpenBao if it is available: `node --import ./scripts/default-openbao.ts SCRIPT`. It sets
 * variables that `emulators/images.ts` reads on load, so it must not import that module.
 */
import { CURRENT_OPENBAO, OPENBAO_VARIABLES } from '../emulators/openbao.ts';
import { findEngine } from './engine.ts';
import { registryOf } from './images/plan.ts';
import { isReachable } from './images/registry.ts';
import { succeeds } from './run.ts';

const { openbao, nextOpenbao } = CURRENT_OPENBAO;

async function isAvailable(): Promise<boolean> {
  // In GitHub Actions, a registry that fails once must fail the job, and not select an older version.
  if (process.env.GITHUB_ACTIONS === 'true') return true;
  const isLoaded = (await findEngine()) !== undefined && (await succeeds('docker', 'image', 'inspect', openbao));
  return isLoaded || isReachable(registryOf(openbao));
}

const chosen = process.env[OPENBAO_VARIABLES.openbao];
if (chosen ? chosen === openbao : await isAvailable()) {
  process.env[OPENBAO_VARIABLES.openbao] = openbao;
  process.env[OPENBAO_VARIABLES.nextOpenbao] ||= nextOpenbao;
}
