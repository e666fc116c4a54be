import { assertOptions } from '@hypersync/base/options';
import type { FaultBounds, Guarantee, Member } from '@hypersync/interface';
import { Prng } from '@hypersync/consensus-kit';
import {
  FAULT_KINDS,
  type Attacker,
  type FaultKind,
  type FaultPlan,
  type SimulationOptions,
} from '../simulator/options.ts';
import { toleratedWeight } from '../simulator/world.ts';
import { COMPLIANCE_OPTIONS, attackersOf, simulationOf, type ComplianceOptions } from './options.ts';

/**
 * Random streams for configuring a run, separate from those used inside it. Variations have their own stream, so that
 * adding one does not change the other seeds.
 */
const CAMPAIGN_STREAM = 97;
const VARIATION_STREAM = 98;
const SCENARIO_STREAM = 96;

/** The largest voting weight that is drawn. The smallest is 1. */
const MAX_WEIGHT = 5;

/** Heavy loss and reordering, with partitions, slow links and process pauses. */
export const BAD_NETWORK: FaultPlan = {
  loss: 0.1,
  reorder: 0.05,
  'partition-symmetric': 4,
  'slow-link': 8,
  pause: 4,
};

/** Power cuts with slow disks, alone and combined with crashes and network faults. */
export const RESTARTS: readonly FaultPlan[] = [
  { 'power-cut': 8, 'slow-disk': 6 },
  { 'power-cut': 6, crash: 4, 'slow-disk': 3, 'partition-symmetric': 3, loss: 0.05 },
];

/** Returns the smallest cluster size that tolerates one faulty node. */
export function smallestSize(options: ComplianceOptions): number {
  const { faults } = options.plugin.descriptor;
  return Math.max(faults.minNodes, faults.model === 'byzantine' ? 4 : 3);
}

/** Returns the cluster sizes for runs with faults. */
export function sizesOf(options: ComplianceOptions): readonly number[] {
  return options.sizes ?? [smallestSize(options), smallestSize(options) + 2];
}

/**
 * Returns the fault kinds that can occur. `bit-rot` loses a node permanently, so it needs a cluster that tolerates
 * that.
 */
export function possibleFaults(options: ComplianceOptions): readonly FaultKind[] {
  const { faults } = options.plugin.descriptor;
  const mayLose = sizesOf(options).some((nodes) => toleratedWeight(faults, equalMembers(nodes)) > 0);
  return mayLose ? FAULT_KINDS : FAULT_KINDS.filter((kind) => kind !== 'bit-rot');
}

const equalMembers = (nodes: number): readonly Member[] =>
  Array.from({ length: nodes }, (_, i) => ({ id: `n${i + 1}`, weight: 1 }));

/**
 * Returns the smallest cluster size at which the descriptor claims safety and liveness with `f` faulty nodes of weight
 * 1. For most Byzantine mechanisms this is 3f + 1.
 */
export function sizeWithFaulty({ plugin }: Pick<ComplianceOptions, 'plugin'>, f: number): number {
  const { safety, liveness, minNodes } = plugin.descriptor.faults;
  const needed = [safety, liveness].map(({ numerator, denominator }) => Math.floor((f * denominator) / numerator) + 1);
  return Math.max(minNodes, ...needed);
}

/** The options of one campaign run, and the name of its fault mix. */
export interface CampaignRun<G extends Guarantee = Guarantee> {
  readonly options: SimulationOptions<G>;
  readonly mix: string;
  /** Labels for the configuration variant and for unequal weights, if the run has them. */
  readonly variation: readonly string[];
}

/**
 * Derives a run's options from its seed: cluster size, fault mix, attackers within the declared fault bound, and
 * whether the epoch is sealed. Some seeds also get a protocol variant or unequal weights.
 */
export function campaignRun<G extends Guarantee>(options: ComplianceOptions<G>, seed: number): CampaignRun<G> {
  assertOptions('campaignRun', options, COMPLIANCE_OPTIONS);
  return scenarioRun(options, seed) ?? standardRun(options, seed);
}

/** Returns a run of the mechanism's `ownScenario`, or null if the seed is for a standard run. */
function scenarioRun<G extends Guarantee>(options: ComplianceOptions<G>, seed: number): CampaignRun<G> | null {
  const random = new Prng(seed, SCENARIO_STREAM);
  if (options.ownScenario === undefined || !random.chance(1, 5)) return null;
  const scenario = options.ownScenario(random);
  const { nodes: _equal, ...base } = simulationOf(options, scenario.members.length, seed);
  const config = { ...base.config, ...scenario.config };
  return { mix: 'own scenario', variation: [], options: { ...base, ...scenario, config } };
}

