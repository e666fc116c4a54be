/** @file The REST handlers for the catalog of tiers and mechanisms. */
import { availableParallelism } from 'node:os';
import { allowedMemory } from '@hypersync/base/memory-limit';
import { codes, HyperSyncError } from '@hypersync/base';
import { validateMechanismConfig, type Host } from '@hypersync/host';
import {
  compareMechanisms as compare,
  effectiveConfig,
  offeredMechanism,
  parseNeeds,
  parseTier,
  recommend,
  tierCovers,
  usageOf,
  withTierDefaults,
  type Consistency,
  type MechanismSource,
  type TierSource,
} from '@hypersync/manifest';
import { canonicalSettings } from '@hypersync/settings';
import type { Handler, ApiContext } from '../call.ts';
import type { ConfigurationToValidate } from '../rest.ts';
import { configurationProblems } from '@hypersync/settings';

export const listTiers: Handler = async (_call, { catalog, host }) => ({
  tiers: catalog.tiers.map((tier) => tierAsJson(tier, host)),
});

export const getTier: Handler = async ({ parameters }, context) =>
  tierAsJson(tierOf(context, String(parameters['tier'])), context.host);

export const listMechanisms: Handler = async ({ parameters }, context) => {
  const { id, mechanisms } = tierOf(context, String(parameters['tier']));
  const offered = context.catalog.mechanisms.filter((mechanism) => mechanisms.includes(mechanism.id));
  return { tier: id, mechanisms: offered.map((mechanism) => factsOf(mechanism, context.host)) };
};

export const getMechanism: Handler = async ({ parameters }, { catalog, host }) => {
  const mechanism = offeredMechanism(catalog, String(parameters['mechanism']));
  const { profile, capabilities, firstTier } = mechanism;
  const tier = tierCovers(host.tier, firstTier) ? host.tier : firstTier;
  const config = effectiveConfig(catalog, tier, mechanism.id);
  return { ...factsOf(mechanism, host), profile, capabilities, ...usageOf(mechanism, config), config };
};

export const validateConfiguration: Handler = async ({ parameters, body }, { catalog, host }) => {
  const mechanism = offeredMechanism(catalog, String(parameters['mechanism']));
  const { config: given = {}, nodes = usualSize(mechanism) } = body as ConfigurationToValidate;
  const wanted = canonicalSettings(given);
  const { id, profile } = mechanism;
  const config = { ...effectiveConfig(catalog, host.tier, id), ...wanted };
  const installed = host.mechanisms.some((one) => one.id === id);
  const problems = [...configurationProblems(catalog.rules, id, config)];
  if (nodes < profile.minNodes || (profile.maxNodes > 0 && nodes > profile.maxNodes))
    problems.push({ key: 'nodes', message: `is ${nodes}; it must be ${rangeOf(profile)}` });
  if (installed) {
    for (const { key, allowed, reason } of await validateMechanismConfig(host, id, wanted, nodes))
      if (!problems.some((known) => known.key === key))
        problems.push({ key, message: `must be ${allowed} (${reason})` });
  }
  const valid = problems.length === 0;
  return { valid, problems, warnings: shortages(mechanism), config, judge: installed ? 'plugin' : 'rules' };
};

export const compareMechanisms: Handler = async ({ parameters }, { catalog }) => {
  const ids = String(parameters['mechanisms'] ?? '').split(',');
  const mechanisms = ids.map((id) => offeredMechanism(catalog, id.trim()));
  if (new Set(mechanisms).size < 2)
    throw new HyperSyncError(
      codes.invalidRequest,
      'The request URL: $.mechanisms must name at least two different mechanisms.',
      {
        hint: 'Give two or more IDs separated by commas, such as ?mechanisms=raft,pbft',
      },
    );
  const smallest = Math.max(...mechanisms.map(usualSize));
  const nodes = Number(parameters['nodes'] ?? smallest);
  const configured = mechanisms.map((mechanism) => withTierDefaults(catalog, mechanism));
  return { nodes, mechanisms: mechanisms.map(({ id }) => id), aspects: compare(configured, nodes) };
};

export const recommendMechanism: Handler = async ({ parameters }, { catalog }) => {
  const amount = (name: string): number | null => (parameters[name] === undefined ? null : Number(parameters[name]));
  const { tier, needs, consistency = 'order', faults = 'crash' } = parameters;
  const mechanisms = recommend(catalog, {
    nodes: amount('nodes') ?? 3,
    consistency: consistency as Consistency,
    needs: needs === undefined ? [] : parseNeeds(String(needs)),
    faults: faults as 'crash' | 'byzantine',
    failures: amount('failures') ?? 1,
    roundTripMs: amount('roundTripMs'),
    memoryBytes: amount('memoryBytes'),
    cpuCores: amount('cpuCores'),
    tier: tier === undefined ? null : parseTier(String(tier)),
  });
  return { mechanisms };
};

/** Returns the smallest cluster size at which a mechanism tolerates a failure. */
function usualSize({ profile }: MechanismSource): number {
  return Math.max(3, profile.minNodes);
}

function tierOf({ catalog }: ApiContext, name: string): TierSource {
  const id = parseTier(name);
  return catalog.tiers.find((tier) => tier.id === id)!;
}

function tierAsJson(tier: TierSource, { tier: installed }: Host): object {
  return { ...tier, installed: tier.id === installed };
}

function factsOf({ id, title, guarantee, weight, firstTier }: MechanismSource, host: Host): object {
  const installed = host.mechanisms.find((mechanism) => mechanism.id === id)?.version ?? null;
  return { id, title, guarantee, weight, firstTier, installed };
}

const rangeOf = ({ minNodes, maxNodes }: MechanismSource['profile']): string =>
  maxNodes === 0 ? `${minNodes} or more` : `${minNodes} to ${maxNodes}`;

/**
 * Returns a warning for each resource of which this machine has less than the profile recommends. The mechanism still
 * runs, but slower.
 */
function shortages({ title, profile }: MechanismSource): readonly string[] {
  const [cores, memory] = [availableParallelism(), allowedMemory()];
  return [
    ...(cores < profile.cpuCores
      ? [`${title} is designed for ${profile.cpuCores} cores; this machine has ${cores}`]
      : []),
    ...(memory < profile.memoryBytes
      ? [`${title} is designed for ${mebibytes(profile.memoryBytes)} of memory; this machine has ${mebibytes(memory)}`]
      : []),
  ];
}

const mebibytes = (bytes: number): string => `${Math.round(bytes / 2 ** 20)} MiB`;
