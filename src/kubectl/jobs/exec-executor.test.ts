import { expect, test } from '@jest/globals';
import { failureWithoutReport } from './exec-executor.ts';

test.each([
  [137, 'ran out of memory'],
  [1, 'pods/exec'],
])('without a report, the exit code %i decides the hint, whatever the text', (code, hint) => {
  expect(failureWithoutReport(code, 'any text\nmore')).toMatchObject({
    message: 'kubectl exec: any text',
    hint: expect.stringContaining(hint),
  });
});

test('an executor that does not know the flag for the version is named by its image', () => {
  expect(failureWithoutReport(2, "error: unknown option '--caller-version=0.7.0'", 'executor:v0.1.0')).toMatchObject({
    code: 'other-version',
    message: expect.stringContaining('the executor executor:v0.1.0 is older'),
    hint: expect.stringContaining('spec.backup.executorImage'),
  });
});
