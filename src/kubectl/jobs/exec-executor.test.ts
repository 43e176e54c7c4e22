import { expect, test } from '@jest/globals';
import { failureWithoutReport } from './exec-executor.ts';

test.each([
  [2, 'older than this plugin'],
  [137, 'ran out of memory'],
  [1, 'pods/exec'],
])('without a report, the exit code %i decides the hint, whatever the text', (code, hint) => {
  expect(failureWithoutReport(code, 'any text\nmore')).toMatchObject({
    message: 'kubectl exec: any text',
    hint: expect.stringContaining(hint),
  });
});
