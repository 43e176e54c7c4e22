import { describe, expect, test } from '@jest/globals';
import { readText, type TextForm } from './given-text.ts';

const TOKEN = 's.aaaabbbbccccddddeeeeffff';
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');
const base64 = (text: string): string => Buffer.from(text).toString('base64');

describe('readText', () => {
  test.each<[string, Uint8Array]>([
    ['as it is', Buffer.from(TOKEN)],
    ['with line breaks and spaces at both ends', Buffer.from(`\r\n ${TOKEN} \r\n`)],
    ['with a byte-order mark', Buffer.from(`\uFEFF${TOKEN}\n`)],
    ['in UTF-16, as PowerShell writes it', utf16(`\uFEFF${TOKEN}\r\n`)],
    ['in UTF-16 without a mark', utf16(TOKEN)],
    ['in big-endian UTF-16', utf16(`\uFEFF${TOKEN}`).swap16()],
  ])('reads a text %s', (_how, bytes) => {
    expect(readText(bytes, 'token', 'line')).toBe(TOKEN);
  });

  test('keeps the leading spaces of a password, and trims everything else', () => {
    expect(readText(Buffer.from('\r\n  minio123 \n'), 'secretAccessKey', 'password')).toBe('  minio123');
  });

  test.each<[string, TextForm, RegExp]>([
    [`"${TOKEN}"`, 'line', /^token: is in quotes/],
    [`s.aaaa\u200Bbbbb`, 'line', /^token: has an invisible character \(U\+200B\)/],
    [`s.aaaa\u200Bbbbb`, 'password', /U\+200B/],
    ['AKIA…', 'name', /is the placeholder of a sample/],
    ['…', 'password', /is the placeholder of a sample/],
    ['s.aäää', 'line', /has the character ä, which cannot/],
    ['s.aaaa\nbbbb', 'line', /more than one line/],
    [base64(TOKEN), 'line', /is base64 of what belongs there/],
    [base64('{"type":"service_account"}'), 'fields', /is base64 of what belongs there/],
    [base64('-----BEGIN CERTIFICATE-----\n'), 'pem', /is base64 of what belongs there/],
    [`'{"type":"service_account"}'`, 'fields', /is in quotes/],
  ])('rejects %j as %s', (text, form, message) => {
    expect(() => readText(Buffer.from(text), 'token', form)).toThrow(message);
  });

  test.each<[string, TextForm]>([
    ['"minio123"', 'name'],
    ['"pässword"', 'password'],
    [' begins with a space', 'password'],
    ['wait…for 👩‍🚀', 'password'],
    [base64('a password of ours'), 'password'],
    ['AccountName=backups;\nAccountKey=eA==;', 'fields'],
    ['-----BEGIN PRIVATE KEY-----\nMIIB\n-----END PRIVATE KEY-----', 'pem'],
    ['', 'line'],
  ])('accepts %j as %s', (text, form) => {
    expect(readText(Buffer.from(text), 'x', form)).toBe(text);
  });
});
