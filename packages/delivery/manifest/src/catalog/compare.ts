import type { MechanismSource } from './catalog-types.ts';
import { formatEstimate, mebibytes, messagesPerDecision, GUARANTEE_NAMES, survives } from './recommend.ts';
import { TIERS, tierName } from '../tier.ts';
import { describeUsage, nodeMemoryOf } from './usage.ts';

/** One row of a comparison of mechanisms. */
export interface Aspect {
  readonly title: string;
  /** One value per mechanism, in the order given. `best` marks the best values, unless all values are equally good. */
  readonly values: readonly { readonly text: string; readonly best: boolean }[];
}

interface Measure {
  readonly title: string;
  readonly text: (mechanism: MechanismSource, nodes: number) => string;
  /**
   * Ranks a mechanism, where lower is better. Absent for a property without a ranking. NaN means that this mechanism
   * cannot be ranked, and then no value in the row is marked as the best.
   */
  readonly cost?: (mechanism: MechanismSource, nodes: number) => number;
}

const STRONGEST = ['total-order', 'register', 'causal', 'convergent'];

const MEASURES: readonly Measure[] = [
  {
    title: 'guarantee',
    text: ({ guarantee }) => GUARANTEE_NAMES[guarantee],
    cost: ({ guarantee }) => (guarantee === 'approximate' ? Number.NaN : STRONGEST.indexOf(guarantee)),
  },
  {
    title: 'fault model',
    text: ({ capabilities }) => (capabilities.faults === 'byzantine' ? 'Byzantine faults' : 'crash faults'),
    cost: ({ capabilities }) => (capabilities.faults === 'byzantine' ? 0 : 1),
  },
  {
    title: 'failures tolerated',
    text: (mechanism, nodes) => `${survives(mechanism, nodes)} of ${nodes}`,
    cost: (mechanism, nodes) => -survives(mechanism, nodes),
  },
  {
    title: 'messages per decision',
    text: (mechanism, nodes) => {
      const messages = messagesPerDecision(mechanism, nodes);
      return messages === null ? 'not measured' : `about ${formatEstimate(messages)}`;
    },
    cost: (mechanism, nodes) => messagesPerDecision(mechanism, nodes) ?? Number.NaN,
  },
  {
    title: 'max round-trip time',
    text: ({ profile }) => `${profile.latencyMs} ms`,
    cost: ({ profile }) => -profile.latencyMs,
  },
  {
    title: 'memory per node',
    text: (mechanism) => mebibytes(nodeMemoryOf(mechanism)),
    cost: nodeMemoryOf,
  },
  {
    title: 'cores per node',
    text: ({ profile }) => String(profile.cpuCores),
    cost: ({ profile }) => profile.cpuCores,
  },
  { title: 'finality', text: ({ capabilities }) => FINALITY[capabilities.finality] },
  { title: 'leader-based', text: ({ capabilities }) => (capabilities.leader ? 'yes' : 'no') },
  { title: 'weighted voting', text: ({ capabilities }) => (capabilities.weights ? 'yes' : 'no') },
  {
    title: 'lowest tier',
    text: ({ firstTier }) => tierName(firstTier),
    cost: ({ firstTier }) => TIERS.indexOf(firstTier),
  },
];

const FINALITY = {
  immediate: 'immediate',
  economic: 'after several epochs',
  'stable-cut': 'once all nodes have it',
  epsilon: 'within epsilon',
  none: 'never',
} as const;

/** Compares mechanisms property by property, for a cluster of `nodes` nodes. */
export function compareMechanisms(mechanisms: readonly MechanismSource[], nodes: number): readonly Aspect[] {
  const measured = MEASURES.map(({ title, text, cost }) => {
    const costs = mechanisms.map((mechanism) => cost?.(mechanism, nodes) ?? Number.NaN);
    const [least, most] = [Math.min(...costs), Math.max(...costs)];
    return {
      title,
      values: mechanisms.map((mechanism, i) => ({
        text: text(mechanism, nodes),
        best: costs[i] === least && least < most,
      })),
    };
  });
  return [...measured, ...usageAspects(mechanisms)];
}

function usageAspects(mechanisms: readonly MechanismSource[]): readonly Aspect[] {
  const cells = mechanisms.flatMap((mechanism) => [...describeUsage(mechanism)]);
  const rows = Map.groupBy(cells, ([title]) => title);
  return [...rows].map(([title, row]) => ({ title, values: row.map(([, text]) => ({ text, best: false })) }));
}
