import semver from 'semver';
import { isOlder, minorOf } from '../base/version.ts';

/** A security advisory of OpenBao. It affects every version before the first one that fixes it. */
export interface Advisory {
  readonly id: string;
  /** The first version with the fix in each minor release that got one, the oldest first. */
  readonly fixedIn: readonly [string, ...string[]];
}

/**
 * The advisories of supported versions that https://github.com/openbao/openbao/security/advisories rates critical. The
 * newest is first, so a version that fixes one also fixes those after it.
 */
export const CRITICAL_ADVISORIES: readonly Advisory[] = [
  { id: 'GHSA-j6wc-jpvg-xfxq', fixedIn: ['2.6.3', '2.7.0'] },
  { id: 'GHSA-rh46-vc3j-w2w3', fixedIn: ['2.6.2'] },
  { id: 'GHSA-34fc-gh42-pj53', fixedIn: ['2.6.0'] },
  { id: 'GHSA-7q7g-x6vg-xpc3', fixedIn: ['2.5.2'] },
  { id: 'GHSA-cpj3-3r2f-xj59', fixedIn: ['2.5.2'] },
];

/** The oldest minor version that still gets fixes. OpenBao fixes only its latest one. */
const OLDEST_MAINTAINED = '2.7.0';

/** Whether a version of OpenBao belongs to a minor version that gets no more fixes. */
export function isUnmaintained(version: string | undefined): boolean {
  return isOlder(version, OLDEST_MAINTAINED);
}

/** The known critical advisories of a version of OpenBao, the newest first; none for what is no version. */
export function criticalAdvisoriesOf(version: string | undefined): readonly Advisory[] {
  return CRITICAL_ADVISORIES.filter(({ fixedIn }) => {
    const fix = fixedIn.find((fixed) => minorOf(fixed) === minorOf(version)) ?? fixedIn[0];
    return isOlder(version, fix) || isPreviewOf(version, fix);
  });
}

/** Whether a version is a preview of a release. A beta comes before its release, unlike a variant such as `-ubi`. */
function isPreviewOf(version: string | undefined, release: string): boolean {
  const parsed = semver.parse(version);
  return parsed?.compareMain(release) === 0 && /^(alpha|beta|rc)/.test(parsed.prerelease.join('.'));
}
