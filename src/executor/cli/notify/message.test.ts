import { describe, expect, test } from '@jest/globals';
import type { ReportedResult } from '../../../api/report.ts';
import type { Settings } from '../../../api/settings.ts';
import { describeRun, isScheduled, type NotifiedRun, wasCancelled } from './message.ts';
import { urlFailure } from './notify.ts';
import { notificationRequest } from './request.ts';

function runOf(result: object, settings: Settings = {}, more: Partial<NotifiedRun> = {}): NotifiedRun {
  const report = { version: 1, command: 'backup', ok: true, ...(result as ReportedResult) } as const;
  return {
    report,
    settings: { cluster: 'bao', ...settings },
    env: {},
    scheduled: false,
    took: 1_000,
    ...more,
  };
}

const backup = { key: 'default/bao/new.snap', bytes: 10 };
const failed = (code: string, message = 'why'): object => ({ failure: { code, message } });

test.each<[string, object, Settings, string | undefined]>([
  ['a backup', { backup }, {}, undefined],
  ['failed retention', { backup, ...failed('retention-failed') }, {}, 'retention-failed'],
  ['held retention', { backup, held: { message: 'lost' } }, {}, 'retention-held'],
  [
    'a backup of a recreated cluster',
    { backup, inventory: { predecessor: { newest: 'old' } } },
    {},
    'predecessor-backups',
  ],
  ['a sealed sandbox', { rehearsal: { level: 2 } }, {}, undefined],
  ['a sealed sandbox with a known secret', { rehearsal: { level: 2 } }, { knownSecret: 'a/b' }, 'secret-not-read'],
  ['a known secret that was read', { rehearsal: { level: 4 } }, { knownSecret: 'a/b' }, undefined],
])('the status of %s', (_what, result, settings, code) => {
  expect(describeRun(runOf(result, settings))).toMatchObject({ code, status: code ? 'failure' : 'success' });
});

test.each([
  ['bao-backup-29960820', true],
  ['bao-backup-1a2b3c4d', true],
  ['bao-backup-1797562800', false],
  ['bao-backup-now', false],
  ['bao-manual-1218093000', false],
  ['foo-backup-29960820', false],
])('the Job %s is scheduled: %s', (jobName, expected) => {
  expect(isScheduled(runOf({}, { jobName }, { env: { BACKUP_CRON_JOB: 'bao-backup' } }))).toBe(expected);
});

test('the Job of a copy has no CronJob, and is marked as scheduled by its flag', () => {
  const more = { env: { BACKUP_CRON_JOB: 'bao-copy-offsite' }, scheduled: true };
  expect(isScheduled(runOf({}, { jobName: 'bao-copy-offsite' }, more))).toBe(true);
});

test.each<[string, Settings, Partial<NotifiedRun>, boolean]>([
  ['a person', {}, {}, true],
  ['systemd', {}, { scheduled: true }, false],
  ['a drain', { jobName: 'job' }, {}, true],
  ['the deadline of its pod', { jobName: 'job', timeBudget: 900 }, {}, false],
])('a run that is stopped by %s', (_what, settings, more, cancelled) => {
  expect(wasCancelled(runOf(failed('interrupted'), settings, more))).toBe(cancelled);
  expect(wasCancelled(runOf(failed('store-failed'), settings, more))).toBe(false);
});

