import { createHash, X509Certificate } from 'node:crypto';
import { describe, expect, test } from '@jest/globals';
import { type OpenedBackup, UnreadableEntry } from '../../../archive/opened-backup.ts';
import { authority } from '../../../base/testing/certificates.ts';
import type { ItemSource } from '../kind.ts';
import { crl } from './crl.ts';
import { defaultIssuer } from './default-issuer.ts';
import { issuer } from './issuer.ts';
import { issuerKey } from './key.ts';
import { manualChain } from './manual-chain.ts';
import { PKI_KINDS } from './pki.ts';
import { revocation } from './revocation.ts';
import { pkiSetting } from './setting.ts';

const ca = await authority();
const leaf = await ca.issue('web.example');

/** An engine with these entries. One that is null cannot be decrypted. */
function engine(entries: Readonly<Record<string, object | null>>): ItemSource {
  const read = (key: string): Buffer | undefined => {
    if (entries[key] === null) throw new UnreadableEntry('damaged');
    return entries[key] && Buffer.from(JSON.stringify(entries[key]));
  };
  const storage = { keys: Object.keys(entries), read: (key: string) => Promise.try(read, key) };
  return { namespace: '', mount: 'pki/', backup: {} as OpenedBackup, storage };
}

async function pathsIn(source: ItemSource): Promise<string[]> {
  const lists = PKI_KINDS.map(async (kind) =>
    Array.from((await kind.list(source)).keys(), (name) => kind.folder + name),
  );
  return (await Promise.all(lists)).flat();
}

const ISSUER = { id: 'i', name: 'root', key_id: 'k', certificate: ca.pem, usage: 14 };
const KEY = { id: 'k', name: '', private_key_type: 'ec', private_key: leaf.key };
const BUNDLE = { private_key_type: 'ec', private_key: leaf.key, certificate: leaf.cert, ca_chain: [ca.pem] };

describe('a CA in a backup', () => {
  test('an engine that was never used has no items', async () => {
    expect(await pathsIn(engine({ 'config/legacyMigrationBundleLog': {}, urls: { ocsp_servers: [] } }))).toEqual([]);
  });

  test('a key is listed by the hash of its public part, and by its ID if it has no name', async () => {
    const point = new X509Certificate(leaf.cert).publicKey.export({ type: 'spki', format: 'der' }).subarray(-65);
    const hash = createHash('sha1').update(point).digest('hex').match(/../g)?.join(':');

    expect(await issuerKey.list(engine({ 'config/key/k': KEY }))).toEqual(new Map([['k', { subject_key_id: hash }]]));
  });

  test('a managed key cannot come back, but its issuer can, without a CRL', async () => {
    const managed = { ...KEY, private_key_type: 'ManagedPrivateKey', private_key: 'a reference' };
    const source = engine({ 'config/issuer/i': ISSUER, 'config/key/k': managed });

    await expect(issuerKey.read(source, 'k')).rejects.toThrow(UnreadableEntry);
    await expect(issuerKey.read(source, 'k')).rejects.toThrow('it is a managed key');
    expect(await issuer.read(source, 'root')).toMatchObject({ id: 'i' });
    expect(await crl.list(source)).toEqual(new Map());
  });

  test.each([
    [{ private_key_type: 'external-key', external_key_ref: 'hsm:root' }, 'it is the external key "hsm:root"'],
    [{ private_key_type: 'of-a-later-version' }, 'its type "of-a-later-version" is not supported'],
  ])('a key without material is named for what it is, and not as damaged: %j', async (fields, reason) => {
    const source = engine({ 'config/key/k': { ...KEY, name: 'root', private_key: '', ...fields } });

    await expect(issuerKey.read(source, 'root')).rejects.toThrow(reason);
  });

  test('a stored field of an issuer is kept if the API has it, and otherwise named', async () => {
    const fields = { disable_name_checks: true, added_later: 'on', unset_later: false, serial_number: '01' };
    const source = engine({ 'config/issuer/i': { ...ISSUER, ...fields } });

    expect(await issuer.read(source, 'root')).toMatchObject({ settings: { disable_name_checks: true } });
    expect(await issuer.lostFields?.(source, 'root', {})).toEqual(['added_later']);
  });

  test.each([
    [issuer, 'config/issuer/x', 'x', null],
    [issuer, 'config/issuer/x', 'x', { ...ISSUER, certificate: 'none' }],
    [issuerKey, 'config/key/x', 'x', { ...KEY, private_key: leaf.key.slice(0, 80) }],
    [revocation, 'revoked/0a-0b', '0a:0b', { certificate_bytes: 'AAAA' }],
    [pkiSetting, 'urls', 'urls', null],
  ])('a damaged entry is listed, and its failure has none of its content: %#', async (kind, key, name, entry) => {
    const source = engine({ [key]: entry });

    expect([...(await kind.list(source)).keys()]).toContain(name);
    await expect(kind.read(source, name)).rejects.toEqual(new UnreadableEntry('its entry in the backup is damaged'));
  });

  test('the bundle of an engine from before Vault 1.11 is a default issuer with its key and its chain', async () => {
    const source = engine({ 'config/ca_bundle': BUNDLE });

    expect(await pathsIn(source)).toEqual([
      ...['issuer/default', 'issuer/current', 'issuer/parent-1'],
      ...['config/crl', 'key/current', 'issuer/current/crl'],
    ]);
    expect(await defaultIssuer.read(source, 'default')).toMatchObject({
      certificate: new X509Certificate(leaf.cert).toString(),
    });
    expect(await issuerKey.read(source, 'current')).toMatchObject({ privateKey: leaf.key });
  });

  test('such a bundle has only a key while its CSR is pending, and does not count after the migration', async () => {
    expect(await pathsIn(engine({ 'config/ca_bundle': { ...BUNDLE, certificate: '', ca_chain: null } }))).toEqual([
      'key/current',
    ]);
    expect(await pathsIn(engine({ 'config/ca_bundle': BUNDLE, 'config/legacyMigrationBundleLog': {} }))).toEqual([]);
  });

  test('a manual chain loses an issuer that was deleted', async () => {
    const source = engine({ 'config/issuer/i': { ...ISSUER, manual_chain: ['i', 'deleted'] } });

    expect((await manualChain.list(source)).get('root/manual_chain')).toEqual({ manual_chain: ['root'] });
  });

  test('an expired certificate is revoked again only if the engine did that', async () => {
    const entries = {
      'revoked/01': { certificate_bytes: new X509Certificate(leaf.cert).raw.toString('base64') },
    };
    const keeping = engine({ ...entries, 'config/crl': { allow_expired_cert_revocation: true } });

    expect(await revocation.read(engine(entries), '01')).toMatchObject({ until: expect.any(Number) });
    expect(await revocation.read(keeping, '01')).toMatchObject({ until: undefined });
  });

  test('the result names a CRL whose number is too high to be reached again', async () => {
    const limitWith = async (next: number) => {
      const numbers = {
        issuer_id_crl_map: { i: 'c' },
        crl_number_map: { c: next },
        last_complete_number_map: { c: next - 2 },
      };
      const source = engine({ 'config/issuer/i': ISSUER, 'config/key/k': KEY, 'crls/config': numbers });
      return crl.limitsOf?.(
        { name: 'root/crl', content: await crl.read(source, 'root/crl') },
        { ...source, state: 'missing', isOnly: true },
      );
    };

    expect(await limitWith(20_002)).toBeUndefined();
    expect(await limitWith(20_003)).toContain('was 20001, and begins at 1 again');
  });
});
