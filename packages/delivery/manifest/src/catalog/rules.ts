import { codes, HyperSyncError } from '@hypersync/base';
import { join } from 'node:path';
import type { Catalog, MechanismSource, TierSource, CatalogRule } from './catalog-types.ts';
import { TIERS, type TierId } from '../tier.ts';
import { configurationProblems } from '@hypersync/settings';

/**
 * Checks all rules in the catalog.
 * @throws HS-1106 for the first violation.
 */
export function checkRules(catalog: Catalog, directory: string): void {
  for (const rule of catalog.rules.catalog) {
    const violation = violationOf(rule, catalog);
    if (violation !== null) {
      const why = rule.why === undefined ? '' : ` (${rule.why})`;
      throw new HyperSyncError(
        codes.manifestsInconsistent,
        `${join(directory, violation.file)}: ${violation.message}${why}.`,
        {
          hint: `Correct ${violation.path} in ${violation.file}, or the rule "${rule.check}" in validation-rules.yaml.`,
          details: { source: join(directory, violation.file), path: violation.path, rule: rule.check },
        },
      );
    }
  }
  for (const mechanism of catalog.mechanisms) {
    const configurations = [['defaults', mechanism.defaults] as const, ...overriddenConfigs(catalog, mechanism)];
    for (const [where, config] of configurations) {
      for (const problem of configurationProblems(catalog.rules, mechanism.id, config)) {
        const file = where === 'defaults' ? `defaults/${mechanism.id}.yaml` : 'tier-overrides.yaml';
        const path =
          where === 'defaults' ? `$.config.${problem.key}` : `$.tiers.${where}.${mechanism.id}.${problem.key}`;
        throw new HyperSyncError(codes.manifestsInconsistent, `${join(directory, file)}: ${path} ${problem.message}.`, {
          hint: `Correct ${path} in ${file}.`,
          details: { source: join(directory, file), path, rule: 'configuration' },
        });
      }
    }
  }
}

/** Checks one mechanism against the rules about cluster sizes. Returns the first problem, or null. */
export function profileProblem(catalog: Catalog, mechanism: MechanismSource): string | null {
  const alone = { ...catalog, mechanisms: [mechanism] };
  const rules = catalog.rules.catalog.filter(({ check }) => check === 'profile-range' || check === 'byzantine-nodes');
  return rules.map((rule) => violationOf(rule, alone)).find((violation) => violation !== null)?.message ?? null;
}

interface Violation {
  readonly file: string;
  readonly path: string;
  readonly message: string;
}

function violationOf(rule: CatalogRule, catalog: Catalog): Violation | null {
  switch (rule.check) {
    case 'tier-has':
      return tierHas(rule, catalog);
    case 'tiers-grow':
      return tiersGrow(rule, catalog);
    case 'profile-order':
      return profileOrder(rule, catalog);
    case 'profile-range':
      return profileRange(catalog);
    case 'byzantine-nodes':
      return byzantineNodes(rule, catalog);
  }
}

function tierHas(rule: CatalogRule, catalog: Catalog): Violation | null {
  const tier = catalog.tiers.find((candidate) => candidate.id === rule.tier);
  if (tier === undefined) return null;
  if (rule.mechanisms !== undefined && tier.mechanisms.length !== rule.mechanisms) {
    const message = `${tier.title} has ${tier.mechanisms.length} mechanisms instead of ${rule.mechanisms}`;
    return { file: 'tier-mapping.json', path: '$.mechanisms[*].firstTier', message };
  }
  if (rule.maxNodes !== undefined && tier.maxNodes !== rule.maxNodes) {
    return wrongLimit(tier, ` instead of ${rule.maxNodes}`);
  }
  return null;
}

function wrongLimit({ id, title, maxNodes }: Catalog['tiers'][number], why: string): Violation {
  const path = `$.tiers[${TIERS.indexOf(id)}].maxNodes`;
  return { file: 'tier-mapping.json', path, message: `${title} allows ${maxNodes} nodes${why}` };
}