describe('the request', () => {
  const failure = describeRun(runOf(failed('store-failed', '<!channel> & "x"')));
  const UUID = '5bf66975-d4c7-4bf5-bcc8-b8d8a82ea278';

  test('for Slack has a text in which the words of a server stay text', () => {
    const url = 'https://hooks.slack.com/services/T0/B0/x';
    expect(JSON.parse(notificationRequest(url, failure, url).body ?? '')).toMatchObject({
      text: 'OpenBao backup of default/bao failed: &lt;!channel&gt; &amp; "x" (store-failed)',
    });
  });

  test('for Uptime Kuma has status and text in the query, whatever the URL had', () => {
    const offered = 'https://kuma.example.com/api/push/token?status=up&msg=OK&ping=';
    const { url, body } = notificationRequest(offered, failure, offered);
    expect([body, [...url.searchParams]]).toEqual([
      undefined,
      [
        ['status', 'down'],
        ['msg', failure.text],
        ['ping', ''],
      ],
    ]);
    expect(notificationRequest(offered, describeRun(runOf({ backup })), offered).url.searchParams.get('status')).toBe(
      'up',
    );
  });

  test.each([
    ['https://uptime.example.com/api/v1/heartbeat/abc', 'https://uptime.example.com/api/v1/heartbeat/abc'],
    ['https://checks.example.com/ping/key/bao?create=1/fail', undefined],
    ['https://checks.example.com/ping/key/bao?a=b', 'https://checks.example.com/ping/key/bao?create=1'],
  ])('is refused for %s, where success goes to %s', (url, successUrl) => {
    expect(() => notificationRequest(url, failure, successUrl)).toThrow('would record the failure as a success');
  });

  test.each<[string, unknown]>([
    [
      'https://discord.com/api/webhooks/1/token',
      { content: `\`\`\`\n${failure.text}\n\`\`\``, allowed_mentions: { parse: [] } },
    ],
    ['https://chat.googleapis.com/v1/spaces/A/messages?key=k', { text: expect.stringContaining('‹!channel›') }],
    ['https://gotify.example.com/message?token=t', expect.objectContaining({ message: failure.text })],
    [
      'https://prod-1.westus.logic.azure.com/workflows/a/triggers/manual/paths/invoke?sig=s',
      expect.objectContaining({
        status: 'failure',
        attachments: [expect.objectContaining({ contentType: 'application/vnd.microsoft.card.adaptive' })],
      }),
    ],
  ])('for %s has the body that it takes', (url, body) => {
    expect(JSON.parse(notificationRequest(url, failure, url).body ?? '')).toEqual(body);
  });

  test.each([`https://hc-ping.com/${UUID}`, 'https://hc-ping.com/key/slug', `https://checks.example.com/ping/${UUID}`])(
    'is refused if %s would record a failure as a success',
    (url) => {
      expect(() => notificationRequest(url, failure, undefined)).toThrow('would record the failure as a success');
      expect(notificationRequest(`${url}/fail`, failure, url).url.href).toBe(`${url}/fail`);
    },
  );
});

test('one URL for success and failure of an unknown receiver is doubtful, until #status is added', () => {
  const url = 'https://receiver.example.com/hook';
  const problemOf = (failureUrl: string) =>
    urlFailure('backup', 'failure', { BACKUP_SUCCESS_URL: url, BACKUP_FAILURE_URL: failureUrl });
  const { isDoubt, failure } = problemOf(url) ?? {};
  expect(isDoubt).toBe(true);
  expect(failure?.message).toContain('a monitor that ignores the body records a failure as a success');
  expect(failure?.hint).toMatch(/^Give another URL.* add #status/);
  expect(problemOf(`${url}#status`)).toBeUndefined();
});

test('a command is in a message whole, or not at all', () => {
  const hint = 'Run: backup-executor prune --max-count=1 --pin=kqzmtbxw';
  const losses = [{ what: 'an engine', backup: 'old.snap' }];
  for (let length = 1_000; length < 1_600; length += 7) {
    const message = 'x'.repeat(length);
    const ofFailure = describeRun(runOf({ failure: { code: 'store-failed', message, hint } })).text;
    expect(ofFailure.includes('Run:')).toBe(ofFailure.endsWith(hint));
    const ofHold = describeRun(runOf({ backup, held: { message, key: backup.key, losses } })).text;
    expect(ofHold.includes('To see')).toBe(ofHold.endsWith('--seal-file=FILE'));
  }
});
