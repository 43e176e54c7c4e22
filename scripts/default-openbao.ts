/**
 * Selects the chart's default OpenBao wherever it can be had: `node --import ./scripts/default-openbao.ts SCRIPT`.
 * It sets the variables that `emulators/images.ts` reads when it is loaded, and so must not import that.
 */
import { CURRENT_OPENBAO, OPENBAO_VARIABLES } from '../emulators/openbao.ts';
import { registryOf } from './images/plan.ts';
import { isReachable } from './images/registry.ts';
import { succeeds } from './run.ts';

const { openbao, nextOpenbao } = CURRENT_OPENBAO;
const isChosen = Object.values(OPENBAO_VARIABLES).some((variable) => process.env[variable]);

if (
  !isChosen &&
  ((await succeeds('docker', 'image', 'inspect', openbao)) || (await isReachable(registryOf(openbao))))
) {
  process.env[OPENBAO_VARIABLES.openbao] = openbao;
  process.env[OPENBAO_VARIABLES.nextOpenbao] = nextOpenbao;
}
