import { globSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from '@jest/globals';
import { FAILURES } from '../../src/base/failure.ts';
import { REPORT_LOST } from '../../src/health/job-outcome.ts';
import { anchorOf, readPage } from './examples.ts';

const ROOT = join(import.meta.dirname, '../..');

/** Failure codes that the controller assigns to a run without a report. */
const CODE = /code(?:: | = )'([a-z-]+)'/g;

/** The pages that people read, by their paths. */
const pages = globSync('{*,docs/**/*}.md', { cwd: ROOT });

/** What a link to a page may lead to: its headings. */
const headings = (page: string): string[] =>
  [...readPage(page).matchAll(/^#+ (.*)$/gm)].map(([, text = '']) => anchorOf(text));

test('every link to a heading resolves', () => {
  const links = pages.flatMap((page) =>
    [...readPage(page).matchAll(/\]\(([^):]*)#([^)]+)\)/g)].map(([link, path = '', heading = '']) => ({
      link: `${page}: ${link}`,
      heading,
      target: path === '' ? page : join(dirname(page), path),
    })),
  );
  expect(links.length).toBeGreaterThan(50);
  expect(links.filter(({ target, heading }) => !headings(target).includes(heading))).toEqual([]);
});

/** The sections of the manual that messages of released versions name. */
const RELEASED_SECTIONS = [
  'A new volume has old data',
  'All volumes are lost',
  'An old disk returns',
  'Change it',
  'Change the seal key',
  'Kept disks',
  'LDAP, Kerberos and RADIUS',
  'Locked out',
  'Log in',
  'Read a kept disk',
  'Replace the CA',
  'Servers without the operator',
  'The Secret holds another seal key',
  'The cluster came back empty',
  'The cluster does not come back',
  'The first backup',
  'The login of backups',
  'The survivors are behind',
  'Undo a rescue',
  'What a leaked key has given away',
  'When it refuses',
  'Where members run',
];

test('every section of the manual that a message names exists, also those of released versions', () => {
  const code = globSync('src/**/*.ts', { cwd: ROOT }).map(readPage).join('\n');
  const named = [...code.matchAll(/manual[^"\n]* under \\?"(.*?)\\?"/g)];
  expect(named).not.toHaveLength(0);
  const manual = globSync('docs/**/*.md', { cwd: ROOT }).map(readPage).join('\n');
  const sections = [...named.map(([, section = '']) => section), ...RELEASED_SECTIONS];
  expect(sections.filter((section) => !manual.includes(`# ${section}\n`))).toEqual([]);
});

test('the page of failure codes has every cause of failure, and no other', () => {
  const unreported = [...readPage('src/health/job-failure.ts').matchAll(CODE)].map(([, code = '']) => code);
  const rows = [...readPage('docs/reference/failure-codes.md').matchAll(/^- \*\*`([a-z-]+)`/gm)].map(
    ([, code]) => code,
  );
  expect(rows.sort()).toEqual([...new Set([...Object.keys(FAILURES), ...unreported, REPORT_LOST])].sort());
});

/** What messages of released versions print. The alerts' runbooks have a test of their own. */
const RELEASED_LINKS = [
  'docs/back-up/backups.md#change-the-bucket',
  'docs/back-up/protect-backups.md#google-and-azure',
  'docs/backups.md#change-the-bucket',
  'docs/disasters.md',
  'docs/reference/conditions.md',
  'docs/restore.md#isolate-a-second-cluster',
  'docs/restore.md#the-cluster-does-not-come-back',
  'docs/stolen-key.md',
];

test('every page that a message prints exists, also those of released versions', () => {
  const files = globSync(['src/**/*.ts', 'chart/{templates,files}/*.*'], { cwd: ROOT });
  const code = files.filter((file) => !file.endsWith('.test.ts')).map(readPage);
  const printed = code.flatMap((text) => text.match(/\bdocs\/[\w/-]+\.md(#[\w-]+)?/g) ?? []);
  expect(printed.length).toBeGreaterThan(RELEASED_LINKS.length);
  for (const link of [...printed, ...RELEASED_LINKS]) {
    const [page = '', heading] = link.split('#');
    expect(pages).toContain(page);
    if (heading !== undefined) expect(headings(page)).toContain(heading);
  }
});
