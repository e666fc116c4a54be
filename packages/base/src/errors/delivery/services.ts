import type { ErrorTable } from '../entry.ts';

/** The errors of the systemd services that an installation provides. */
export const SERVICE_ERRORS = {
  'HS-1660': {
    title: 'Services cannot be changed',
    cause:
      'The user is not root, the host lacks a program or has too old a systemd, a service cannot use the installation’s directory, SELinux does not let systemd start the launchers, the services belong to another installation, or a node still runs.',
    hint: 'Run hyper-install services status to see which installation the services belong to.',
    exit: 78,
    http: 409,
  },
  'HS-1661': {
    title: 'A systemd command failed',
    cause: 'systemctl, systemd-run, systemd-sysusers or a program of SELinux is missing, or has reported an error.',
    hint: 'Correct what the message names, then run hyper-install services install.',
    exit: 69,
    http: 503,
  },
} as const satisfies ErrorTable;

export const SERVICE_CODES = {
  servicesRefused: 'HS-1660',
  systemdFailed: 'HS-1661',
} as const satisfies Record<string, keyof typeof SERVICE_ERRORS>;
