import { X509Certificate } from 'node:crypto';
import { expect, test } from '@jest/globals';
import { isIssuedByOperator, issueCertificate, makeAuthority, whyRenew } from './certificates.ts';

const NOW = new Date('2026-07-01T12:00:00Z');
const hosts = ['bao.prod.svc', '127.0.0.1'];

test('a certificate is renewed when it ends soon, has other names, or its CA was replaced', async () => {
  const [authority, another] = await Promise.all([makeAuthority('prod/bao', NOW), makeAuthority('prod/bao', NOW)]);
  const pair = await issueCertificate(authority, hosts, NOW);
  expect(whyRenew(pair, authority, hosts, NOW)).toBeUndefined();
  expect(whyRenew(pair, another, hosts, NOW)).toBe('it is of another CA');
  expect(whyRenew(pair, authority, [...hosts, 'bao.example.com'], NOW)).toBe('it does not cover bao.example.com');
  expect(whyRenew(pair, authority, ['127.0.0.1'], NOW)).toBe('it still covers bao.prod.svc');
  expect(whyRenew(pair, authority, hosts, new Date('2027-05-01'))).toMatch(/^it ends on 2027-07-01/);
});

test.each([
  ['bäo.example.com', 'DNS:xn--bo-via.example.com'],
  ['Bao.Example.com', 'DNS:bao.example.com'],
  ['*.example.com', 'DNS:*.example.com'],
  // As the first release took them: no client asks for such names, and the rest of the certificate is good.
  ['https://bao.example.com', 'DNS:https://bao.example.com'],
  ['bäo.example.com:8200', undefined],
])('%s is written in a certificate as %s', async (host, name) => {
  const authority = await makeAuthority('prod/bao', NOW);
  const pair = await issueCertificate(authority, ['localhost', host], NOW);
  const names = ['DNS:localhost', name].filter(Boolean).join(', ');
  expect(new X509Certificate(pair.certificate).subjectAltName).toBe(names);
  expect(whyRenew(pair, authority, ['localhost', host], NOW)).toBeUndefined();
});

test.each(['2001:DB8::1', '2001:db8:0:0:0:0:0:1', '64:ff9b::10.0.0.1', '::ffff:10.0.0.1'])(
  'a certificate covers %s, however that is written',
  async (address) => {
    const authority = await makeAuthority('prod/bao', NOW);
    const pair = await issueCertificate(authority, [address], NOW);
    expect(whyRenew(pair, authority, [address], NOW)).toBeUndefined();
  },
);

test('the operator recognizes a certificate by the subject and lifetime that all releases have given it', async () => {
  const issued = await issueCertificate(await makeAuthority('prod/bao', NOW), hosts, NOW);
  expect(isIssuedByOperator(new X509Certificate(issued.certificate))).toBe(true);
  const isOwn = (subject: string, hours: number): boolean => {
    const validToDate = new Date(NOW.getTime() + hours * 3_600_000);
    return isIssuedByOperator({ subject, validFromDate: NOW, validToDate });
  };
  expect(isOwn('CN=openbao', 8_761)).toBe(true);
  expect(isOwn('CN=openbao', 8_760)).toBe(false);
  expect(isOwn('CN=bao.example.com', 8_761)).toBe(false);
});
