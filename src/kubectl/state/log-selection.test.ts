import { expect, test } from '@jest/globals';
import { logCommand } from './log-selection.ts';

test('the logs of backups include rehearsals, and no members', () => {
  const command = logCommand({ flags: [] }, 'bao', 'backups', { tail: '1', operatorNamespace: 'system' });
  const selector = command.find((arg) => arg.startsWith('--selector='));
  expect(selector).toMatch(/instance=bao,.*component in \(backup, .*rehearsal/);
  expect(selector).not.toContain('server');
});
