import type { ErrorTable } from '../entry.ts';

/** HS-252x and HS-253x: federation roles and elections. */
export const ELECTION_ERRORS = {
  'HS-2520': {
    title: 'Agent is not the leader',
    cause: 'Only the leader of an environment may do this. The agent is a witness, or its leadership ended meanwhile.',
    hint: 'Send the request to the leader. `hypersync federation status` names it.',
    exit: 75,
    http: 409,
  },
  'HS-2521': {
    title: 'Node ID is already a candidate',
    cause: 'Another running agent is registered in the cluster with the same node ID in the same environment.',
    hint: 'Give each agent its own BRH_NODE_ID, or stop the other agent.',
    exit: 78,
    http: 409,
  },
  'HS-2522': {
    title: 'Guarded command cannot run',
    cause: 'The argument list is invalid, the program cannot be started, or the process that supervises it has died.',
    hint: 'Pass the program and each argument as separate strings, and check that the program is executable.',
    exit: 65,
    http: 500,
  },
  'HS-2523': {
    title: 'Switchover is refused',
    cause: 'The chosen agent is not an active candidate, its engine is down, or an agent is too old to take part.',
    hint: 'Choose an agent that `hypersync federation status` lists as active, and whose engine is not unavailable.',
    exit: 65,
    http: 409,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const ELECTION_CODES = {
  notFederationLeader: 'HS-2520',
  duplicateCandidate: 'HS-2521',
  guardedCommandFailed: 'HS-2522',
  switchoverRefused: 'HS-2523',
} as const satisfies Record<string, keyof typeof ELECTION_ERRORS>;
