import { expect, test } from '@jest/globals';
import { statusFor } from '../health/history.ts';
import { wordAdvice } from './advice.ts';
import { hintsFor } from './attention.ts';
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
