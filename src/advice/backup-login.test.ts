import { execFileSync } from 'node:child_process';
import { expect, test } from '@jest/globals';
import { commandOf } from './actions.ts';
import { conditionMessage } from './advice.ts';
import { actionsToFixLogin, type LoginInput } from './backup-login.ts';
import { partsOf } from './testing/parts.ts';

const names = { namespace: 'team', cluster: 'bao', backupAccount: 'bao-backup' };

const loginCommands = (input: LoginInput): string[] =>
  actionsToFixLogin('LoginRefused', input).map((each) => commandOf(each));

/** The arguments that `bao` gets from a shell. */
function argumentsOf(command: string): string[] {
  return execFileSync('sh', ['-c', `bao() { printf '%s\\n' "$@"; }; ${command}`])
    .toString()
    .trimEnd()
    .split('\n');
}

test.each(['backup token_policies=admin #', 'a;echo b', '$(echo a)', "it's"])(
  'the role %s stays one argument',
  (jwtAuthRole) => {
    const [, , command = ''] = loginCommands({
      names,
      backup: { authPath: 'k;s', jwtAuthRole },
      audience: 'a',
    });
    expect(argumentsOf(command)).toEqual([
      ...['write', `auth/k;s/role/${jwtAuthRole}`, 'audience=a', 'bound_service_account_names=bao-backup'],
      ...['bound_service_account_namespaces=team', 'token_policies=backup'],
    ]);
  },
);

test('a line break in a role or in the words of a server adds no command', () => {
  const input = { names, backup: { jwtAuthRole: 'a\necho b' }, audience: 'a' };
  const advice = { says: 'refused: x\necho c', actions: actionsToFixLogin('LoginRefused', input) };
  expect(partsOf(conditionMessage(advice, 'team'))).toEqual({
    description: 'refused: x echo c:',
    commands: loginCommands(input),
  });
});

test.each([
  [
    'is missing',
    'false',
    ['auth enable -path=k s kubernetes', 'write auth/k s/config kubernetes_host=https://kubernetes.default.svc'],
  ],
  ['exists', 'true', []],
])('an auth method that %s is enabled and configured only then', (_state, read, expected) => {
  const [command = ''] = loginCommands({ names, backup: { authPath: 'k s' }, audience: 'a' });
  const script = `bao() { if [ "$1" = read ]; then ${read}; else echo "$@"; fi; }; ${command}`;
  expect(execFileSync('sh', ['-ec', script]).toString().split('\n')).toEqual([...expected, '']);
});
