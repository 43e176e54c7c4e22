import { expect, test } from '@jest/globals';
import { chooseOpenBao } from './openbao.ts';

const image = (tag: string): string => `openbao/openbao:${tag}`;

test('tests run the newest image, with upgrades from the newest of an earlier minor version', () => {
  expect(chooseOpenBao(['2.6.2', '2.7.4', 'latest', '2.7.10', '2.6.6'].map(image))).toEqual({
    openbao: image('2.7.10'),
    previousOpenbao: image('2.6.6'),
    nextOpenbao: image('2.7.10'),
  });
});

test('what the engine lacks is left to the fallback, and a named image is taken as it is', () => {
  expect(chooseOpenBao([])).toEqual({});
  expect(chooseOpenBao([image('2.7.4')])).toEqual({ openbao: image('2.7.4') });
  expect(chooseOpenBao(['2.6.6', '2.7.4'].map(image), image('2.6.6'))).toEqual({ openbao: image('2.6.6') });
});
