import { describe, expect, test } from '@jest/globals';
import { decide, fullName, type Machine, registryOf } from './plan.ts';

const image = { name: 'openbao/openbao:2.4.0', recipe: 'new' };
const machine = (images: [string, string | undefined][], ...registries: string[]): Machine => ({
  images: new Map(images),
  registries: new Set(registries),
});

test.each([
  ['debian:bookworm-slim', 'registry-1.docker.io'],
  ['openbao/openbao:2.4.0', 'registry-1.docker.io'],
  ['mcr.microsoft.com/azure-storage/azurite:3.37.0', 'mcr.microsoft.com'],
  ['localhost:5000/openbao:1', 'localhost:5000'],
  ['localhost/openbao:1', 'localhost'],
  ['docker.io/openbao/openbao:2.4.0', 'registry-1.docker.io'],
])('%s is looked for at %s', (name, registry) => {
  expect(registryOf(name)).toBe(registry);
});

test('nodes know an image by its registry too', () => {
  expect(fullName('openbao/openbao:2.4.0')).toBe('docker.io/openbao/openbao:2.4.0');
  expect(fullName('docker.io/openbao/openbao:2.4.0')).toBe('docker.io/openbao/openbao:2.4.0');
  expect(fullName('localhost:5000/openbao:1')).toBe('localhost:5000/openbao:1');
});

describe('a machine that reaches the registry', () => {
  test('pulls what is missing', () => {
    expect(decide(image, machine([], 'registry-1.docker.io'))).toEqual({
      name: image.name,
      action: 'pull',
      because: 'it is not there, and registry-1.docker.io responds',
    });
  });

  test('pulls what an older recipe has built', () => {
    expect(decide(image, machine([[image.name, 'old']], 'registry-1.docker.io'))).toMatchObject({
      action: 'pull',
      because: 'its recipe has changed, and registry-1.docker.io responds',
    });
  });
});

describe('a machine that does not reach the registry', () => {
  test('builds what is missing, though another registry responds', () => {
    expect(decide(image, machine([], 'mcr.microsoft.com'))).toEqual({
      name: image.name,
      action: 'build',
      because: 'it is not there, and registry-1.docker.io does not respond',
    });
  });

  test('builds again what an older recipe has built', () => {
    expect(decide(image, machine([[image.name, 'old']]))).toMatchObject({ action: 'build' });
  });
});

test('an unpublished image is built, whichever registry responds', () => {
  const minio = { name: 'localhost/openbao-operator/minio:test', recipe: 'new' };
  expect(decide(minio, machine([], 'localhost', 'registry-1.docker.io')).action).toBe('build');
});

describe('an image without a recipe', () => {
  const given = { ...image, recipe: undefined };

  test('is taken as it is', () => {
    expect(decide(given, machine([[image.name, 'old']], 'registry-1.docker.io')).action).toBe('keep');
  });

  test('is pulled, and never built', () => {
    expect(decide(given, machine([], 'registry-1.docker.io')).action).toBe('pull');
    expect(decide(given, machine([]))).toMatchObject({
      action: 'missing',
      because: 'it is not there, and registry-1.docker.io does not respond',
    });
  });
});

test.each([[[]], [['registry-1.docker.io']]])('nothing is done about an image that is right (%j)', (registries) => {
  expect(decide(image, machine([[image.name, 'new']], ...registries)).action).toBe('keep');
  expect(decide(image, machine([[image.name, undefined]], ...registries)).action).toBe('keep');
});
