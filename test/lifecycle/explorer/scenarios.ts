import type { Scenario } from './cluster.ts';

const THREE = { mechanism: 'raft', size: 3, victims: 'c' } as const;
const FOUR = { mechanism: 'pbft', size: 4, victims: 'd' } as const;
const CRDT = { ...THREE, mechanism: 'crdt' } as const;
const FAST = { hasFastLinks: true } as const;
const ONE_SLOW_LINK = { ...FAST, fastHosts: 'bc' } as const;

/** The scenarios of `npm test -- sim`. Each takes seconds. */
export const SHORT_SCENARIOS = {
  founding: { ...THREE, ...FAST, disturbances: [], foundingRounds: 1 },
  'lost-disk': { ...THREE, disturbances: ['lose-disk'] },
  'lost-host': { ...THREE, ...FAST, disturbances: ['lose-host'] },
  'old-disk': { ...THREE, ...FAST, disturbances: ['configure', 'old-disk'] },
  removal: { ...THREE, disturbances: ['remove', 'crash'] },
  'removal-of-four': { ...FOUR, disturbances: ['remove'] },
  addition: { ...THREE, ...FAST, size: 2, disturbances: ['add', 'crash'] },
  'other-cluster': { ...THREE, ...FAST, disturbances: ['foreign-call', 'foreign-refusal', 'configure'] },
  'crdt-lost-disk': { ...CRDT, disturbances: ['lose-disk'] },
  'crdt-removal': { ...CRDT, disturbances: ['remove', 'crash'] },
} as const satisfies Record<string, Scenario>;

export const SCENARIOS = {
  ...SHORT_SCENARIOS,
  'addition-and-lost-votes': { ...THREE, ...FAST, size: 2, disturbances: ['add', 'lose-votes'] },
  'addition-and-lost-host': { ...THREE, ...FAST, size: 2, victims: 'b', disturbances: ['add', 'lose-host'] },
  'addition-of-fourth': { ...THREE, ...FAST, victims: 'd', disturbances: ['add'] },
  'founding-with-crash': { ...THREE, ...FAST, victims: 'a', disturbances: ['crash'], foundingRounds: 1 },
  'lost-disk-and-crash': { ...THREE, ...FAST, disturbances: ['lose-disk', 'crash'] },
  'lost-disk-and-change': { ...THREE, ...FAST, disturbances: ['lose-disk', 'configure'] },
  'two-losses': { ...THREE, ...FAST, disturbances: ['lose-disk', 'lose-host'] },
  'lost-disk-of-four': { ...FOUR, ...FAST, disturbances: ['lose-disk'] },
  'lost-disk-and-crash-of-four': { ...FOUR, ...ONE_SLOW_LINK, disturbances: ['lose-disk', 'crash'] },
  'old-disk-of-four': { ...FOUR, ...ONE_SLOW_LINK, disturbances: ['configure', 'old-disk'] },
  'crdt-founding': { ...CRDT, ...FAST, disturbances: [], foundingRounds: 1 },
} as const satisfies Record<string, Scenario>;
