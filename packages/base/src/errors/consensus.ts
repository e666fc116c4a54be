import type { ErrorTable } from './entry.ts';

/** HS-21xx: the simulator and the linearizability checker. */
export const CONSENSUS_ERRORS = {
  'HS-2102': {
    title: 'Simulation found a violation',
    cause:
      'In a simulated run, a mechanism violated a guarantee of its class or did not recover within the stated time.',
    hint: 'The message contains a trace of the last steps and a command that replays the run exactly.',
    exit: 1,
    http: 500,
  },
  'HS-2103': {
    title: 'Simulation was inconclusive',
    cause: 'A requested fault was never injected, or no operation was attempted, so a pass would be meaningless.',
    hint: 'Lengthen the run, raise the probability of the fault named in the message, or remove that fault.',
    exit: 1,
    http: 500,
  },
  'HS-2104': {
    title: 'Invalid simulation options',
    cause: 'The simulation options conflict with each other or do not apply to the mechanism.',
    hint: 'Correct the option named in the message.',
    exit: 64,
    http: 400,
  },
  'HS-2105': {
    title: 'Invalid operation in history',
    cause:
      'A line of the history passed to hypersync-lincheck is valid JSON, but has an unknown key, a missing key or a value of the wrong type.',
    hint: 'Correct the line given in the message. Run hypersync-lincheck --help to see the line format.',
    exit: 65,
    http: 400,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const CONSENSUS_CODES = {
  simulationViolation: 'HS-2102',
  simulationInconclusive: 'HS-2103',
  invalidSimulationOptions: 'HS-2104',
  invalidHistoryLine: 'HS-2105',
} as const satisfies Record<string, keyof typeof CONSENSUS_ERRORS>;
