import type { ErrorTable } from '../entry.ts';

/** The errors of the systemd services that an installation provides. */
export const SERVICE_ERRORS = {
  'HS-1660': {
    title: 'Services cannot be changed',
    cause:
      'The user is not root, a service cannot use the installation’s directory, the services belong to another installation, or a node still runs.',
    hint: 'Run hyper-install services status to see which installation the services belong to.',
    exit: 78,
    http: 409,
  },
  'HS-1661': {
    title: 'A systemd command failed',
    cause: 'systemctl, systemd-run or systemd-sysusers is missing, or has reported an error.',
    hint: 'Correct what the message names, then run hyper-install services install.',
    exit: 69,
    http: 503,
  },
} as const satisfies ErrorTable;

export const SERVICE_CODES = {
  servicesRefused: 'HS-1660',
  systemdFailed: 'HS-1661',
} as const satisfies Record<string, keyof typeof SERVICE_ERRORS>;
