import { globSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { toUtf8 } from '@hypersync/base';
import { pathExists } from '@hypersync/base/platform';
import { loadCatalog, type Catalog, type CatalogRule } from '@hypersync/manifest';
import { diskError, writeDurably } from '../durable-files.ts';
import { manifestsOf, standardManifests } from '../workspace-catalog.ts';
import type { Workspace } from '../workspace.ts';

/** The outcome of {@link exportTiers}. The file names are relative to `directory`. */
export interface TierExport {
  readonly directory: string;
  readonly written: readonly string[];
  readonly kept: readonly string[];
}

/** The rules that hold for any tiers. The others restate the standard catalog. */
const GENERAL_RULES: readonly CatalogRule['check'][] = ['tiers-grow', 'profile-range', 'byzantine-nodes'];

/** Copies the standard catalog to the workspace's `manifests/`. It adds missing files and changes no existing one. */
export function exportTiers(workspace: Pick<Workspace, 'directory'>): TierExport {
  const directory = manifestsOf(workspace);
  const files = exportedFiles();
  const kept = [...files.keys()].filter((name) => pathExists(join(directory, name)));
  const missing = [...files].filter(([name]) => !kept.includes(name));
  const writeTo = (target: string): void => {
    for (const [name, text] of missing) writeDurably(join(target, name), toUtf8(text));
  };
  if (pathExists(directory)) writeTo(directory);
  else createAtomically(directory, writeTo);
  return { directory, written: missing.map(([name]) => name), kept };
}

/** Fills a temporary directory and renames it, because `publish` uses the directory as soon as it exists. */
function createAtomically(directory: string, fill: (temporary: string) => void): void {
  const temporary = `${directory}.${process.pid}.new`;
  try {
    fill(temporary);
    try {
      renameSync(temporary, directory);
    } catch (cause) {
      throw diskError(directory, cause);
    }
  } finally {
    rmSync(temporary, { recursive: true, force: true });
  }
}

function exportedFiles(): ReadonlyMap<string, string> {
  const source = standardManifests();
  const catalog = loadCatalog(source);
  const copied = globSync(['{tiers,profiles,defaults}/*.yaml', 'tier-overrides.yaml'], { cwd: source }).sort();
  return new Map([
    ['tier-mapping.json', mappingText(catalog)],
    ['validation-rules.yaml', rulesText(catalog)],
    ...copied.map((name) => [name, readFileSync(join(source, name), 'utf8')] as const),
  ]);
}

/** Formats the mapping with one line for each tier and mechanism, and only the fields that a vendor can change. */
function mappingText({ tiers, mechanisms }: Catalog): string {
  const lines = (rows: readonly object[]): string =>
    rows.map((row) => `    ${JSON.stringify(row, null, 1).replaceAll(/\n ?/g, ' ')}`).join(',\n');
  return `{
  "schemaVersion": 1,
  "kind": "tier-mapping",
  "tiers": [
${lines(tiers.map(({ id, title, maxNodes }) => ({ id, name: title, maxNodes })))}
  ],
  "mechanisms": [
${lines(mechanisms.map(({ id, title, weight, firstTier }) => ({ id, title, weight, firstTier })))}
  ]
}
`;
}

function rulesText({ rules }: Catalog): string {
  const lines = rules.catalog
    .filter(({ check }) => GENERAL_RULES.includes(check))
    .map(({ why, ...rule }) => {
      const fields = Object.entries(rule).map(([key, value]) => `${key}: ${value}`);
      const reason = rule.check === 'profile-range' ? 'minNodes must not exceed maxNodes' : why;
      return `  - { ${fields.join(', ')}, why: ${JSON.stringify(reason)} }`;
    });
  return `# Rules that guard against mistakes in this directory. You can remove any of them.
schemaVersion: 1
kind: validation-rules
catalog:
${lines.join('\n')}
# Rules between two settings, in addition to those that the mechanisms always need. For example:
#   - { mechanism: raft, key: proposalTimeoutMs, atLeast: 2, times: electionTimeoutMs, why: "outlast an election" }
configuration: []
`;
}
