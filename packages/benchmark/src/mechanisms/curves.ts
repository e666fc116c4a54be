import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Complexity, ConvergentOp, Guarantee, MechanismPlugin } from '@hypersync/interface';
import { loadCatalog } from '@hypersync/manifest';
import { runSimulation, type SimulationReport } from '@hypersync/testkit/consensus';
import { growth } from '../growth.ts';
import { pluginOf } from '../plugins.ts';
import type { BenchmarkRow } from '../result.ts';
import { lineChart } from './svg.ts';

const SIZES = [4, 8, 16, 32];
/** Larger cluster sizes for the three BFT protocols whose message complexity is usually compared. */
const FAR = [4, 16, 64, 100];
const FAR_MECHANISMS: readonly string[] = ['pbft', 'tendermint', 'hotstuff'];
/** Operation counts of two runs. Subtracting one run from the other removes idle traffic. */
const OPERATIONS = [20, 40] as const;
/** Gossip piggybacks updates on periodic messages, so its idle traffic is included. */
const INCLUDES_IDLE_TRAFFIC = 'gossip';
/**
 * Simulated time in µs: long enough to elect a leader, but short so that idle traffic does not dominate. Proof of stake
 * needs longer for its slots.
 */
const DURATION = { usual: 1_000_000, 'proof-of-stake': 60_000_000 } as const;
const PAGES = fileURLToPath(new URL('../../../docs/benchmarks/', import.meta.url));
/** The same figures as data, for `hypersync compare` and `recommend`. */
const COSTS = new URL('../../../../manifests/measured-costs.yaml', import.meta.url);

/** The largest growth exponent accepted for each declared complexity, with a margin for lower-order terms. */
const ALLOWED: Readonly<Record<Complexity, number>> = {
  'O(1)': 0.35,
  'O(log n)': 0.6,
  'O(n)': 1.25,
  'O(n log n)': 1.5,
  'O(n^2)': 2.25,
  'O(n^3)': 3.25,
};

interface Point {
  readonly nodes: number;
  readonly messages: number;
  readonly bytes: number;
}

/**
 * Measures messages and bytes per decision by cluster size, in the simulator without faults. Returns one row per
 * mechanism, which compares the growth exponent with the declared complexity, and writes a page with charts for each.
 */
export async function curveRows(): Promise<readonly BenchmarkRow[]> {
  const rows: BenchmarkRow[] = [];
  const costs = new Map<string, readonly Point[]>();
  mkdirSync(PAGES, { recursive: true });
  for (const { id, title } of loadCatalog().mechanisms) {
    const plugin = await pluginOf(id);
    // Approximate agreement has no sequence of decisions to divide by; its rounds are measured apart.
    if (plugin === null || plugin.descriptor.guarantee === 'approximate') continue;
    const points = (FAR_MECHANISMS.includes(id) ? FAR : SIZES).map((nodes) => measure(plugin, nodes));
    const exponent = growth(points.map(({ nodes, messages }) => ({ size: nodes, cost: messages })));
    const { normal } = plugin.descriptor.cost;
    const words = `${normal}: at most ${ALLOWED[normal]}`;
    const budget = { words, met: exponent <= ALLOWED[normal] };
    rows.push({
      group: 'curves',
      what: `${id}: growth exponent of messages per decision`,
      unit: '',
      ours: exponent,
      peer: null,
      budget,
    });
    writePage(id, title, normal, exponent, points);
    costs.set(id, points);
  }
  writeFileSync(COSTS, costsAsYaml(costs));
  return rows;
}

function costsAsYaml(costs: ReadonlyMap<string, readonly Point[]>): string {
  const rows = [...costs].map(([id, points]) => {
    const figures = points.map(({ nodes, messages }) => `{ nodes: ${nodes}, messages: ${messages.toFixed(1)} }`);
    return `  ${id}: [${figures.join(', ')}]`;
  });
  return [
    '# Made by `npm run bench -- curves`; do not edit. Messages that all nodes together send for one decision, measured in the',
    '# simulator without faults. Approximate agreement has no sequence of decisions to divide by.',
    'schemaVersion: 1',
    'kind: measured-costs',
    'mechanisms:',
    ...rows,
    '',
  ].join('\n');
}

