/** An earlier version: its chart and its images are made of its commit. */
export interface Release {
  readonly version: string;
  readonly commit: string;
}

/** The releases from which the tests upgrade, the oldest first. Two different programs have been 0.1.0. */
export const RELEASES: readonly Release[] = [
  { version: '0.1.0', commit: '862b518' },
  { version: '0.1.0', commit: 'c0d98c8' },
  { version: '0.2.0', commit: 'f4e0ad1' },
  { version: '0.3.0', commit: '8ef6ae12' },
  { version: '0.4.0', commit: '79596cbd' },
  { version: '0.5.0', commit: '9e7e7688' },
];
