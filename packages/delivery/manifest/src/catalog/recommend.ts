import { codes, HyperSyncError } from '@hypersync/base';
import type { Catalog, MechanismSource, TierSource } from './catalog-types.ts';
import type { MechanismFacts } from '../tier-manifest.ts';
import { tierCovers, tierName, type TierId } from '../tier.ts';
import { withTierDefaults } from './mechanism.ts';
import { nodeMemoryOf, usageOf } from './usage.ts';

/** What an application requires of its cluster. Requirements that are null exclude no mechanism. */
export interface Requirements {
  readonly nodes: number;
  readonly consistency: Consistency;
  /** The features that the application uses. */
  readonly needs?: readonly Need[];
  /** The fault model to tolerate. */
  readonly faults: 'crash' | 'byzantine';
  /** The number of simultaneous member failures that the cluster must tolerate. */
  readonly failures: number;
  /** The round-trip time between the most distant members, in ms. */
  readonly roundTripMs: number | null;
  /** The memory available on each machine. */
  readonly memoryBytes: number | null;
  readonly cpuCores: number | null;
  readonly tier: TierId | null;
}

/**
 * A consistency requirement: total order, linearizable reads and writes, causal consistency, eventual consistency, or
 * approximate agreement on nearby points.
 */
export type Consistency = 'order' | 'linearizable' | 'causal' | 'eventual' | 'approximate';

/** The features that an application can ask for. */
const NEEDS = ['watches', 'transactions', 'leases', 'locks', 'elections', 'state-machine'] as const;

type Need = (typeof NEEDS)[number];

/**
 * Parses a list of needs that is separated by commas.
 * @throws HS-1002 for an unknown one.
 */
export function parseNeeds(text: string): readonly Need[] {
  const names = text.split(',').map((name) => name.trim());
  const unknown = names.find((name) => !NEEDS.some((need) => need === name));
  if (unknown === undefined) return NEEDS.filter((need) => names.includes(need));
  throw new HyperSyncError(codes.invalidUsage, `${JSON.stringify(unknown.slice(0, 64))} is not a known need.`, {
    hint: `Use one or more of these, separated by commas: ${NEEDS.join(', ')}.`,
  });
}

/** The result of evaluating one mechanism against the requirements. */
export interface Recommendation {
  readonly mechanism: string;
  readonly title: string;
  readonly fits: boolean;
  /** Why the mechanism fits, or every reason why it does not. Each is a phrase without a full stop. */
  readonly reasons: readonly string[];
  /** The lowest tier that includes this mechanism and allows the requested number of nodes. */
  readonly tier: TierId | null;
  /** The number of simultaneous node failures that it tolerates. */
  readonly survives: number;
  /** Messages per decision, summed over all nodes. Null if the mechanism does not produce a sequence of decisions. */
  readonly messages: number | null;
  /** The longer timeouts that the round-trip time needs, by their keys in `protocol.config`. */
  readonly settings?: Readonly<Record<string, number>>;
  /**
   * Set on the mechanism that comes closest to the requirements within the requested tier, or else the installed tier.
   * The value is that tier. It is set only if no mechanism fits, or if the best mechanism needs a higher tier.
   */
  readonly nearestIn?: TierId;
}

const STRENGTH: Readonly<Record<MechanismFacts['guarantee'], number>> = {
  'total-order': 4,
  register: 3,
  causal: 2,
  convergent: 1,
  approximate: 0,
};

const WANTED: Readonly<Record<Consistency, number>> = {
  order: 4,
  linearizable: 3,
  causal: 2,
  eventual: 1,
  approximate: 0,
};

/** The display name of each guarantee class. */
export const GUARANTEE_NAMES: Readonly<Record<MechanismFacts['guarantee'], string>> = {
  'total-order': 'total order',
  register: 'linearizable register',
  causal: 'causal consistency',
  convergent: 'eventual consistency',
  approximate: 'approximate agreement',
};

/** Evaluates every mechanism against the requirements. Returns them best first, with those that do not fit last. */
export function recommend(catalog: Catalog, wanted: Requirements): readonly Recommendation[] {
  const evaluated = catalog.mechanisms.map((mechanism) => {
    const against = reasonsAgainst(catalog, mechanism, wanted);
    const { id, title } = mechanism;
    const settings = longerTimeouts(catalog, mechanism, wanted);
    const recommendation: Recommendation = {
      mechanism: id,
      title,
      fits: against.length === 0,
      reasons: against.length === 0 ? reasonsFor(mechanism, wanted, settings) : against,
      tier: tierFor(catalog, mechanism, wanted.nodes)?.id ?? null,
      survives: survives(mechanism, wanted.nodes),
      messages: messagesPerDecision(mechanism, wanted.nodes),
      ...(settings !== null && { settings }),
    };
    return { mechanism, recommendation, sortKey: sortKeyOf(mechanism, wanted, against.length) };
  });
  const ranked = evaluated.sort((a, b) => compare(a.sortKey, b.sortKey)).map(({ recommendation }) => recommendation);
  const tier = wanted.tier ?? catalog.installed?.tier;
  const [best] = ranked;
  if (tier === undefined || (best?.fits === true && best.tier !== null && tierCovers(tier, best.tier))) return ranked;

  const [nearest] = evaluated
    .map(({ mechanism }) => mechanism)
    .filter(({ firstTier }) => tierCovers(tier, firstTier))
    .sort((a, b) => compare(shortfallOf(a, wanted), shortfallOf(b, wanted)));
  return ranked.map((one) => (one.mechanism === nearest?.id ? { ...one, nearestIn: tier } : one));
}

