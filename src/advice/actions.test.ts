import { execFileSync } from 'node:child_process';
import { expect, test } from '@jest/globals';
import { action, command, commandOf } from './actions.ts';

test('the operator and the plugin print one command, which differs only in its flags', () => {
  const given = { cluster: 'bao', backup: 'a.snap' };
  const restore = 'kubectl openbao restore bao --backup=a.snap';

  expect(command('restore', given, 'team')).toBe(`${restore} --namespace=team`);
  expect(commandOf(action('restore', given), ['--context=east'])).toBe(`${restore} --context=east`);
});

const DISK = { volume: 'pv', member: 'bao-0', set: 'bao', created: '', state: 'freed', claimSpec: {} } as const;
const CHAINS = [
  action('createClusterAgain', { cluster: 'bao' }),
  action('createClusterAgain', { cluster: 'bao', keepsDisks: true }),
  action('startFromDisks', { cluster: 'bao', disks: [DISK] }),
];

test.each(CHAINS)('$action changes nothing if it is pasted with its placeholder', (each) => {
  const text = commandOf(each);
  const kubectl = 'kubectl() { echo "$1 $2"; case "$*" in *MANIFEST*) return 1;; esac; }';
  expect(execFileSync('sh', ['-c', `${kubectl}; ${text}; true`]).toString()).toBe('apply --dry-run=client\n');
  expect(text.match(/MANIFEST/g)).toHaveLength(1);
});

test.each([
  ...CHAINS,
  action('replaceVolumes', { pods: ['bao-0'] }),
  action('replaceAuditVolume', { pod: 'bao-0' }),
  action('replaceCaSecret', { name: 'ca' }),
  action('deletePodsIfSecretExists', { pods: ['bao-0'], secret: 's' }),
])('each kubectl of $action goes to the context of the user', (each) => {
  const text = commandOf(each, ['--context=east']);
  expect(text.match(/--context=east/g)).toHaveLength(text.match(/kubectl /g)?.length ?? -1);
});

test('the flags of kubectl do not reach a command in a pod', () => {
  expect(command('runInPod', { pod: 'bao-0', command: commandOf(action('unseal', {})) }, 'team')).toBe(
    'kubectl exec -it bao-0 --namespace=team -- bao operator unseal',
  );
});

test.each(['a b', "it's", '$(echo a)', 'a;echo b'])('the backup %s stays one argument', (backup) => {
  const lastArgument = (text: string): string | undefined =>
    execFileSync('sh', ['-c', `kubectl() { printf '%s\\n' "$@"; }; ${text}`])
      .toString()
      .split('\n')
      .at(-2);
  expect(lastArgument(commandOf(action('restore', { cluster: 'bao', backup })))).toBe(`--backup=${backup}`);
  expect(lastArgument(commandOf(action('acceptBackup', { cluster: 'bao', backup })))).toBe(
    `openbao.org/accepted-backup=${backup}`,
  );
});
