import { codes, HyperSyncError } from '@hypersync/base';
import { assertOptions, type OptionRules } from '@hypersync/base/options';
import type { Guarantee } from '@hypersync/interface';
import { execute } from './execute.ts';
import { failureReport } from './failures/failure-report.ts';
import { FAULT_KINDS, type FaultKind, type SimulationOptions, type SimulationReport } from './options.ts';

const SIMULATION_OPTIONS: OptionRules<SimulationOptions> = {
  plugin: 'object',
  nodes: 'nonnegative?',
  members: 'array?',
  seed: 'number',
  config: 'object?',
  faults: 'any',
  duration: 'nonnegative?',
  recoverWithin: 'number?',
  workload: {
    clients: 'number?',
    keys: 'number?',
    think: 'array?',
    readPercent: 'number?',
    timeout: 'number?',
    valueBytes: 'number?',
    maxOperations: 'number?',
    operation: 'function?',
  },
  attackers: 'array?',
  cutHonest: 'array?',
  eclipse: 'boolean?',
  outage: {
    kind: ['down', 'inbound-cut', 'isolated', 'isolated-then-restarted', 'others-paused', 'outbound-cut', 'paused'],
    member: ['follower', 'leader'],
    hasRequest: 'boolean',
  },
  invariants: 'array?',
  sometimes: 'array?',
  latency: 'array?',
  bandwidth: 'number?',
  diskLatency: 'array?',
  clockError: 'number?',
  reportsCrashes: 'boolean?',
  featureVersion: 'number?',
  format: 'number?',
  maxEvents: 'number?',
  space: 'function?',
  core: 'boolean?',
  seal: 'boolean?',
  inheritance: 'array?',
  ignore: 'array?',
  replay: 'function?',
};

/**
 * Runs a plugin in a simulated cluster. The options and the seed determine the run completely.
 * @throws HS-2102 on a violation. The message contains a shrunk execution trace and a replay command.
 * @throws HS-2103 if a fault in an explicit plan never occurred.
 * @throws HS-2104 if the options are invalid.
 */
export function simulate<G extends Guarantee>(options: SimulationOptions<G>): SimulationReport {
  assertOptions('simulate', options, SIMULATION_OPTIONS);
  const report = runSimulation(options);
  if (report.violation !== null)
    throw new HyperSyncError(codes.simulationViolation, failureReport(options, report.violation), {
      details: { seed: options.seed, kind: report.violation.kind },
    });
  const idle = unusedFaults(options, report);
  if (idle.length > 0)
    throw new HyperSyncError(
      codes.simulationInconclusive,
      `The run with seed ${options.seed} is inconclusive, because these planned faults never occurred: ${idle.join(', ')}.`,
    );
  return report;
}

/**
 * Like `simulate`, but returns a violation in the report and does not check that the planned faults occurred. Use it
 * for searches and for tests that expect a violation.
 */
export function runSimulation<G extends Guarantee>(options: SimulationOptions<G>): SimulationReport {
  assertOptions('runSimulation', options, SIMULATION_OPTIONS);
  return execute(options, false).report;
}

/**
 * Returns the kinds in an explicit plan that never occurred. In a swarm plan, one fault can mask another, such as a
 * partition between crashed nodes, so `mechanismCompliance` checks swarm coverage over many seeds instead.
 */
export function unusedFaults<G extends Guarantee>(
  options: SimulationOptions<G>,
  report: SimulationReport,
): FaultKind[] {
  const { faults } = options;
  if (typeof faults !== 'object') return [];
  return FAULT_KINDS.filter((kind) => (faults[kind] ?? 0) > 0 && report.faults[kind] === 0);
}
