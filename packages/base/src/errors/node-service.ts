import type { ErrorTable } from './entry.ts';

/** The errors of a node that runs as a service, and of commands that use its data. */
export const NODE_SERVICE_ERRORS = {
  'HS-2920': {
    title: 'Service restarts to try again',
    cause:
      'The service could not start because of a fault that can pass. A new process sees the mounts that the host has now.',
    hint: 'Nothing, if the fault passes: systemd starts the service again. Otherwise fix what the message names.',
    exit: 75,
    http: 503,
  },
  'HS-2921': {
    title: 'File system is not mounted',
    cause: 'A directory of the node belongs on a file system that is not mounted, so it would start without its data.',
    hint: 'Mount the file system. A service then starts by itself.',
    exit: 75,
    http: 503,
  },
  'HS-2922': {
    title: 'Data is in another directory',
    cause: 'The node has run by hand with the data directory of its configuration, and the service uses another one.',
    hint: 'Move the data to the directory of the service, or delete it. Then start the service again.',
    exit: 78,
    http: 500,
  },
  'HS-2923': {
    title: 'Data directory is ambiguous',
    cause: 'The configuration file is a copy of that of a service, which keeps the data of this node elsewhere.',
    hint: "Pass the service's own configuration file with --config, or name the data directory that you mean.",
    exit: 78,
    http: 400,
  },
  'HS-2924': {
    title: "Unsafe link among a node's files",
    cause:
      "The command runs as root, and another user has put a symbolic link among the node's files. Following it would give that user root's access to the target.",
    hint: 'A node makes no links, so find out who did, and delete the link. If it is yours, give it to root with chown -h root LINK.',
    exit: 77,
    http: 500,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const NODE_SERVICE_CODES = {
  serviceRetries: 'HS-2920',
  notMounted: 'HS-2921',
  dataLeftBehind: 'HS-2922',
  ambiguousDataDirectory: 'HS-2923',
  foreignLink: 'HS-2924',
} as const satisfies Record<string, keyof typeof NODE_SERVICE_ERRORS>;
