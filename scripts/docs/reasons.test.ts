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

test('every section of the manual that a message names exists', () => {
  const code = globSync('src/**/*.ts', { cwd: ROOT }).map(readPage).join('\n');
  const named = [...code.matchAll(/manual[^"\n]* under \\?"(.*?)\\?"/g)];
  expect(named).not.toHaveLength(0);
  const manual = globSync('docs/**/*.md', { cwd: ROOT }).map(readPage).join('\n');
  const sections = named.map(([, section = '']) => section);
  expect(sections.filter((section) => !manual.includes(`# ${section}\n`))).toEqual([]);
});

test('the page of failure codes has every cause of failure, and no other', () => {
  const unreported = [...readPage('src/health/job-failure.ts').matchAll(CODE)].map(([, code = '']) => code);
  const rows = [...readPage('docs/reference/failure-codes.md').matchAll(/^- \*\*`([a-z-]+)`/gm)].map(
    ([, code]) => code,
  );
  expect(rows.sort()).toEqual([...new Set([...Object.keys(FAILURES), ...unreported, REPORT_LOST])].sort());
});

test('every page that a message prints exists', () => {
  const files = globSync(['src/**/*.ts', 'chart/{templates,files}/*.*'], { cwd: ROOT });
  const code = files.filter((file) => !file.endsWith('.test.ts')).map(readPage);
  const printed = code.flatMap((text) => text.match(/\bdocs\/[\w/-]+\.md(#[\w-]+)?/g) ?? []);
  expect(printed.length).toBeGreaterThan(8);
  for (const link of printed) {
    const [page = '', heading] = link.split('#');
    expect(pages).toContain(page);
    if (heading !== undefined) expect(headings(page)).toContain(heading);
  }
});
