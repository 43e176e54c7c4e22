/**
 * Selects the newest real OpenBao that is available: `node --import ./scripts/default-openbao.ts SCRIPT`. It sets
 * variables that `emulators/images.ts` reads on load, so it must not import that module.
 */
import { BUILDABLE_OPENBAO, chooseOpenBao, CURRENT_OPENBAO, OPENBAO_VARIABLES } from '../emulators/openbao.ts';
import { findEngine } from './engine.ts';
import { registryOf } from './images/plan.ts';
import { isReachable } from './images/registry.ts';
import { run } from './run.ts';

/** The images of OpenBao on the engine, without those of the fallback: its 2.4.1 is no real one. */
async function onEngine(): Promise<string[]> {
  if ((await findEngine()) === undefined) return [];
  const names = await run('docker', ['images', '--format={{.Repository}}:{{.Tag}}', 'openbao/openbao']);
  const built: string[] = Object.values(BUILDABLE_OPENBAO);
  return names.split('\n').filter((image) => !built.includes(image));
}

async function available(): Promise<string[]> {
  const present = await onEngine();
  const current = Object.values(CURRENT_OPENBAO);
  if (current.every((image) => present.includes(image))) return present;
  // In GitHub Actions, a registry that fails once must fail the job, and not select an older version.
  const canPull = process.env.GITHUB_ACTIONS === 'true' || (await isReachable(registryOf(CURRENT_OPENBAO.openbao)));
  return canPull ? [...present, ...current] : present;
}

if (!process.env[OPENBAO_VARIABLES.nextOpenbao]) {
  const chosen = chooseOpenBao(await available(), process.env[OPENBAO_VARIABLES.openbao] || undefined);
  for (const [key, image] of Object.entries(chosen))
    process.env[OPENBAO_VARIABLES[key as keyof typeof chosen]] ||= image;
}
