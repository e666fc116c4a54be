export interface Release {
  readonly version: string;
  readonly commit: string;
}

/** Every released commit. Each test of the compatibility suite runs once for each entry. */
export const RELEASES: readonly Release[] = [
  // Add one line for each release.
  { version: '0.1.0', commit: 'ed3201405f03' },
];
