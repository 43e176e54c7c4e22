import { expect, test } from '@jest/globals';
import { DEFAULT_OPENBAO_VERSION } from '../../../api/cluster/spec.ts';
import { requireTestedVersion } from './fresh.ts';

test.each(['2.4.0', '2.7.99', DEFAULT_OPENBAO_VERSION])('a partial restore takes OpenBao %s', (version) => {
  expect(() => requireTestedVersion({ product: 'openbao', version })).not.toThrow();
});

test.each(['2.8.0-beta20270201', '2.8.0', '3.0.0'])('a partial restore refuses OpenBao %s', (version) => {
  expect(() => requireTestedVersion({ product: 'openbao', version })).toThrow(
    `not tested with that of version ${version}`,
  );
});
