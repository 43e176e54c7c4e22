import { Failure } from '../base/failure.ts';

/** Text, unchanged. */
export const text = (value: string): string => value;

/**
 * A name, such as that of a bucket or folder. A line break gets into one by a block of YAML, or a file of variables
 * from Windows.
 * @throws {Failure} `config` if it has a control character
 */
export function plainName(value: string, name: string): string {
  const problem = controlCharacterIn(value);
  if (problem !== undefined) throw new Failure('config', `${name}: ${problem}`);
  return value;
}

/** What is wrong with a name that has a control character, and the fix; undefined for any other. */
export function controlCharacterIn(value: string): string | undefined {
  if (!/\p{Cc}/u.test(value)) return undefined;
  const shown = value.replace(
    /\p{Cc}/gu,
    (sign) => `<U+${sign.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')}>`,
  );
  return `"${shown}" ${NOT_PLAIN}`;
}

/** The problem of a name with a control character, and the fix. In a message it follows the name. */
export const NOT_PLAIN = 'has a line break or another control character: write it on one line, without > or |';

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
