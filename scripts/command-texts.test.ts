import { expect, test } from '@jest/globals';
import { Linter } from 'eslint';
import { noCommandTexts } from './command-texts.ts';

const refuses = (code: string): boolean =>
  new Linter().verify(code, {
    plugins: { local: { rules: { commands: noCommandTexts } } },
    rules: { 'local/commands': 'error' },
  }).length > 0;

test.each([
  "hint('Run bao operator step-down.')",
  "hint('See kubectl openbao status')",
  "hint('backup-executor --help shows them')",
  'hint(`Cancel it: kubectl ${verb} pod`)',
  'hint(`Run ${program} operator unseal`)',
  'hint(`See \\`kubectl get ${kind}\\``)',
  "hint('Unpack it with tar -xf FILE')",
  'hint(`run: unset ${names}`)',
])('a command in %s is refused', (code) => expect(refuses(code)).toBe(true));

test.each([
  "hint('Write it as for bao kv get, such as secret/app/db.')",
  "hint('kubectl is not on the PATH')",
  "program('kubectl openbao')",
  "hint('It is a tar archive, compressed with gzip several times')",
  "hint('Edit /etc/backup-executor.yaml and openbao status files')",
  "x = { description: 'Run bao login ' + 'first' }",
  "schema.describe('Run kubectl get pods')",
  "x = { PodStuck: 'Run `kubectl describe pod`.' }",
])('%s has no printed command', (code) => expect(refuses(code)).toBe(false));
