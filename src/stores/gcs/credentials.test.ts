import { generateKeyPairSync } from 'node:crypto';
import { describe, expect, test } from '@jest/globals';
import { decodeJwt } from 'jose';
import { contextFor } from '../testing/context.ts';
import { identityFor } from './credentials.ts';

const { privateKey } = generateKeyPairSync('rsa', {
  modulusLength: 2048,
  privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
  publicKeyEncoding: { type: 'spki', format: 'pem' },
});
const key = {
  type: 'service_account',
  client_email: 'backup@p.iam.gserviceaccount.com',
  private_key: privateKey,
};
/** The file of a user who impersonates a service account. */
const acting = (source: object): object => ({
  type: 'impersonated_service_account',
  service_account_impersonation_url: 'https://iamcredentials.googleapis.com/',
  source_credentials: source,
});
const signal = new AbortController().signal;
const http = new URL('http://gcs:4443');

const identity = (json?: unknown): ReturnType<typeof identityFor> => {
  const text = typeof json === 'string' ? json : JSON.stringify(json);
  return identityFor(http, contextFor(text ? { 'credentials.json': text } : {}));
};

describe('identityFor', () => {
  test('names the key that has the file of credentials.json', () => {
    const credentials = { 'key.json': JSON.stringify(key), caCert: 'x' };
    expect(() => identityFor(http, contextFor(credentials))).toThrow(
      expect.objectContaining({ hint: expect.stringContaining('The Secret has key.json') }),
    );
  });

  test('passes over keys that are for other stores', async () => {
    const credentials = { accessKeyId: 'minio', secretAccessKey: 'minio123' };
    await expect(identityFor(http, contextFor(credentials))(signal)).resolves.toEqual({});
  });

  test('takes a key whose id was left empty', async () => {
    await expect(identity({ ...key, private_key_id: '' })(signal)).resolves.toHaveProperty('authorization');
  });

  test.each(['GOOG1Esecret', '{"private_key": secret, "type": "service_account"}'])(
    'shows nothing of a text that is not JSON: %s',
    (text) => {
      expect(() => identity(text)).toThrow(expect.objectContaining({ message: expect.not.stringContaining('secret') }));
    },
  );

  test('signs a token with a scope for an emulator, without a token service', async () => {
    const { authorization = '' } = await identity(key)(signal);
    const claims = decodeJwt(authorization.replace('Bearer ', ''));
    expect(claims).toMatchObject({
      iss: key.client_email,
      scope: 'https://www.googleapis.com/auth/cloud-platform',
    });
    expect(claims.aud).toBeUndefined();
  });

  test('is anonymous at an http endpoint without credentials', async () => {
    await expect(identity()(signal)).resolves.toEqual({});
  });

  test.each([
    ['{"type": "service_account"', 'credentials.json: is not JSON'],
    ['[1]', 'credentials.json: field type is missing'],
    [{ ...key, client_email: undefined }, 'credentials.json: field client_email is missing'],
    [{ ...key, private_key: '' }, 'credentials.json: field private_key is missing'],
    [{ ...key, private_key: 'secret' }, 'credentials.json: field private_key is not a private key in PEM form'],
    [{ ...key, type: 'gdch_service_account' }, 'credentials.json: field type is "gdch_service_account"'],
    [{ ...key, token_uri: 'oauth2' }, 'credentials.json: field token_uri is not a URL'],
    [{ type: 'external_account_authorized_user' }, 'credentials.json: field client_id is missing'],
    [{ type: 'authorized_user', client_id: 'a' }, 'credentials.json: field client_secret is missing'],
    [{ type: 'impersonated_service_account' }, 'credentials.json: field source_credentials is missing'],
    [acting({ type: 'authorized_user' }), 'credentials.json: field source_credentials.client_id is missing'],
    [acting(key), 'credentials.json: field service_account_impersonation_url names no service account'],
  ])('names the field that is wrong: %#', (json, description) => {
    expect(() => identity(json)).toThrow(description);
  });
});
