import { Failure } from '../base/failure.ts';

/** Text, unchanged. */
export const text = (value: string): string => value;

/** A number without a sign or fraction; `name` is what the user calls it. */
export function wholeNumber(value: string, name: string): number {
  if (!/^\d+$/.test(value.trim())) throw new Failure('config', `${name}: "${value}" is not a whole number`);
  return Number(value);
}

/** A switch: its name alone turns it on. */
export function trueOrFalse(value: string, name: string): boolean {
  if (value === 'true' || value === '') return true;
  if (value === 'false') return false;
  throw new Failure('config', `${name}: "${value}" is neither true nor false`);
}

/** A comma-separated list. */
export function list(value: string): string[] {
  return value
    .split(',')
    .map((item) => item.trim())
    .filter((item) => item !== '');
}

/** Names with their values: `team=security,env=prod`. */
export function pairs(value: string, name: string): Record<string, string> {
  return Object.fromEntries(
    list(value).map((pair) => {
      const at = pair.indexOf('=');
      if (at < 1) throw new Failure('config', `${name}: "${pair}" is not of the form NAME=VALUE`);
      return [pair.slice(0, at), pair.slice(at + 1)];
    }),
  );
}

/** The text that {@link pairs} reads. */
export function formatPairs(values: Readonly<Record<string, string>>): string {
  return Object.entries(values)
    .map(([name, value]) => `${name}=${value}`)
    .join();
}
