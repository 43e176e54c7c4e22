import { expect, test } from '@jest/globals';
import { earlierVersion, laterVersion, requireNewerVersion } from './versions.ts';

test('later and earlier versions are derived from one', () => {
  expect(laterVersion(2, '2.6.9')).toBe('2.6.11');
  expect(laterVersion(1, '2.7.0-beta1')).toBe('2.7.1');
  expect(earlierVersion('2.6.2')).toBe('2.5.0');
  expect(earlierVersion('3.0.1')).toBe('2.0.0');
});

test('two versions between which there is no upgrade are refused, with the variables that name them', () => {
  expect(() => requireNewerVersion({ previousOpenbao: '2.6.2', nextOpenbao: '2.7.0' })).not.toThrow();
  expect(() => requireNewerVersion({ previousOpenbao: '2.6.2', nextOpenbao: '2.4.1' })).toThrow(
    /2\.6\.2 \(OPENBAO_PREVIOUS_IMAGE\) cannot be upgraded to 2\.4\.1 \(OPENBAO_NEXT_IMAGE\)/,
  );
});
