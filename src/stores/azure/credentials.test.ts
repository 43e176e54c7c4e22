import { StorageSharedKeyCredential } from '@azure/storage-blob';
import { describe, expect, test } from '@jest/globals';
import { parseTarget } from '../../api/parse-target.ts';
import { contextFor } from '../testing/context.ts';
import { type Account, accountFor, blobService } from './credentials.ts';

const accountKey = Buffer.from('a key').toString('base64');
const connectionString =
  `DefaultEndpointsProtocol=https;AccountName=acct;AccountKey=${accountKey};` + 'EndpointSuffix=core.windows.net';

const account = (credentials: Record<string, string>, endpoint?: string): Account => {
  const target = parseTarget({ provider: 'azure', bucket: 'b', endpoint, azure: { storageAccount: 'acct' } });
  return accountFor(target, contextFor(credentials));
};

describe('accountFor', () => {
  test('takes address and key from a connection string', () => {
    const { service, credential } = account({ connectionString });
    expect(service).toBe('https://acct.blob.core.windows.net');
    expect(credential).toBeInstanceOf(StorageSharedKeyCredential);
  });

  test('takes a connection string with a signature instead of a key', () => {
    const given = 'BlobEndpoint=https://acct.blob.core.windows.net/;SharedAccessSignature=?sv=2024&sig=a%3D';
    expect(account({ connectionString: given })).toMatchObject({
      service: 'https://acct.blob.core.windows.net',
      signature: 'sv=2024&sig=a%3D',
    });
  });

  test('lets the endpoint of the target win over that of a connection string', () => {
    expect(account({ connectionString }, 'https://10.0.0.5').service).toBe('https://10.0.0.5/acct');
  });

  test('takes what is empty for missing, as templates leave it', () => {
    const { credential } = account({ accountKey, connectionString: '', sasToken: '', clientSecret: '' });
    expect(credential).toBeInstanceOf(StorageSharedKeyCredential);
  });

  test('takes a bare signature, as the portal shows it', () => {
    expect(account({ sasToken: '?sv=2024&sig=a%3D\n' })).toMatchObject({ signature: 'sv=2024&sig=a%3D' });
  });

  test.each([
    [{ accountKey, connectionString }, 'accountKey and connectionString are both given'],
    [{ accountKey: 'not base64!' }, 'accountKey: is not an access key'],
    [{ connectionString: 'AccountName=other;AccountKey=x' }, 'is for the account other, not for acct'],
    [{ sasToken: accountKey }, 'sasToken: is not a shared access signature'],
    [{ tenantId: 't', clientId: 'c' }, 'credentials: clientSecret is missing'],
    [{ connectionString: 'AccountName=acct' }, 'has neither AccountKey nor SharedAccessSignature'],
  ])('refuses credentials that cannot be meant: %#', (credentials, description) => {
    expect(() => account(credentials)).toThrow(description);
  });

  test('sends no identity over http', () => {
    expect(() => account({}, 'http://10.0.0.5')).toThrow(
      'http://10.0.0.5/acct needs accountKey, connectionString or sasToken',
    );
  });
});

test.each([
  ['Azure itself', undefined, 'https://acct.blob.core.windows.net'],
  ['another Azure cloud', 'https://acct.blob.core.usgovcloudapi.net/', 'https://acct.blob.core.usgovcloudapi.net'],
  ['a domain of the user', 'https://backups.example.com', 'https://backups.example.com'],
  ['an IP address', 'http://127.0.0.1:10000', 'http://127.0.0.1:10000/acct'],
  ['an IPv6 address', 'http://[::1]:10000/', 'http://[::1]:10000/acct'],
  ['a name without dots', 'https://azurite:10000', 'https://azurite:10000/acct'],
  ['a path that names the account already', 'http://127.0.0.1:10000/acct/', 'http://127.0.0.1:10000/acct'],
  ['a service of a cluster, with its path', 'http://azurite.ns.svc:10000/acct', 'http://azurite.ns.svc:10000/acct'],
])('finds the account behind %s', (_name, endpoint, expected) => {
  expect(blobService(endpoint, 'acct')).toBe(expected);
});
