import { expect, test } from '@jest/globals';
import { asFailure, Failure } from './failure.ts';
import { fitParagraph } from './layout.ts';
import {
  type Audience,
  byPlace,
  field,
  flag,
  isAlarming,
  joinWords,
  KUBERNETES,
  note,
  ofDestination,
  render,
  renderAll,
  warning,
  words,
} from './words.ts';

const MACHINE: Audience = {
  place: 'machine',
  nameOf: (setting) => ('field' in setting ? 'BACKUP_BUCKET' : `${setting.flag} in backup.yaml`),
  style: (tone, text) => `<${tone}>${text}</>`,
};

test('one text names a setting as each reader knows it', () => {
  const who = byPlace({ kubernetes: 'the pod', machine: 'this machine' });
  const text = words`${field('spec.backup.target.bucket')} and ${flag('seal-file')} of ${who}: ${2}`;
  expect(String(text)).toBe('spec.backup.target.bucket and --seal-file of the pod: 2');
  expect(render(text, MACHINE)).toBe('BACKUP_BUCKET and seal-file in backup.yaml of this machine: 2');
});

test("the text of users and servers stays as it is, even if it looks like a program's own", () => {
  const value = 'warning: spec.backup.target.bucket of the pod';
  const text = joinWords([value, flag('pin')], ', ');
  expect(render(text, MACHINE)).toBe(`${value}, pin in backup.yaml`);
  expect(isAlarming(text)).toBe(false);
});

test('a warning stands out, also inside another text', () => {
  const text = words`  ${warning('late')}`;
  expect(isAlarming(text)).toBe(true);
  expect(render(text, MACHINE)).toBe('  <warning>warning:</> late');
});

test('a failure that is given another hint keeps its words and its data', () => {
  const first = new Failure('server-failed', words`${flag('pin')} fails`, { httpStatus: 400, reason: 'x' });
  const second = asFailure(first).with({ hint: words`Remove ${flag('pin')}.` });
  expect(second).toMatchObject({
    code: 'server-failed',
    httpStatus: 400,
    reason: 'x',
    hint: 'Remove --pin.',
  });
  expect(render(second.words, MACHINE)).toBe('pin in backup.yaml fails');
});

test("a setting of a copy's destination has its own name", () => {
  const reader = { ...MACHINE, nameInDestination: () => 'pin in copy.yaml' };
  expect(render(words`${flag('pin')}, ${ofDestination(flag('pin'))}`, reader)).toBe(
    'pin in backup.yaml, pin in copy.yaml',
  );
});

test('a terminal wraps a note below its label, but not a command on its own line', () => {
  const long = 'word '.repeat(20).trim();
  const command = `  run ${'--flag '.repeat(20)}`;
  const text = note(`${long}\n${command}`);
  expect(String(text)).toBe(`note: ${long}\n${command}`);
  expect(render(text, { ...KUBERNETES, fit: fitParagraph }).split('\n')).toEqual([
    `note:${' word'.repeat(15)}`,
    `     ${' word'.repeat(5)}`,
    command,
  ]);
});

test('each text in data is worded, and the rest is left as it is', () => {
  const kept = [{ time: new Date(0) }];
  const worded = renderAll<{ notes: string[]; kept: object }>({ notes: ['a', flag('pin')], kept }, MACHINE);
  expect(worded.notes).toEqual(['a', 'pin in backup.yaml']);
  expect(worded.kept).toBe(kept);
});