type Totals = Pick<SimulationReport, 'decisions' | 'messages' | 'messageBytes'>;

function measure<G extends Guarantee>(plugin: MechanismPlugin<G>, nodes: number): Point {
  const { id } = plugin.descriptor;
  const few = run(plugin, nodes, OPERATIONS[0]);
  if (id === INCLUDES_IDLE_TRAFFIC)
    return { nodes, messages: few.messages / few.decisions, bytes: few.messageBytes / few.decisions };
  const many = run(plugin, nodes, OPERATIONS[1]);
  const decisions = many.decisions - few.decisions;
  if (decisions <= 0) throw new TypeError(`Mechanism ${id} made no additional decisions when given more operations.`);
  const per = (count: (totals: Totals) => number): number => (count(many) - count(few)) / decisions;
  return { nodes, messages: per(({ messages }) => messages), bytes: per(({ messageBytes }) => messageBytes) };
}

function run<G extends Guarantee>(plugin: MechanismPlugin<G>, nodes: number, maxOperations: number): Totals {
  const workload = { clients: 4, think: [200, 2000], readPercent: 0, maxOperations, ...mutations(plugin) } as const;
  const duration = DURATION[plugin.descriptor.id === 'proof-of-stake' ? 'proof-of-stake' : 'usual'];
  const options = { plugin, nodes, seed: 1, faults: 'none', duration } as const;
  const report = runSimulation({ ...options, workload: workload as never });
  if (report.violation !== null)
    throw new TypeError(
      `Mechanism ${plugin.descriptor.id} violated an invariant with ${nodes} nodes: ${report.violation.message}`,
    );
  return report;
}

/** For a mechanism that supports only mutations (crdt), a workload that increments a counter. */
export function mutations(plugin: MechanismPlugin): { operation?: () => ConvergentOp } {
  if (plugin.descriptor.operations.join() !== 'mutate') return {};
  return { operation: () => ({ kind: 'mutate', key: 'counter', value: Uint8Array.of(1, 1, 0, 1) }) };
}

function writePage(id: string, title: string, declared: Complexity, exponent: number, points: readonly Point[]): void {
  const pictureOf = (what: 'messages' | 'bytes'): string =>
    lineChart({
      title: `${title}: ${what} per decision`,
      x: 'nodes',
      y: `${what} per decision`,
      points: points.map((point) => ({ x: point.nodes, y: point[what] })),
    });
  const table = points.map(
    ({ nodes, messages, bytes }) =>
      `| ${nodes} | ${messages.toFixed(1)} | ${Math.round(bytes).toLocaleString('en-US')} |`,
  );
  const text = [
    '<!-- Generated by `npm run bench -- curves`; do not edit. -->',
    `# ${title}: cost per decision`,
    '',
    'Messages and bytes that all nodes send per decision, measured in the simulator with no faults, four clients, 16-byte values',
    `and one seed. Idle traffic (heartbeats, anti-entropy) is ${id === INCLUDES_IDLE_TRAFFIC ? 'included' : 'excluded by taking the difference of two runs'}.\n\nThe declared message complexity is ${declared}. The measured growth is n^${exponent.toFixed(2)}.`,
    '',
    `![Messages per decision by cluster size](${id}.svg)`,
    `![Bytes per decision by cluster size](${id}-bytes.svg)`,
    '',
    '| Nodes | Messages per decision | Bytes per decision |',
    '|---|---|---|',
    ...table,
    '',
  ].join('\n');
  writeFileSync(join(PAGES, `${id}.md`), text);
  writeFileSync(join(PAGES, `${id}.svg`), pictureOf('messages'));
  writeFileSync(join(PAGES, `${id}-bytes.svg`), pictureOf('bytes'));
}
