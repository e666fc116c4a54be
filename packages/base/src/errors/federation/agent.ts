import type { ErrorTable } from '../entry.ts';

/** HS-256x: the federation agent and its commands. */
export const AGENT_ERRORS = {
  'HS-2560': {
    title: 'Agent cannot listen on its address',
    cause:
      'The address is in use, does not belong to this machine or requires privileges, or the TLS certificate or key is unusable.',
    hint: 'Choose another BRH_LISTEN address, stop the process that uses the port, or correct BRH_TLS_CERT and BRH_TLS_KEY.',
    exit: 69,
    http: 500,
  },
  'HS-2561': {
    title: 'Agent is unreachable',
    cause: 'The connection to the agent failed or timed out, or another server answered.',
    hint: 'Check that hypersync federation agent is running, and pass its URL to --agent. To ask a forge, set FORGE_DOMINION_ROOT.',
    exit: 69,
    http: 502,
  },
  'HS-2562': {
    title: 'Federation demo did not complete',
    cause: 'An agent of the demo exited, or a step took far longer than it should.',
    hint: 'The message names the step. Run hypersync federation demo again when the machine is less busy.',
    exit: 75,
    http: 500,
  },
  'HS-2563': {
    title: 'Containment is not available',
    cause:
      'The containment of a guarded command is unknown, this process may not create a PID namespace, or /proc is not mounted.',
    hint: 'Install util-linux, and run as root or allow unprivileged user namespaces. Otherwise choose the containment process-tree or strongest.',
    exit: 78,
    http: 500,
  },
  'HS-2564': {
    title: 'Guarded command was stopped',
    cause:
      'A process that supervises the command died, or the lock was not confirmed in time, as after a pause or a clock step.',
    hint: 'The work may be incomplete. Run the command again.',
    exit: 75,
    http: 500,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const AGENT_CODES = {
  agentListenFailed: 'HS-2560',
  agentUnreachable: 'HS-2561',
  federationDemoFailed: 'HS-2562',
  containmentUnavailable: 'HS-2563',
  guardedCommandStopped: 'HS-2564',
} as const satisfies Record<string, keyof typeof AGENT_ERRORS>;