/** Converts a manifest's `maxNodes`, in which 0 means no limit, to a bound that can be compared. */
const nodeLimit = (nodes: number): number => (nodes === 0 ? Number.POSITIVE_INFINITY : nodes);

function tiersGrow(rule: CatalogRule, catalog: Catalog): Violation | null {
  for (const [i, tier] of catalog.tiers.entries()) {
    const below = catalog.tiers[i - 1];
    if (below === undefined) continue;
    const file = `tiers/${tier.id}.yaml`;
    if (rule.field === 'maxNodes' && nodeLimit(tier.maxNodes) < nodeLimit(below.maxNodes)) {
      return wrongLimit(
        tier,
        below.maxNodes === 0
          ? `, but ${below.title} allows any number`
          : `, less than the ${below.maxNodes} of ${below.title}`,
      );
    }
    const lost = rule.field === 'evidence' ? lostEvidence(below, tier) : undefined;
    if (lost !== undefined) {
      return {
        file,
        path: `$.evidence.${lost}`,
        message: `$.evidence.${lost} is false, but ${below.title} requires it`,
      };
    }
  }
  return null;
}

function lostEvidence(below: TierSource, tier: TierSource): string | undefined {
  return (['bundle', 'provenance', 'license'] as const).find((kind) => below.evidence[kind] && !tier.evidence[kind]);
}

const WEIGHTS = ['lightweight', 'light', 'moderate', 'heavy', 'very-heavy'];

function profileOrder(rule: CatalogRule, catalog: Catalog): Violation | null {
  const field = rule.field === 'memoryBytes' ? 'memoryBytes' : 'cpuCores';
  const rank = (mechanism: MechanismSource): number => WEIGHTS.indexOf(mechanism.weight);
  for (const heavy of catalog.mechanisms) {
    const light = catalog.mechanisms.find(
      (other) => rank(other) < rank(heavy) && other.profile[field] > heavy.profile[field],
    );
    if (light !== undefined) {
      const message = `$.${field} is ${heavy.profile[field]}, less than the ${light.profile[field]} of ${light.id}, which is ${light.weight}`;
      return { file: `profiles/${heavy.id}.yaml`, path: `$.${field}`, message };
    }
  }
  return null;
}

function profileRange(catalog: Catalog): Violation | null {
  for (const { id, profile, firstTier } of catalog.mechanisms) {
    const file = `profiles/${id}.yaml`;
    if (profile.minNodes > nodeLimit(profile.maxNodes)) {
      return {
        file,
        path: '$.minNodes',
        message: `$.minNodes is ${profile.minNodes}, more than $.maxNodes, ${profile.maxNodes}`,
      };
    }
    const tier = catalog.tiers.find((candidate) => candidate.id === firstTier);
    if (tier !== undefined && profile.minNodes > nodeLimit(tier.maxNodes)) {
      return {
        file,
        path: '$.minNodes',
        message: `$.minNodes is ${profile.minNodes}, more than the ${tier.maxNodes} that ${tier.title} allows`,
      };
    }
  }
  return null;
}

function byzantineNodes(rule: CatalogRule, catalog: Catalog): Violation | null {
  const least = rule.minNodes ?? 4;
  const found = catalog.mechanisms.find(
    ({ capabilities, profile }) => capabilities.faults === 'byzantine' && profile.minNodes < least,
  );
  if (found === undefined) return null;
  const message = `$.minNodes is ${found.profile.minNodes}, but ${found.id} needs ${least} to tolerate Byzantine faults`;
  return { file: `profiles/${found.id}.yaml`, path: '$.minNodes', message };
}

function overriddenConfigs(
  catalog: Catalog,
  mechanism: MechanismSource,
): (readonly [TierId, Readonly<Record<string, unknown>>])[] {
  return catalog.tiers
    .filter((tier) => catalog.overrides[tier.id]?.[mechanism.id] !== undefined)
    .map((tier) => [tier.id, { ...mechanism.defaults, ...catalog.overrides[tier.id]?.[mechanism.id] }] as const);
}
