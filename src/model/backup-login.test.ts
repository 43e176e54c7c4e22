import { execFileSync } from 'node:child_process';
import { expect, test } from '@jest/globals';
import { loginCommands, withCommands } from './backup-login.ts';
import { partsOf } from './testing/parts.ts';

const names = { namespace: 'team', backupAccount: 'bao-backup' };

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
  const commands = loginCommands({ names, backup: { jwtAuthRole: 'a\necho b' }, audience: 'a' });
  expect(partsOf(withCommands('refused: x\necho c', commands))).toEqual({
    description: 'refused: x echo c:',
    commands,
  });
});

test.each([
  [
    'is missing',
    'false',
    [
      'auth enable -path=k s kubernetes',
      'write auth/k s/config kubernetes_host=https://kubernetes.default.svc',
    ],
  ],
  ['exists', 'true', []],
])('an auth method that %s is enabled and configured only then', (_state, read, expected) => {
  const [command = ''] = loginCommands({ names, backup: { authPath: 'k s' }, audience: 'a' });
  const script = `bao() { if [ "$1" = read ]; then ${read}; else echo "$@"; fi; }; ${command}`;
  expect(execFileSync('sh', ['-ec', script]).toString().split('\n')).toEqual([...expected, '']);
});