/**
 * Returns a sort key for the shortcomings that more or larger machines cannot fix: first the guarantee, then the
 * features, and then the fault model.
 */
function shortfallOf(mechanism: MechanismSource, wanted: Requirements): readonly number[] {
  const { guarantee, capabilities } = mechanism;
  const isOtherKind = (guarantee === 'approximate') !== (wanted.consistency === 'approximate');
  const lacksBft = wanted.faults === 'byzantine' && capabilities.faults === 'crash';
  const weaker = Math.max(0, WANTED[wanted.consistency] - STRENGTH[guarantee]);
  return [Number(isOtherKind), weaker, lacking(mechanism, wanted.needs).length, Number(lacksBft)];
}

/** Returns the needs that a mechanism does not meet. Under total order, the host provides all of them. */
function lacking(mechanism: MechanismSource, needs: readonly Need[] = []): readonly Need[] {
  if (mechanism.guarantee === 'total-order') return [];
  return needs.filter((need) => need !== 'watches' || !usageOf(mechanism).operations.includes('watch'));
}

function lackText(needs: readonly Need[]): string {
  const names = needs.map((need) => (need === 'state-machine' ? 'state machine of your own' : need));
  return `offers no ${new Intl.ListFormat('en-GB', { type: 'disjunction' }).format(names)}`;
}

/** Returns the longest round-trip time that a mechanism supports, if need be with longer timeouts. */
function longestRoundTripMs({ rules }: Catalog, { id, profile }: MechanismSource): number {
  return Math.max(profile.latencyMs, rules.timeouts?.find(({ mechanism }) => mechanism === id)?.upToMs ?? 0);
}

/**
 * Returns the timeouts that keep their ratio to the round-trip time at least as it is in the defaults. Returns null if
 * the defaults are enough, or if no timeouts are.
 */
function longerTimeouts(
  catalog: Catalog,
  mechanism: MechanismSource,
  { roundTripMs }: Requirements,
): Readonly<Record<string, number>> | null {
  const { id, profile } = mechanism;
  const rule = catalog.rules.timeouts?.find((one) => one.mechanism === id);
  if (rule === undefined || roundTripMs === null || roundTripMs <= profile.latencyMs || roundTripMs > rule.upToMs)
    return null;
  const { defaults } = withTierDefaults(catalog, mechanism);
  const factor = Math.ceil(roundTripMs / profile.latencyMs);
  return Object.fromEntries(rule.keys.map((key) => [key, factor * Number(defaults[key])]));
}

/** Returns how many of `nodes` members can fail at the same time, whichever ones they are. */
export function survives({ capabilities }: MechanismSource, nodes: number): number {
  const share = { any: 1, 'under-half': 2, 'under-third': 3, none: Infinity }[capabilities.tolerates];
  return Math.max(0, Math.floor((nodes - 1) / share));
}

/**
 * Estimates the messages per decision by interpolating or extrapolating the measurements. Returns null if there are
 * none.
 */
export function messagesPerDecision({ costs }: MechanismSource, nodes: number): number | null {
  const above = costs.findIndex((cost) => cost.nodes >= nodes);
  const upper = above < 0 ? costs.length - 1 : Math.max(1, above);
  const [low, high] = [costs[upper - 1], costs[upper]];
  if (low === undefined || high === undefined) return null;
  const growth = Math.log(high.messages / low.messages) / Math.log(high.nodes / low.nodes);
  return low.messages * (nodes / low.nodes) ** growth;
}

function tierFor({ tiers }: Catalog, { firstTier }: MechanismSource, nodes: number): TierSource | undefined {
  return tiers.find(({ id, maxNodes }) => tierCovers(id, firstTier) && (maxNodes === 0 || nodes <= maxNodes));
}

