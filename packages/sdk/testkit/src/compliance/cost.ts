import type { Complexity, Guarantee } from '@hypersync/interface';
import type { SimulationOptions } from '../simulator/options.ts';
import { simulate } from '../simulator/simulate.ts';
import { simulationOf, type ComplianceOptions } from './options.ts';

const GROWTH: Readonly<Record<Complexity, (n: number) => number>> = {
  'O(1)': () => 1,
  'O(log n)': (n) => Math.log2(n),
  'O(n)': (n) => n,
  'O(n log n)': (n) => n * Math.log2(n),
  'O(n^2)': (n) => n * n,
  'O(n^3)': (n) => n * n * n,
};

/** The next complexity class up. A certificate of n votes or a vector of n counters multiplies the bytes by n. */
const TIMES_N: Readonly<Record<Complexity, Complexity>> = {
  'O(1)': 'O(n)',
  'O(log n)': 'O(n log n)',
  'O(n)': 'O(n^2)',
  'O(n log n)': 'O(n^3)',
  'O(n^2)': 'O(n^3)',
  'O(n^3)': 'O(n^3)',
};

/**
 * Measures messages and bytes per acknowledged write in fault-free clusters of two sizes, minus idle traffic, and
 * compares their growth with `cost.normal` and `byteCost`. Returns a description of any excess, or null.
 */
export function costProblem<G extends Guarantee>(
  options: ComplianceOptions<G>,
  small: number,
  replay?: SimulationOptions['replay'],
): string | null {
  const large = 2 * small + 1;
  const [few, many] = [perWrite(options, small, replay), perWrite(options, large, replay)];
  const { cost, faults, guarantee } = options.plugin.descriptor;
  const plain = faults.model === 'crash' && (guarantee === 'total-order' || guarantee === 'register');
  const byteCost = options.byteCost ?? (plain ? cost.normal : TIMES_N[cost.normal]);
  const slack = options.costSlack ?? 1.6;
  const problem = (what: 'messages' | 'bytes', complexity: Complexity): string | null => {
    const allowed = (GROWTH[complexity](large) / GROWTH[complexity](small)) * slack;
    const [before, after] = [few[what], many[what]];
    if (after <= Math.max(before, 1) * allowed) return null;
    return `The mechanism sends ${before.toFixed(1)} ${what} per write with ${small} nodes and ${after.toFixed(1)} with ${large}, which exceeds ${complexity} (a factor of ${allowed.toFixed(1)} is allowed).`;
  };
  return problem('messages', cost.normal) ?? problem('bytes', byteCost);
}

interface Spent {
  readonly messages: number;
  readonly bytes: number;
}

function perWrite<G extends Guarantee>(
  options: ComplianceOptions<G>,
  nodes: number,
  replay: SimulationOptions['replay'],
): Spent {
  // Invariants are checked by other tests, and would take longer than the runs themselves.
  const run = simulationOf(options, nodes, 1);
  const duration = run.duration! / 2;
  const base = { ...run, faults: 'none', invariants: [], duration, ...(replay && { replay }) } as const;
  const busy = simulate({ ...base, workload: { ...base.workload, clients: 1, readPercent: 0 } });
  // Both runs end with one write through each node, so those writes cancel out.
  const idle = simulate({ ...base, workload: { ...base.workload, maxOperations: 0 } });
  const writes = Math.max(1, busy.acknowledged - idle.acknowledged);
  const beyondIdle = (all: number, quiet: number): number =>
    Math.max(0, all - (quiet / idle.elapsed) * busy.elapsed) / writes;
  return {
    messages: beyondIdle(busy.messages, idle.messages),
    bytes: beyondIdle(busy.messageBytes, idle.messageBytes),
  };
}