function standardRun<G extends Guarantee>(options: ComplianceOptions<G>, seed: number): CampaignRun<G> {
  const random = new Prng(seed, CAMPAIGN_STREAM);
  const { capabilities, faults } = options.plugin.descriptor;
  const size = random.pick(sizesOf(options));
  const snapshots = capabilities.snapshot === 'log';
  const eclipse = faults.model === 'byzantine' && snapshots && new Prng(seed, SCENARIO_STREAM).chance(1, 8);
  const { mix, plan } = eclipse ? ({ mix: 'eclipse', plan: 'none' } as const) : drawMix(random, snapshots);
  const core = random.chance(1, 3);
  const seals = capabilities.stop !== 'none' && random.chance(1, 6);
  const attack = eclipse || (faults.model === 'byzantine' && random.chance(1, 2)) ? drawAttack(options, random) : null;
  const nodes = attack === null ? size : sizeWithFaulty(options, attack.length);
  const { variant, members } = drawVariation(options, seed, nodes, attack?.length ?? 0);
  const { nodes: _equal, ...rest } = simulationOf(
    { ...options, config: { ...options.config, ...variant } },
    nodes,
    seed,
  );
  const base = { ...rest, ...(members === null ? { nodes } : { members }) };
  const absent = mix === 'absence' || eclipse ? { workload: { readPercent: 10, ...base.workload } } : {};
  return {
    mix: attack === null ? mix : `${mix}, ${attack[0]!.name}`,
    variation: [
      ...Object.entries(variant).map(([key, value]) => `${key} ${String(value)}`),
      ...(members === null ? [] : ['unequal weights']),
    ],
    options: {
      ...base,
      ...absent,
      faults: plan,
      // A cluster that has not raised its feature version orders its reads.
      ...(options.quorumReads === true && seed % 5 === 0 ? { featureVersion: 2 } : {}),
      ...(eclipse ? { eclipse } : {}),
      ...(core ? { core } : {}),
      ...(seals ? { seal: true } : {}),
      ...(attack === null ? {} : { attackers: attack }),
    },
  };
}

function drawMix(random: Prng, snapshots: boolean): { mix: string; plan: FaultPlan | 'swarm' | 'none' } {
  const drawn = random.nextInt(16);
  const restarts = random.pick(RESTARTS);
  if (drawn < 8) return { mix: 'swarm', plan: 'swarm' };
  if (drawn < 11) return { mix: 'bad network', plan: BAD_NETWORK };
  if (drawn < 14) return { mix: 'restarts', plan: restarts };
  if (drawn < 15) return { mix: 'no faults', plan: 'none' };
  return snapshots ? { mix: 'absence', plan: { absence: 1 } } : { mix: 'swarm', plan: 'swarm' };
}

interface Variation {
  readonly variant: Readonly<Record<string, unknown>>;
  readonly members: readonly Member[] | null;
}

function drawVariation(options: ComplianceOptions, seed: number, nodes: number, faulty: number): Variation {
  const random = new Prng(seed, VARIATION_STREAM);
  const { plugin, config, variants = [] } = options;
  const { capabilities, faults } = plugin.descriptor;
  const possible = variants.filter((variant) => plugin.validateConfig({ ...config, ...variant }, nodes).length === 0);
  const variant = possible.length > 0 && random.chance(1, 4) ? random.pick(possible) : {};
  const isWeighed = capabilities.weights && (options.countsAsGiven?.({ ...config, ...variant }) ?? true);
  const members = isWeighed && random.chance(1, 6) ? drawWeights(random, nodes, faulty, faults) : null;
  return { variant, members };
}

/**
 * Draws unequal weights with which any `faulty` members stay within the fault bounds. Returns null after 16 failed
 * tries.
 */
function drawWeights(random: Prng, nodes: number, faulty: number, bounds: FaultBounds): readonly Member[] | null {
  for (let tries = 0; tries < 16; tries++) {
    const members = Array.from({ length: nodes }, (_, i) => ({
      id: `n${i + 1}`,
      weight: random.between(1, MAX_WEIGHT),
    }));
    const falling = members.map(({ weight }) => weight).sort((a, b) => b - a);
    const heaviest = falling.slice(0, faulty).reduce((sum, weight) => sum + weight, 0);
    if (falling[0] !== falling.at(-1) && heaviest <= toleratedWeight(bounds, members)) return members;
  }
  return null;
}

/** Draws one or two attackers of the same kind. */
function drawAttack(options: ComplianceOptions, random: Prng): readonly Attacker[] {
  const attacker = random.pick(attackersOf(options));
  return Array.from({ length: random.chance(1, 6) ? 2 : 1 }, () => attacker);
}
