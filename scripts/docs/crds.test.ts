import { expect, test } from '@jest/globals';
import { KINDS } from '../../src/api/kinds.ts';
import { crdTemplate } from './crds.ts';

test('Helm prints braces in a description unchanged', () => {
  const [kind] = KINDS;
  if (kind === undefined) throw new Error('there is no kind');
  expect(crdTemplate({ ...kind, description: 'Write {{ this }}.' })).toContain(
    'description: Write {{ "{{" }} this }}.',
  );
});
