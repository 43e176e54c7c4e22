import { expect, test } from '@jest/globals';
import { Failure } from '../base/failure.ts';
import type { MountInSandbox } from '../sandbox/engines.ts';
import { findLowercasedPaths } from './name-case.ts';

const mounts = [
  { path: 'auth/Apps/', type: 'approle' },
  { path: 'pki/', type: 'pki' },
  { path: 'kv/', type: 'kv' },
] as MountInSandbox[];

/** Like OpenBao 2.7.3, it lowercases the name of a role only where it has an endpoint. */
const ENDPOINT = /(?<=^auth\/Apps\/role\/)[^/]+(?=(\/secret-id)?$)/;

/** A server whose tokens are the texts of their policies. Certificates of issuers need no token. */
function sandboxThat({ folds }: { folds: boolean }) {
  const request = (_method: string, path: string, { token = '' } = {}) => {
    const compared = folds ? path.replace(ENDPOINT, (name) => name.toLowerCase()) : path;
    const isAllowed = token.includes(`"${compared}"`) || path.endsWith('/pem');
    return isAllowed ? Promise.resolve({}) : Promise.reject(new Failure('config', 'denied', { httpStatus: 403 }));
  };
  return { node: { request }, token: '', signal: new AbortController().signal };
}

const PATHS = [
  'auth/Apps/role/MyApp/secret-id',
  'auth/x0x/role/Prod/x0x',
  'auth/Apps/role/Prod/secretx0x',
  'auth/Apps/role/small',
  'pki/issuer/Root/pem',
  'pki/roles/Web',
  'kv/Team',
];

test.each([
  [false, {}],
  [
    true,
    {
      'auth/Apps/role/MyApp/secret-id': 'auth/Apps/role/myapp/secret-id',
      'auth/Apps/role/Prod/secretx0x': 'auth/Apps/role/prod/secretx0x',
      'auth/x0x/role/Prod/x0x': 'auth/x0x/role/prod/x0x',
    },
  ],
])('finds the paths that a server lowercases, at any depth: %s', async (folds, expected) => {
  const found = await findLowercasedPaths(sandboxThat({ folds }), mounts, PATHS, (text) => Promise.resolve(text));
  expect(Object.fromEntries(found)).toEqual(expected);
});
