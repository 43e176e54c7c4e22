import { X509Certificate } from 'node:crypto';
import { rootCertificates } from 'node:tls';
import { describe, expect, test } from '@jest/globals';
import { readCertificates } from './certificates.ts';

const [one = '', other = ''] = rootCertificates.map((pem) => `${pem.trim()}\n`);
const lines = one.trim().split('\n');

const subjects = (pems: readonly string[]): string[] => pems.map((pem) => new X509Certificate(pem).subject);

describe('readCertificates', () => {
  test.each<[string, string, readonly string[]]>([
    ['as it is', one, [one]],
    ['with text around it', `Subject: CN=x\n${one}\nthat is all`, [one]],
    ['with CRLF', one.replaceAll('\n', '\r\n'), [one]],
    ['whose line breaks became spaces', one.replaceAll('\n', ' '), [one]],
    ['whose line breaks are written out', one.replaceAll('\n', '\\n'), [one]],
    ['without line breaks', one.replaceAll('\n', ''), [one]],
    ['that is indented and in quotes', `"${one.replaceAll('\n', '\n    ')}"`, [one]],
    ['joined to another without a line break', `${one.trim()}${other}`, [one, other]],
    ['next to a damaged one', `${one.replace(lines[3] ?? '', '')}${other}`, [other]],
    ['next to a truncated one', `${lines.slice(0, 5).join('\n')}\n${other}`, [other]],
  ])('reads a certificate %s', (_how, text, certificates) => {
    expect(subjects(readCertificates(text, 'caCert'))).toEqual(subjects(certificates));
  });

  test.each([
    ['-----BEGIN CERTIFICATE-----\n…\n-----END CERTIFICATE-----', /^caCert: its certificate is damaged \(/],
    ['-----BEGIN CERTIFICATE-----\nMIIB...\n-----END CERTIFICATE-----', /^caCert: its certificate is damaged/],
    [one.replace(lines[3] ?? '', ''), /^caCert: its certificate is damaged/],
    [lines.slice(0, 5).join('\n'), /^caCert: contains no complete certificate$/],
    ['-----BEGIN PRIVATE KEY-----\nMIIB\n-----END PRIVATE KEY-----', /no complete certificate, but a private key/],
  ])('names what is wrong with %j', (text, message) => {
    expect(() => readCertificates(text, 'caCert')).toThrow(message);
  });
});
