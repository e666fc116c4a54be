import { codes, HyperSyncError } from '@hypersync/base';
import type { Guarantee } from '@hypersync/interface';
import type { FaultPlan, SimulationOptions, SimulationReport } from './options.ts';
import { withTraps } from './failures/traps.ts';
import { ViolationError, withoutChecks, type Violation } from './failures/violation.ts';
import { World } from './world.ts';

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

/** Returns the explicit plan that the `faults` option stands for with this seed. */
export function effectivePlan<G extends Guarantee>(options: SimulationOptions<G>): FaultPlan {
  return new World(options, false).plan;
}
