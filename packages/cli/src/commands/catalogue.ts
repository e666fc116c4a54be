import { errorFrom, HyperSyncError } from '@hypersync/base';
import {
  describeUsage,
  effectiveConfig,
  offeredMechanism,
  parseTier,
  GUARANTEE_NAMES,
  tierCovers,
  tierName,
  usageOf,
  usualTier,
  type MechanismSource,
  type TierSource,
  type TierId,
} from '@hypersync/manifest';
import { activeCatalog, noteOtherTiers } from '../catalog.ts';
import type { Context } from '../context.ts';
import type { NodeFlags } from '../remote/endpoints.ts';
import { table, wrapLists } from '../report.ts';
import { shellCommand } from '../shell-command.ts';

const LIST_WIDTH = 72;

/** Users of other stores expect `list` to take a prefix of keys. */
function tierToList(name: string): TierId {
  try {
    return parseTier(name);
  } catch (thrown) {
    const { code, message, hint, details } = errorFrom(thrown);
    const keys = shellCommand(['get', name.slice(0, 200)], { prefix: true, keysOnly: true });
    throw new HyperSyncError(code, `${message} This command lists the mechanisms of a tier, not keys.`, {
      hint: `To list keys, run: ${keys}. To list mechanisms, name a tier. ${hint}`,
      details,
    });
  }
}

/** Lists the mechanisms of a tier, whether installed or not. */
export async function listOfTier(context: Context, name: string): Promise<number> {
  const { report } = context;
  const tier = tierToList(name);
  const catalog = activeCatalog(context);
  noteOtherTiers(context, catalog, tier);
  const offered = catalog.mechanisms.filter(({ firstTier }) => tierCovers(tier, firstTier));
  const mechanisms = offered.map(({ id, title, guarantee, weight, profile }) => {
    const { minNodes, maxNodes } = profile;
    return { id, title, guarantee, weight, version: null, interfaceVersion: null, minNodes, maxNodes };
  });
  const rows = offered.map((one) => [one.id, GUARANTEE_NAMES[one.guarantee], one.weight, nodeRange(one.profile)]);
  const body = { schemaVersion: 1, kind: 'mechanism-list', generation: null, tier, runtime: null, mechanisms } as const;
  report.result(body, `${tierName(tier)} has ${offered.length} mechanisms\n${table(rows)}`);
  return 0;
}

/** Formats the cluster sizes that a mechanism supports. A maximum of 0 means that there is no limit. */
export function nodeRange({ minNodes, maxNodes }: { readonly minNodes: number; readonly maxNodes: number }): string {
  return `${minNodes}${maxNodes === 0 ? '+' : `-${maxNodes}`} nodes`;
}

export interface InfoFlags extends NodeFlags {
  readonly tier?: string;
}

/** Shows a mechanism's guarantees, requirements and defaults, and its settings in a cluster that runs it. */
export async function info(context: Context, flags: InfoFlags, id: string): Promise<number> {
  const { report } = context;
  const catalog = activeCatalog(context);
  const mechanism = offeredMechanism(catalog, id);
  const tier = flags.tier === undefined ? usualTier(catalog, mechanism) : parseTier(flags.tier);
  noteOtherTiers(context, catalog, tier);
  const config = effectiveConfig(catalog, tier, id);
  const { number: _number, defaults: _defaults, declared: _declared, ...facts } = mechanism;
  const body = { schemaVersion: 1, kind: 'mechanism', ...facts, ...usageOf(mechanism, config), tier, config } as const;
  const { askInForce, inForceText } = await import('./settings-in-force.ts');
  const inForce = flags.tier === undefined ? await askInForce(context, flags, id) : null;
  const settings = inForce === null ? [configText(config, tierName(tier)), nextSteps(id)] : [inForceText(id, inForce)];
  report.result({ ...body, ...(inForce && { inForce }) }, [factsText(mechanism, config), ...settings].join('\n\n'));
  return 0;
}

function factsText(mechanism: MechanismSource, config: MechanismSource['defaults']): string {
  const { id, title, guarantee, weight, firstTier, capabilities, profile } = mechanism;
  const { faults, tolerates, timing, finality, leader, weights } = capabilities;
  const share = {
    any: 'any number of',
    'under-half': 'fewer than half of',
    'under-third': 'fewer than a third of',
    none: 'none of',
  };
  return table([
    [title, `(${id}, ${weight})`],
    ['guarantee', GUARANTEE_NAMES[guarantee]],
    ['tolerates', `${faults === 'byzantine' ? 'Byzantine' : 'crash'} faults in ${share[tolerates]} the members`],
    ['timing', timing],
    ['finality', finality],
    ['leader', leader ? 'one at a time' : 'none'],
    ['votes', weights ? 'weighted' : 'one per member'],
    ['cluster', nodeRange(profile)],
    ['per node', `${profile.cpuCores} cores, ${profile.memoryBytes / 2 ** 20} MiB, ${profile.networkMbps} Mbit/s`],
    ['memory in use', `${usageOf(mechanism).nodeMemoryBytes / 2 ** 20} MiB for a whole node with little data`],
    ['round-trip time', `up to ${profile.latencyMs} ms with the defaults`],
    ['tier', `${tierName(firstTier)} and above`],
    ...[...describeUsage(mechanism, config)].flatMap((row) => wrapLists(row, LIST_WIDTH)),
  ]);
}

function configText(config: Readonly<Record<string, unknown>>, tier: string): string {
  const rows = Object.entries(config).map(([key, value]) => [`  ${key}`, JSON.stringify(value)]);
  return `protocol.config defaults in tier ${tier}\n${table(rows)}`;
}

const nextSteps = (id: string): string => `To try it, run: hypersync run --mechanism ${id} --propose hello`;

/** Shows one tier, or all of them. */
export async function tierInfo(context: Context, name: string | undefined): Promise<number> {
  const { report } = context;
  const catalog = activeCatalog(context);
  const id = name === undefined ? null : parseTier(name);
  noteOtherTiers(context, catalog, id);
  const tiers = catalog.tiers.filter((tier) => id === null || tier.id === id);
  const [only] = tiers;
  const text = tiers.length === 1 && only !== undefined ? tierText(only) : tiersText(tiers);
  report.result({ schemaVersion: 1, kind: 'tiers', tiers }, text);
  return 0;
}

function tierText({ title, audience, maxNodes, support, evidence, mechanisms }: TierSource): string {
  const demanded = [
    'a signature',
    ...(evidence.provenance ? ['provenance'] : []),
    ...(evidence.license ? ['a license'] : []),
  ];
  return table([
    [title, audience],
    ['nodes', limitText(maxNodes)],
    ['mechanisms', `${mechanisms.length}: ${mechanisms.join(', ')}`],
    ['plugins require', demanded.join(', ')],
    ['support', support],
    ['install with', `hyper-install --tier ${title.includes(' ') ? `"${title}"` : title}`],
  ]);
}

function tiersText(tiers: readonly TierSource[]): string {
  const rows = tiers.map(({ title, mechanisms, maxNodes, audience }) => [
    title,
    `${mechanisms.length} mechanisms`,
    limitText(maxNodes),
    audience,
  ]);
  return table(rows);
}

const limitText = (maxNodes: number): string => (maxNodes === 0 ? 'any number of nodes' : `up to ${maxNodes} nodes`);
