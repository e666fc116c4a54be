import { codes, HyperSyncError } from '@hypersync/base';
import type { Guarantee } from '@hypersync/interface';
import {
  FAULT_KINDS,
  type FaultKind,
  type FaultPlan,
  type SimulationOptions,
  type SimulationReport,
} from './options.ts';
import { failureReport } from './failure-report.ts';
import { withTraps } from './traps.ts';
import { ViolationError, withoutChecks, type Violation } from './violation.ts';
import { World } from './world.ts';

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

/** Runs a simulation. If `verbose` is true, the trace also records a readable line per event. */
export function execute<G extends Guarantee>(
  options: SimulationOptions<G>,
  verbose: boolean,
): { report: SimulationReport; world: World<G> } {
  const size = options.members?.length ?? options.nodes ?? 0;
  const problems = options.plugin.validateConfig(options.config ?? {}, size);
  if (problems.length > 0)
    throw new HyperSyncError(
      codes.invalidSimulationOptions,
      `Mechanism "${options.plugin.descriptor.id}" rejects the configuration: ${JSON.stringify(problems)}`,
    );
  const world = new World(options, verbose);
  return withoutChecks(options.ignore ?? [], (overlooked) => {
    const violation = withTraps((checkTraps) => firstViolation(world, checkTraps));
    return { world, report: { ...reportOf(world, violation), overlooked } };
  });
}

function firstViolation<G extends Guarantee>(world: World<G>, checkTraps: () => void): Violation | null {
  try {
    world.run(checkTraps);
    return null;
  } catch (error) {
    if (!(error instanceof ViolationError)) throw error;
    const { kind, check, message } = error;
    return { kind, check, message, at: world.now };
  }
}

function reportOf<G extends Guarantee>(
  world: World<G>,
  violation: Violation | null,
): Omit<SimulationReport, 'overlooked'> {
  return {
    seed: world.options.seed,
    hash: world.digest(),
    violation,
    events: world.events,
    steps: world.driver.steps,
    messages: world.driver.messages,
    messageBytes: world.driver.messageBytes,
    elapsed: world.now,
    recovery: world.healed ? world.now - world.duration : 0,
    decisions: world.oracle.decisions,
    acknowledged: world.clients.acknowledged,
    faults: world.counts,
    evidence: world.driver.evidence,
    culprits: [...world.driver.culprits].sort(),
    installs: world.driver.installs,
    coverage: world.driver.coverage.report(),
    history: world.operations.history(),
  };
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

/** Returns the explicit plan that the `faults` option stands for with this seed. */
export function effectivePlan<G extends Guarantee>(options: SimulationOptions<G>): FaultPlan {
  return new World(options, false).plan;
}
