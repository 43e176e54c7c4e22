import { expect, test } from '@jest/globals';
import { Failure } from '../../../base/failure.ts';
import { hasNextSteps, nextSteps, withNextSteps } from './advice.ts';

const SERVICE = 'Use the command in your crontab, or with systemd: systemctl start backup-executor.service';

test.each([
  [true, true, /administrator\. The token that restored is still valid/],
  [false, false, /administrator\. The token that restored is not valid/],
  [true, undefined, /administrator\.\n/],
])('a restore ends with both logins (taken over: %s, token valid: %s)', (hasTakenOver, tokenValid, login) => {
  const steps = nextSteps({ options: {} }, { backup: { key: 'any.snap' } }, { hasTakenOver, tokenValid }).join('\n');
  expect(steps).toMatch(login);
  expect(steps).toContain(SERVICE);
  expect(steps.includes('If this was a test')).toBe(!hasTakenOver);
});

test('so does one whose servers are not back yet, after what they need', () => {
  const { code, hint } = withNextSteps(new Failure('restore-unsettled', 'sealed', { hint: 'Unseal them.' }), {
    settings: {},
  });
  expect(code).toBe('restore-unsettled');
  expect(hint).toMatch(new RegExp(`^Unseal them.\\n.*administrator.*${SERVICE}$`));
});

test.each([
  [{}, true],
  [{ test: true }, false],
  [{ jobName: 'undo-restore' }, false],
])('with %j, the next steps are shown: %s', (settings, isShown) => {
  expect(hasNextSteps({ settings })).toBe(isShown);
});
