import { expect, test } from '@jest/globals';
import { describeLoginProofs } from './both-logins.ts';

const backup = { tokenSecretRef: { name: 'token' }, target: { bucket: 'backups' } };
const LOG_IN = 'kubectl openbao login bao --namespace=prod';
const BACK_UP = 'kubectl openbao backup bao --wait --namespace=prod';

test.each([
  ['with backups', { backup }, [LOG_IN, BACK_UP]],
  ['without backups', {}, [LOG_IN]],
  [
    'with external servers',
    { backup, external: { addresses: ['https://bao:8200'] } },
    ['backup-executor generate-root --help', BACK_UP],
  ],
])('a restore of a cluster %s ends with a command for each of its logins', (_what, spec, commands) => {
  const text = describeLoginProofs({ metadata: { name: 'bao' }, spec } as never, ['--namespace=prod']);
  expect(text.match(/(?<=^ {4}).*/gm)).toEqual(commands);
});
