import { expect, test } from '@jest/globals';
import { forwardFailure } from './port-forward.ts';

const access = { typed: ['--namespace=team'] };
const FORBIDDEN = 'error: error upgrading connection: pods "bao-0" is forbidden: User "a" cannot create resource';

test.each([true, false])('a Service without a pod is a cluster without a leader (%s)', (ignoresAddress) => {
  const errors = 'error: timed out waiting for the condition';
  expect(forwardFailure(access, 'bao', errors, ignoresAddress)).toMatchObject({
    message: 'bao has no leader to connect to',
    hint: 'See: kubectl openbao status bao --namespace=team',
  });
});

test.each([
  [FORBIDDEN, true, 'create pods/portforward'],
  ['', true, 'kubectl openbao status'],
  [FORBIDDEN, false, 'Set BAO_ADDR'],
])('suggests BAO_ADDR only to a command that obeys it: %j, %s', (errors, ignoresAddress, hint) => {
  expect(forwardFailure(access, 'bao', errors, ignoresAddress).hint).toContain(hint);
});
