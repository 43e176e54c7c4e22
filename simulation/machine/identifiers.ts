import type { Random } from '../../src/base/testing/oracle.ts';

const ALPHANUMERIC = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789';

/** A UUID from a seeded source. */
export function uuid(random: Random): string {
  return random
    .bytes(16)
    .toString('hex')
    .replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}

/** Letters and digits from a seeded source, as in the tokens of OpenBao. */
export function alphanumeric(random: Random, length: number): string {
  return random.text(ALPHANUMERIC, length, length);
}
