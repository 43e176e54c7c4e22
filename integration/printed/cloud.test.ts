/**
 * The commands of `az` and `gcloud` that we print. They need a real cloud, so these cases show only that a shell passes
 * on each argument whole, whatever it contains.
 */
import { expect } from '@jest/globals';
import { run as runProgram } from '../../scripts/run.ts';
import { CLOUD_COMMANDS } from '../../src/printed/cloud.ts';
import { runnerOf, testCommands } from './cases.ts';

const ODD = `it's "$HOME" !x;*`;

/** Returns the arguments of a command, each in brackets. As at a prompt, the shell expands `!`. */
const type = (command: string) =>
  runProgram('bash', ['-ec', `set -H; az() { printf '[%s]' "$@"; }; gcloud() { az "$@"; }\n${command}`]);

testCommands(runnerOf(CLOUD_COMMANDS, type), {
  createAzureRole: async (run) =>
    expect(await run({ definition: { Name: ODD } })).toContain(`[${JSON.stringify({ Name: ODD })}]`),
  assignAzureRole: async (run) =>
    expect(await run({ role: 'A B', scope: ODD, condition: ODD })).toContain(
      `[--role][A B][--condition-version][2.0][--condition][${ODD}][--scope][${ODD}]`,
    ),
  createGoogleRole: async (run) =>
    expect(await run({ role: 'r', permissions: ['a', 'b'] })).toContain('[r][--project][PROJECT][--permissions][a,b]'),
  bindGoogleRole: async (run) =>
    expect(await run({ bucket: 'b', role: 'r', expression: ODD })).toContain(
      `[projects/PROJECT/roles/r][--condition][title=openbao-backups,expression=${ODD}]`,
    ),
  allowKmsKey: async (run) => expect(await run({ kmsKey: ODD })).toContain(`[--authorize-cmek][${ODD}]`),
  allowImpersonation: async (run) => expect(await run({ account: ODD })).toContain(`[${ODD}][--member][MEMBER]`),
});
