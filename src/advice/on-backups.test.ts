import { expect, test } from '@jest/globals';
import { statusFor } from '../health/history.ts';
import { wordAdvice } from './advice.ts';
import { hintsFor } from './attention.ts';
import { hintOnToken } from './on-backups.ts';
import { adviceSubject } from './subject.ts';

test('after a change of the bucket, status still names an open hold, with its losses and the command that accepts it', () => {
  const losses = [{ what: 'an engine is gone', engine: 'a1' }];
  const retentionHeld = {
    reason: 'EntriesLost' as const,
    message: 'data is lost',
    backup: 'k2',
    lastGood: 'k1',
    losses,
  };
  const backup = statusFor({ target: 's3://old', count: 2, retentionHeld }, 's3://new');
  const cluster = { metadata: { namespace: 'team', name: 'bao' }, status: { backup } } as never;
  const subject = adviceSubject({ cluster, pods: [], restores: [], unseen: [], now: new Date(0) });
  expect(hintsFor(subject, false).map((hint) => wordAdvice(hint, []))).toMatchObject([
    {
      says: expect.stringMatching(/s3:\/\/old.*data is lost.*from k1/),
      givenUp: { losses },
      commands: ['kubectl annotate --overwrite openbaocluster bao openbao.org/accepted-backup=k2'],
    },
  ]);
});

test.each([
  ['a periodic token that ends before the next backup', '01T12', true, /before the next one.*back up more often/],
  ['a periodic token that the next backup renews', '03T00', true, /^$/],
  ['another token that ends within two weeks', '10T00', false, /expires at .*Create one .* the Secret login/],
  ['another token that ends later', '20T00', false, /^$/],
])('status warns of a token only if backups will lose it: %s', (_name, end, periodic, expected) => {
  const backup = { nextRun: '2027-01-02T00:00:00Z', tokenEnd: { time: `2027-01-${end}:00:00Z`, periodic } };
  const spec = { backup: { target: { bucket: 'backups' }, tokenSecretRef: { name: 'login' } } };
  const cluster = { metadata: { namespace: 'team', name: 'bao' }, spec, status: { backup } } as never;
  const subject = adviceSubject({ cluster, pods: [], restores: [], unseen: [], now: new Date('2027-01-01') });
  const said = hintOnToken(subject).map((hint) => wordAdvice(hint, []).says);
  expect(said.join()).toMatch(expected);
});
