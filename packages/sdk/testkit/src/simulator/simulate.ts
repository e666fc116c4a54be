import { codes, HyperSyncError } from '@hypersync/base';
import type { Guarantee } from '@hypersync/interface';
import { execute } from './execute.ts';
import { failureReport } from './failures/failure-report.ts';
import { FAULT_KINDS, type FaultKind, type SimulationOptions, type SimulationReport } from './options.ts';

/**
 * Runs a plugin in a simulated cluster. The options and the seed determine the run completely.
 * @throws HS-2102 on a violation. The message contains a shrunk execution trace and a replay command.
 * @throws HS-2103 if a fault in an explicit plan never occurred.
 * @throws HS-2104 if the options are invalid.
 */
export function simulate<G extends Guarantee>(options: SimulationOptions<G>): SimulationReport {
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
