import { describe, expect, test } from '@jest/globals';
import { clockSkew, connectionFailure, isRetryableStatus, webPage } from './failure.ts';

const at = (text: string): number => Date.parse(text);

describe('clockSkew', () => {
  const date = 'Fri, 18 Dec 2026 02:00:00 GMT';

  test('reports how far the clock is off, and in which direction', () => {
    expect(clockSkew(date, at('2026-12-18T02:20:00Z'))).toBe(
      "the clock of this machine is 20 min 00 s ahead of the store's",
    );
    expect(clockSkew(date, at('2026-12-17T23:00:00Z'))).toBe(
      "the clock of this machine is 3 h 00 min behind the store's",
    );
  });

  test('reports nothing for a small skew, or without a date', () => {
    expect(clockSkew(date, at('2026-12-18T02:04:59Z'))).toBeUndefined();
    expect(clockSkew(undefined, at('2026-12-18T02:20:00Z'))).toBeUndefined();
  });
});

describe('webPage', () => {
  test('recognizes a page and returns its title', () => {
    expect(webPage('<!DOCTYPE html>\n<html><head><title> Sign\n in </title>')).toBe('Sign in');
    expect(webPage('<html><body><h1>Blocked</h1> by policy')).toBe('Blocked by policy');
  });

  test('does not mistake XML or JSON for a page', () => {
    expect(webPage('<?xml version="1.0"?><Error/>')).toBeUndefined();
    expect(webPage('{"error": "<html>"}')).toBeUndefined();
  });
});

describe('connectionFailure', () => {
  test('names caCert when the authority is not trusted', () => {
    const error = Object.assign(new Error('self-signed'), { code: 'DEPTH_ZERO_SELF_SIGNED_CERT' });
    const failure = connectionFailure(error, 'gs://b');
    expect(failure?.code).toBe('store-unreachable');
    expect(failure?.hint).toContain('caCert');
  });

  test('leaves other errors alone', () => {
    expect(connectionFailure(new Error('anything'), 'gs://b')).toBeUndefined();
  });
});

test('overload is retryable, a refusal is not', () => {
  expect([408, 429, 500, 503].every(isRetryableStatus)).toBe(true);
  expect([400, 403, 404, 412, 501].some(isRetryableStatus)).toBe(false);
});
