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

test('an executor that does not know a flag is named by its image', () => {
  expect(failureWithoutReport(2, "error: unknown option '--recursive'", 'executor:v0.1.0')).toMatchObject({
    message: "executor:v0.1.0: error: unknown option '--recursive'",
    hint: expect.stringContaining('spec.backup.executorImage'),
  });
});
