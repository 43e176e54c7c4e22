import { expect, test } from '@jest/globals';
import { KUBERNETES, render } from '../base/words.ts';
import { sealIn, sealStanzas, unsetVariableHint } from './seal-configuration.ts';

const options = { kms_key_id: 'alias/openbao' };

test.each([
  { seal: [{ awskms: options }] },
  { seal: { awskms: options } },
  { seal: { awskms: [options] } },
  { seal: [{ transit: { disabled: 'true' } }, { awskms: options }] },
  { seal: { transit: { disabled: true }, awskms: options } },
])('%j has the seal awskms', (configuration) => {
  expect(sealIn(configuration)).toMatchObject({ type: 'awskms', options });
});

test.each([undefined, 'seal', {}, { seal: [] }, { seal: 'awskms' }, { seal: { awskms: { disabled: true } } }])(
  '%j has no seal',
  (configuration) => {
    expect(sealIn(configuration)).toBeUndefined();
  },
);

test('of all plugins and settings, a server gets only those of seals', () => {
  const stanzasOf = (...plugin: object[]) => {
    const seal = sealIn({ seal: { awskms: options }, plugin, plugin_directory: '/plugins', audit: [{}] });
    return seal && sealStanzas(seal);
  };
  const kms = { kms: { awskms: { command: 'kms' } } };
  const secret = { secret: { aws: { command: 'aws' } } };
  const seal = [{ awskms: options }];
  expect(stanzasOf(secret, kms)).toEqual({ seal, plugin: [kms], plugin_directory: '/plugins' });
  expect(stanzasOf(secret)).toEqual({ seal });
});

test('the hint for a missing seal variable names it with its prefix', () => {
  const seal = sealIn({ seal: { static: { current_key: 'env://SEAL_KEY' } } });
  expect(render(unsetVariableHint(seal, {}) ?? '', { ...KUBERNETES, place: 'machine' })).toContain(
    'set REHEARSAL_ENV_SEAL_KEY',
  );
  expect(unsetVariableHint(seal, { SEAL_KEY: 'key' })).toBeUndefined();
});
