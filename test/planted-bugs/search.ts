import {
  ATTACKERS,
  campaignRun,
  explore,
  misreporting,
  worldOf,
  runSimulation,
  sizeWithFaulty,
  stateProblem,
  type Attacker,
  type AttackerName,
  type ComplianceOptions,
  type SimulationOptions,
} from '@hypersync/testkit/consensus';
import type { RunOverrides } from './overrides.ts';

/** The limits of one search. */
export interface SearchLimits {
  readonly seeds: number;
  readonly cpuSeconds: number;
}

/** One search, with the checks to disable (see `SimulationOptions.ignore`). */
export interface Search {
  readonly run: RunOverrides;
  readonly limits: SearchLimits;
  readonly ignore?: readonly string[];
  /** The first seed. The default is 1. */
  readonly from?: number;
}

/** The result of a search. `seeds` is the number of seeds run. If the bug was caught, the last seed caught it. */
export interface Finding {
  readonly caught: {
    /** `Violation.check`, the name of the state check, or `DIRECTED_TEST`. */
    readonly check: string;
    readonly message: string;
    readonly seed: number;
  } | null;
  readonly seeds: number;
  readonly cpuSeconds: number;
  /** The number of simulator events or explorer transitions. */
  readonly events: number;
}

/** Returns the options that `campaignRun` draws for a seed, with the bug's overrides applied. */
export function runOf(simulation: ComplianceOptions, overrides: RunOverrides, seed: number): SimulationOptions {
  const { nodes, members, config, attackers, workload, explorer: _e, check: _c, test: _t, ...rest } = overrides;
  // The parts of a mechanism's own scenario depend on each other, so overrides apply only to the standard runs.
  const { ownScenario: _s, ...standard } = simulation;
  const drawn = campaignRun(Object.keys(overrides).length === 0 ? simulation : standard, seed).options;
  const { nodes: _n, members: _m, attackers: drawnAttackers, ...base } = drawn;
  // If the bug sets the cluster size, drop the attackers that were drawn for a different size.
  const isSized = nodes !== undefined || members !== undefined;
  const foes = attackers?.map((name) => attackerOf(simulation, name)) ?? (isSized ? undefined : drawnAttackers);
  return {
    ...base,
    ...rest,
    ...sizeOf(simulation, overrides, drawn),
    ...(foes === undefined ? {} : { attackers: foes }),
    ...(config === undefined ? {} : { config: { ...base.config, ...config } }),
    ...(workload === undefined ? {} : { workload: { ...base.workload, ...workload } }),
  };
}

function attackerOf({ ownAttacker, plugin }: ComplianceOptions, name: AttackerName | 'own' | 'misreporting'): Attacker {
  if (name === 'misreporting') return misreporting;
  if (name !== 'own') return ATTACKERS[name];
  if (ownAttacker === undefined)
    throw new Error(`The simulation options of mechanism "${plugin.descriptor.id}" have no ownAttacker.`);
  return ownAttacker;
}

/** Returns the bug's cluster size, or else the size that its attackers require, or else the drawn size. */
function sizeOf(
  simulation: ComplianceOptions,
  { nodes, members, attackers }: RunOverrides,
  drawn: SimulationOptions,
): Pick<SimulationOptions, 'nodes' | 'members'> {
  if (members !== undefined) return { members };
  if (nodes !== undefined) return { nodes };
  if (attackers !== undefined) return { nodes: sizeWithFaulty(simulation, attackers.length) };
  return drawn.members === undefined ? { nodes: drawn.nodes! } : { members: drawn.members };
}

/** Runs consecutive seeds until one shows a violation or a limit is reached. */
export function search(simulation: ComplianceOptions, { run, limits, ignore = [], from = 1 }: Search): Finding {
  const start = process.cpuUsage();
  const spent = (): number => {
    const { user, system } = process.cpuUsage(start);
    return (user + system) / 1e6;
  };
  if (run.explorer !== undefined) return exploreSmallWorld(simulation, run, ignore, spent);
  if (run.check !== undefined && !ignore.includes(run.check)) {
    const problem = stateProblem(simulation, run.check);
    const caught = problem === null ? null : { check: run.check, message: problem, seed: 1 };
    return { caught, seeds: 1, cpuSeconds: spent(), events: 0 };
  }
  let events = 0;
  let seeds = 0;
  while (seeds < limits.seeds && spent() < limits.cpuSeconds) {
    const seed = from + seeds;
    seeds++;
    const report = runSimulation({ ...runOf(simulation, run, seed), ignore });
    events += report.events;
    if (report.violation === null) continue;
    const { check, message } = report.violation;
    return { caught: { check, message, seed }, seeds, cpuSeconds: spent(), events };
  }
  return { caught: null, seeds, cpuSeconds: spent(), events };
}

function exploreSmallWorld(
  simulation: ComplianceOptions,
  run: RunOverrides,
  ignore: readonly string[],
  spent: () => number,
): Finding {
  const { maxStates, ...scenario } = run.explorer!;
  const world = { ...scenario, config: { ...simulation.config, ...run.config } };
  const report = explore({ ...worldOf(simulation, world), ignore, ...(maxStates === undefined ? {} : { maxStates }) });
  const { violation } = report;
  const caught = violation === null ? null : { check: violation.check, message: violation.message, seed: 1 };
  return { caught, seeds: 1, cpuSeconds: spent(), events: report.transitions };
}
