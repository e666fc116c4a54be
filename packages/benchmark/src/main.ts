#!/usr/bin/env node
// `npm run bench [group ...]` runs benchmarks and prints a table. `--json FILE` also writes the rows as JSON.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { renderTable, type BenchmarkRow } from './result.ts';

const GROUPS: Readonly<Record<string, () => Promise<readonly BenchmarkRow[]>>> = {
  verify: async () => (await import('./verification.ts')).verificationRows(),
  startup: async () => (await import('./startup.ts')).startupRows(),
  install: async () => (await import('./install.ts')).installRows(),
  releases: async () => (await import('./releases.ts')).releaseRows(),
  server: async () => (await import('./server.ts')).serverRows(),
  fleet: async () => (await import('./registry-fleet.ts')).fleetRows(),
  simulator: async () => (await import('./simulator.ts')).simulatorRows(),
  curves: async () => {
    const { curveRow, measureCurves } = await import('./mechanisms/curves.ts');
    const { writeCurvePages } = await import('./mechanisms/curve-pages.ts');
    const curves = await measureCurves();
    writeCurvePages(curves);
    return curves.map(curveRow);
  },
  storage: async () => (await import('./storage.ts')).storageRows(),
  'sandbox-overhead': async () => (await import('./sandbox.ts')).sandboxRows(),
  record: async () => (await import('./sandbox.ts')).recordRows(),
  embedded: async () => (await import('./sandbox.ts')).embeddedRows(),
  cluster: async () => (await import('./cluster/cluster.ts')).clusterRows(),
  applications: async () => (await import('./applications/applications.ts')).applicationRows(),
  migration: async () => (await import('./cluster/migration.ts')).migrationRows(),
  security: async () => (await import('./cluster/security.ts')).securityRows(),
  state: async () => (await import('./cluster/state.ts')).stateRows(),
  'etcd-import': async () => (await import('./cluster/etcd-import.ts')).etcdImportRows(),
  'etcd-scale': async () => (await import('./cluster/etcd-scale.ts')).etcdScaleRows(),
  'large-values': async () => (await import('./cluster/large-values.ts')).largeValueRows(),
  soak: async () => {
    const { measureSoak } = await import('./soak/soak.ts');
    const { soakRows, writeSoakPage } = await import('./soak/report.ts');
    const soak = await measureSoak();
    writeSoakPage(soak);
    return soakRows(soak);
  },
  keyed: async () => (await import('./nodes/keyed.ts')).keyedRows(),
  'full-state': async () => (await import('./nodes/full-state.ts')).fullStateRows(),
  comparison: async () => {
    const { compareMechanisms } = await import('./nodes/comparison.ts');
    const { comparisonRow, writeComparison } = await import('./nodes/comparison-page.ts');
    const results = await compareMechanisms();
    writeComparison(results);
    return results.map(comparisonRow);
  },
  raft: async () => (await import('./mechanisms/raft-core.ts')).raftCoreRows(),
  pbft: async () => (await import('./mechanisms/pbft.ts')).pbftRows(),
  gossip: async () => (await import('./mechanisms/gossip.ts')).gossipRows(),
  'merkle-tree': async () => (await import('./mechanisms/merkle-tree.ts')).merkleTreeRows(),
  crdt: async () => (await import('./mechanisms/crdt.ts')).crdtRows(),
  approximate: async () => (await import('./mechanisms/approximate.ts')).approximateRows(),
  'access-policy': async () => (await import('./access-policy.ts')).accessPolicyRows(),
  governance: async () => (await import('./governance.ts')).governanceRows(),
  agents: async () => (await import('./agents/agents.ts')).agentRows(),
  federation: async () => (await import('./federation/federation.ts')).federationRows(),
};

const args = process.argv.slice(2);
const at = args.indexOf('--json');
const file = at < 0 ? null : (args.splice(at, 2)[1] ?? null);
const unknown = args.filter((name) => !Object.hasOwn(GROUPS, name));
if (unknown.length > 0 || (at >= 0 && file === null)) {
  console.error(`bench: ${unknown.join(', ') || '--json without a file'}; groups: ${Object.keys(GROUPS).join(', ')}`);
  process.exit(64);
}

const names = args.length > 0 ? Object.keys(GROUPS).filter((name) => args.includes(name)) : Object.keys(GROUPS);
const rows = names.length === 1 ? await measure(names[0]!) : names.flatMap(inOwnProcess);
console.log(
  `Node ${process.version}, ${availableParallelism()} cores. Figures are medians; ratios are computed per round.\n`,
);
console.log(renderTable(rows));
if (file !== null) writeFileSync(file, `${JSON.stringify({ schemaVersion: 1, kind: 'benchmark', rows }, null, 2)}\n`);

function measure(name: string): Promise<readonly BenchmarkRow[]> {
  console.error(`bench: ${name} ...`);
  return GROUPS[name]!();
}

/** Runs a group in a new process. JIT state and heap left by an earlier group would slow it by up to a third. */
function inOwnProcess(name: string): readonly BenchmarkRow[] {
  const folder = mkdtempSync(join(tmpdir(), 'bench-'));
  try {
    const result = join(folder, 'rows.json');
    const program = [...process.execArgv, import.meta.filename, name, '--json', result];
    execFileSync(process.execPath, program, { stdio: ['ignore', 'ignore', 'inherit'] });
    return (JSON.parse(readFileSync(result, 'utf8'), notANumber) as { readonly rows: readonly BenchmarkRow[] }).rows;
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** JSON writes null for what could not be measured. */
function notANumber(key: string, value: unknown): unknown {
  return value === null && ['ours', 'value', 'ratio'].includes(key) ? Number.NaN : value;
}
