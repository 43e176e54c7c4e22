import { globSync, readFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { isOlder } from '../../src/base/version.ts';

/** The first version of each plugin without a known advisory. */
const FIXED_IN: Readonly<Record<string, string>> = {
  // CVE-2026-126312
  'auth-ldap': '0.2.0',
  'auth-radius': '0.2.0',
  'kms-aws': '0.1.0',
};

const named = globSync(['README.md', 'docs/**/*.{md,yaml}']).flatMap((page) => {
  const text = readFileSync(page, 'utf8');
  const declared = [...text.matchAll(/image: \S+\/openbao-plugin-(\S+)\s+version: v(\S+)/g)];
  const tuned = [...text.matchAll(/bao (auth|secrets) tune -plugin-version=v(\S+) (\w+)\//g)];
  return [
    ...declared.map(([, plugin = '', version = '']) => ({ page, plugin, version })),
    ...tuned.map(([, category = '', version = '', type = '']) => ({ page, plugin: `${category}-${type}`, version })),
  ];
});

test.each(named)('$page names no version of the plugin $plugin with a known advisory', ({ plugin, version }) => {
  expect(Object.keys(FIXED_IN)).toContain(plugin);
  expect(isOlder(version, FIXED_IN[plugin] ?? '')).toBe(false);
});
