import { expect, test } from '@jest/globals';
import { flagWords } from './command-words.ts';

test('flags are repeated for a shell, without passwords', () => {
  const flags = {
    address: 'https://a,https://u:p@b',
    tokenFile: 'my token',
    usePathStyle: true,
    bucket: undefined,
  } as const;
  expect(flagWords(flags).map((word) => word.replace(/^'(--address.*)'$/, '$1'))).toEqual([
    '--address=https://a,https://b',
    "'--token-file=my token'",
    '--use-path-style',
  ]);
});
