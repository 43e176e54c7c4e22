import { expect, test } from '@jest/globals';
import { DEFAULT_OPENBAO_VERSION } from '../api/cluster/spec.ts';
import { CRITICAL_ADVISORIES, criticalAdvisoriesOf } from './advisories.ts';

const idsOf = (version: string | undefined): string[] => criticalAdvisoriesOf(version).map(({ id }) => id);

test('the default version has no known critical advisory', () => {
  expect(idsOf(DEFAULT_OPENBAO_VERSION)).toEqual([]);
});

test.each(['2.6.2', '2.6.2-ubi', '2.6.2+hsm', '2.7.0-beta1', '2.7.0-rc.1'])(
  '%s lacks the fix of 2.6.3 and 2.7.0',
  (version) => {
    expect(idsOf(version)).toEqual(['GHSA-j6wc-jpvg-xfxq']);
  },
);

test('an older version also has the advisories that were fixed since', () => {
  expect(idsOf('2.6.1')).toEqual(['GHSA-j6wc-jpvg-xfxq', 'GHSA-rh46-vc3j-w2w3']);
  expect(idsOf('2.5.5')).toEqual([...idsOf('2.6.1'), 'GHSA-34fc-gh42-pj53']);
  expect(idsOf('2.4.0')).toEqual([...idsOf('2.5.5'), 'GHSA-7q7g-x6vg-xpc3', 'GHSA-cpj3-3r2f-xj59']);
});

test.each(['2.6.3', '2.6.3-ubi', '2.6.10', '2.7.0', '2.7.1-beta1', '2.10.0', '3.0.0', 'latest', undefined])(
  'none is known of %s',
  (version) => {
    expect(idsOf(version)).toEqual([]);
  },
);

test('a version that fixes an advisory also fixes those after it in the table', () => {
  for (const [index, { fixedIn }] of CRITICAL_ADVISORIES.entries()) {
    const left = fixedIn.flatMap(criticalAdvisoriesOf);
    expect(CRITICAL_ADVISORIES.slice(index).filter((advisory) => left.includes(advisory))).toEqual([]);
  }
});
