// The whole package would slow the start of every command.
import parse from 'semver/functions/parse.js';

/** Whether one version is older than another. A suffix such as `-ubi` is ignored. */
export function isOlder(version: string | undefined, than: string | undefined): boolean {
  const one = parse(version);
  const other = parse(than);
  return one !== null && other !== null && one.compareMain(other) < 0;
}

/** The first version of the same minor release: `2.4.0` for `2.4.3-ubi`; undefined for what is no version. */
export function minorOf(version: string | undefined): string | undefined {
  const parsed = parse(version);
  return parsed === null ? undefined : `${parsed.major}.${parsed.minor}.0`;
}
