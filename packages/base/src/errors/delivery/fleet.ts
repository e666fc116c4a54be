import type { ErrorTable } from '../entry.ts';

/** The errors of fleet reports. */
export const FLEET_ERRORS = {
  'HS-1640': {
    title: 'Registry does not accept reports',
    cause: 'The vendor does not collect reports from hosts, or the address is that of a mirror.',
    hint: 'Ask the vendor for the address, and pass it to hyper-install reports enable --to URL. Upgrades work without reports.',
    exit: 69,
    http: 502,
  },
  'HS-1641': {
    title: 'Reports are off',
    cause: 'An installation sends nothing to the vendor until its operator opts in.',
    hint: 'Run hyper-install reports show to see what would be sent, and hyper-install reports enable to opt in.',
    exit: 78,
    http: 409,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const FLEET_CODES = {
  reportsNotAccepted: 'HS-1640',
  reportsDisabled: 'HS-1641',
} as const satisfies Record<string, keyof typeof FLEET_ERRORS>;
