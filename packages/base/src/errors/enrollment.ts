import type { ErrorTable } from './entry.ts';

/** The errors of founding, joining and leaving a cluster, and of its issuer. */
export const ENROLLMENT_ERRORS = {
  'HS-2900': {
    title: 'Invalid invitation',
    cause: 'The file or the input does not contain a complete invitation.',
    hint: 'Copy the whole line that hypersync invite printed, which starts with hsi1.',
    exit: 65,
    http: 400,
  },
  'HS-2901': {
    title: 'Wrong cluster',
    cause:
      'The server at the address of the issuer does not have the expected CA, or this host already belongs to another cluster. No secret was sent.',
    hint: 'Run sudo hypersync invite on the first host of the cluster that you want, and use that invitation.',
    exit: 80,
    http: 403,
  },
  'HS-2902': {
    title: 'Invitation refused',
    cause: 'The invitation has been used up, has expired, was revoked or is unknown to the issuer.',
    hint: "Run sudo hypersync invite on the issuer's host to get a new one. With --uses N it admits several hosts.",
    exit: 77,
    http: 403,
  },
  'HS-2903': {
    title: 'Issuer unreachable',
    cause: "The service that signs the cluster's certificates does not answer.",
    hint: 'On its host, run systemctl status hypersync-issuer, and check that no firewall blocks its TCP port. If that host is lost, run hypersync issuer restore FILE on a member, or without a backup hypersync issuer start --new-ca.',
    exit: 69,
    http: 503,
  },
  'HS-2904': {
    title: 'Port closed',
    cause: 'The new host and the cluster cannot connect to each other, or another program uses a port of the node.',
    hint: 'Let all hosts reach each other on the peer port and the API port, which are TCP 7000 and 8000 by default. If the address is wrong, pass --address HOST[:PORT]. Then repeat the command.',
    exit: 69,
    http: 503,
  },
  'HS-2905': {
    title: 'Enrollment refused',
    cause: 'The name or the address belongs to another member, or the caller is not a member of the cluster.',
    hint: 'Run hypersync members on a member. Pass another --name or --address, or replace a lost member with an invitation from hypersync invite --replace NAME.',
    exit: 77,
    http: 403,
  },
  'HS-2906': {
    title: 'Host not ready',
    cause:
      'The command needs root, systemd with its programs, and a host that has no other node. Or the host was not set up with hypersync init or join.',
    hint: 'Run it with sudo on a host with systemd. Elsewhere, use hypersync certs and hypersync serve.',
    exit: 78,
    http: 409,
  },
  'HS-2907': {
    title: 'Service failed',
    cause: 'The installer or systemctl could not set up, start or stop a service of this host.',
    hint: "Run journalctl -n 30 -u 'hypersync*' to see why, and repeat the command.",
    exit: 69,
    http: 500,
  },
  'HS-2908': {
    title: 'No issuer on this host',
    cause: "Invitations and client certificates are signed only on the host that has the key of the cluster's CA.",
    hint: 'Run the command on the host where you ran hypersync init. In a cluster from hypersync certs, use that command.',
    exit: 78,
    http: 404,
  },
  'HS-2909': {
    title: 'Cluster not founded yet',
    cause: 'The cluster was started with --expect, and not all founders have joined.',
    hint: 'Run sudo hypersync join FILE on the remaining hosts. The nodes then start by themselves.',
    exit: 75,
    http: 503,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const ENROLLMENT_CODES = {
  invalidInvitation: 'HS-2900',
  wrongCluster: 'HS-2901',
  invitationRefused: 'HS-2902',
  issuerUnreachable: 'HS-2903',
  portClosed: 'HS-2904',
  enrollmentRefused: 'HS-2905',
  hostNotReady: 'HS-2906',
  serviceFailed: 'HS-2907',
  noIssuer: 'HS-2908',
  notFounded: 'HS-2909',
} as const satisfies Record<string, keyof typeof ENROLLMENT_ERRORS>;
