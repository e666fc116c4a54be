/** @file The published names of `@hypersync/testkit` and `@hypersync/testkit/consensus`. */

// Test suites
export { KeyedCluster, mechanismCompliance, sandboxTests, type ComplianceOptions } from '../consensus.ts';

// The simulator, the model checker, the fuzzer and the linearizability checker
export {
  checkLinearizable,
  explore,
  fuzz,
  OUTAGE_KINDS,
  REGISTER,
  runSimulation,
  simulate,
  vectorSpace,
  type SimulationOptions,
  type SimulationReport,
} from '../consensus.ts';

// Attackers and invariants
export {
  attacker,
  ATTACKERS,
  colluders,
  convictionsAgree,
  neverDecreases,
  oneLeaderPerTerm,
  ordered,
  type Attacker,
  type Invariant,
} from '../consensus.ts';
