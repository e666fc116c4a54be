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
  'HS-1785': {
    title: 'Cannot read the reports of hosts',
    cause:
      'The location is unreachable or unreadable, or no registry stores reports there. No rollout is widened without them.',
    hint: 'Start the server with hyper-registry serve --reports LOCATION, and pass the same location to hyper-publish fleet --reports LOCATION.',
    exit: 69,
    http: 503,
  },
  'HS-1786': {
    title: 'Stored report is damaged',
    cause: 'A file among the reports of licensed hosts is not a valid report. It may have held a failure.',
    hint: 'Run hyper-publish fleet to list the damaged files, and delete them. Their hosts report again after their next upgrade check.',
    exit: 65,
    http: 500,
  },
  'HS-1787': {
    title: 'Notification of a halt failed',
    cause: 'The rollout is halted, but the webhook did not accept the notice, or the command failed or took too long.',
    hint: 'Correct the webhook or the command, as the message says. Under systemd, install the drop-in fleet/notify.conf. The next run tries again.',
    exit: 69,
    http: 502,
  },
  'HS-1788': {
    title: 'Webhook URL is not usable',
    cause:
      'The URL for notices of halts is missing, malformed, or uses plain HTTP to a remote host. Rollouts are still halted.',
    hint: 'Put the https:// URL alone into a file, and pass its path to --notify-webhook-file, or set HYPERSYNC_NOTIFY_WEBHOOK to the URL.',
    exit: 78,
    http: 500,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const FLEET_CODES = {
  reportsNotAccepted: 'HS-1640',
  reportsDisabled: 'HS-1641',
  reportsUnreadable: 'HS-1785',
  reportsDamaged: 'HS-1786',
  notificationFailed: 'HS-1787',
  webhookInvalid: 'HS-1788',
} as const satisfies Record<string, keyof typeof FLEET_ERRORS>;