function reasonsAgainst(catalog: Catalog, mechanism: MechanismSource, wanted: Requirements): readonly string[] {
  const { guarantee, capabilities, profile } = mechanism;
  const { nodes, consistency, failures, roundTripMs, memoryBytes, cpuCores, tier } = wanted;
  const found: string[] = [];
  const apart = (guarantee === 'approximate') !== (consistency === 'approximate');
  if (apart || STRENGTH[guarantee] < WANTED[consistency]) found.push(`provides only ${GUARANTEE_NAMES[guarantee]}`);
  const unmet = lacking(mechanism, wanted.needs);
  if (unmet.length > 0) found.push(lackText(unmet));
  if (wanted.faults === 'byzantine' && capabilities.faults === 'crash')
    found.push('does not tolerate Byzantine faults');
  if (nodes < profile.minNodes) found.push(`needs at least ${profile.minNodes} nodes`);
  if (profile.maxNodes > 0 && nodes > profile.maxNodes) found.push(`supports at most ${profile.maxNodes} nodes`);
  const spare = survives(mechanism, nodes);
  if (spare < failures) found.push(`tolerates the loss of ${spare} of ${nodes} nodes, not ${failures}`);
  const longestMs = longestRoundTripMs(catalog, mechanism);
  if (roundTripMs !== null && roundTripMs > longestMs) found.push(`supports round-trip times up to ${longestMs} ms`);
  const nodeMemory = nodeMemoryOf(mechanism);
  if (memoryBytes !== null && memoryBytes < nodeMemory) found.push(`needs ${mebibytes(nodeMemory)}`);
  if (cpuCores !== null && cpuCores < profile.cpuCores) found.push(`needs ${coresOf(mechanism)}`);
  const needed = tierFor(catalog, mechanism, nodes);
  if (tier !== null && needed !== undefined && !tierCovers(tier, needed.id))
    found.push(
      `needs the ${tierName(needed.id)} tier${needed.id === mechanism.firstTier ? '' : ` for ${nodes} nodes`}`,
    );
  return found;
}

function reasonsFor(
  mechanism: MechanismSource,
  { nodes, faults }: Requirements,
  settings: Recommendation['settings'] | null,
): readonly string[] {
  const { guarantee, capabilities } = mechanism;
  const absent = guarantee === 'approximate' ? [] : lacking(mechanism, NEEDS);
  const messages = messagesPerDecision(mechanism, nodes);
  const spare = survives(mechanism, nodes);
  const byzantineNote = capabilities.faults === 'byzantine' ? ', including Byzantine faults' : '';
  return [
    `provides ${GUARANTEE_NAMES[guarantee]}`,
    ...(absent.length === 0 ? [] : [lackText(absent)]),
    ...(settings == null ? [] : [timeoutsText(settings)]),
    `tolerates the failure of ${spare} of ${nodes} nodes${byzantineNote}`,
    ...(messages === null ? [] : [`sends about ${formatEstimate(messages)} messages per decision`]),
    `needs ${mebibytes(nodeMemoryOf(mechanism))} and ${coresOf(mechanism)} per node, plus memory for its data`,
    ...(capabilities.finality === 'economic' ? ['finalizes decisions only after several epochs'] : []),
    ...(faults === 'crash' && byzantineNote !== ''
      ? ['has the overhead of Byzantine fault tolerance, which you did not request']
      : []),
  ];
}

/**
 * Returns a mechanism's sort key. Mechanisms that fit come first, then those with the least unneeded guarantees (which
 * cost performance), then the cheapest.
 */
function sortKeyOf(mechanism: MechanismSource, wanted: Requirements, problems: number): readonly number[] {
  const { guarantee, capabilities, number } = mechanism;
  const unneededBft = wanted.faults === 'crash' && capabilities.faults === 'byzantine' ? 1 : 0;
  const late = capabilities.finality === 'economic' ? 1 : 0;
  const messages = messagesPerDecision(mechanism, wanted.nodes) ?? 0;
  const spare = STRENGTH[guarantee] - WANTED[wanted.consistency];
  return [problems, spare, unneededBft, late, messages, nodeMemoryOf(mechanism), number];
}

function compare(a: readonly number[], b: readonly number[]): number {
  const first = a.findIndex((value, i) => value !== b[i]);
  return first < 0 ? 0 : (a[first] ?? 0) - (b[first] ?? 0);
}

/** Says which longer timeouts a mechanism needs, as a phrase like the other reasons. */
export function timeoutsText(settings: Readonly<Record<string, number>>): string {
  const values = Object.entries(settings).map(([key, value]) => `${key}: ${value}`);
  return `needs longer timeouts in protocol.config: { ${values.join(', ')} }`;
}

const coresOf = ({ profile }: MechanismSource): string =>
  `${profile.cpuCores} ${profile.cpuCores === 1 ? 'core' : 'cores'}`;

/** Formats a size as whole mebibytes, such as `1,024 MiB`. */
export const mebibytes = (bytes: number): string => `${Math.round(bytes / 2 ** 20).toLocaleString('en-US')} MiB`;

/** Formats an estimate to two significant digits, which is all the precision that interpolation gives. */
export function formatEstimate(value: number): string {
  return Number(value.toPrecision(2)).toLocaleString('en-US');
}
