import { type SettingName, SETTINGS } from '../../api/settings.ts';
import { TARGET_ROWS } from '../../api/target-fields.ts';
import { asFailure } from '../../base/failure.ts';
import { backupKindOf } from './backup-kind.ts';

/** Settings that a run can do without: none says where a backup goes, who can read it, or what is deleted. */
const DISPENSABLE = [
  'output',
  'quiet',
  'verbose',
  'interval',
  'kind',
  'storeTimeout',
  'listingWait',
  'timeBudget',
  'healthSilence',
  'stall',
  'minRate',
  'usePathStyle',
  'requesterPays',
  'storageClass',
  'tags',
  'checksum',
  'partSize',
  'concurrency',
] as const satisfies SettingName[];

/** An environment, and why it lacks some variables. */
export interface UsableVariables {
  readonly env: NodeJS.ProcessEnv;
  readonly warnings: readonly string[];
}

/**
 * The environment without the variables that have one of our names and a value that is none of ours. Names such as
 * `BACKUP_VERBOSE` are common in other scripts, and must not stop a backup.
 */
export function withoutForeignVariables(env: NodeJS.ProcessEnv): UsableVariables {
  const problems = new Map<string, string>();
  for (const name of DISPENSABLE) {
    const variable = SETTINGS[name].env;
    const problem = env[variable] && problemWith(name, env[variable]);
    if (problem) problems.set(variable, problem);
  }
  const block = SETTINGS.retention.env;
  // What has a brace or a colon was meant as rules, and stops all deletion if it is not valid.
  if (env[block] && !/[{:]/.test(env[block])) problems.set(block, `${block}: is not a JSON object`);
  return {
    env: Object.fromEntries(Object.entries(env).filter(([name]) => !problems.has(name))),
    warnings: [...problems.values()].map((problem) => `${problem}. The variable is ignored`),
  };
}

function problemWith(name: (typeof DISPENSABLE)[number], text: string): string | undefined {
  const { env: variable, parse } = SETTINGS[name];
  try {
    const value = name === 'kind' ? backupKindOf({ kind: text }, variable) : parse(text, variable);
    const issue = TARGET_ROWS.find((row) => row.name === name)?.schema.safeParse(value).error?.issues[0];
    return issue && `${variable}: ${issue.message}`;
  } catch (error) {
    return asFailure(error).message;
  }
}
