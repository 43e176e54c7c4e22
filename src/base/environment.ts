import { Failure } from './failure.ts';

/**
 * A variable that the Helm chart sets.
 * @throws {Failure} `config`, naming the variable that is missing
 */
export function requireVariable(env: NodeJS.ProcessEnv, name: string): string {
  const value = env[name];
  if (value) return value;
  throw new Failure('config', `${name} is not set`, {
    hint: 'The Helm chart sets it. Without the chart, set it yourself.',
  });
}

/** Reads `BAO_<name>` as `bao` does: `VAULT_<name>` counts only if that is unset, not if it is empty. */
export function baoVariable(env: NodeJS.ProcessEnv, name: string): string | undefined {
  return (env[`BAO_${name}`] ?? env[`VAULT_${name}`]) || undefined;
}
