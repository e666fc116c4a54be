import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { effectiveConfig, loadCatalog, mechanismOf } from '@hypersync/manifest';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { exportTiers } from '../src/tiers/export.ts';
import { catalogOf, loadWorkspaceCatalog, storeCatalogEntry } from '../src/workspace-catalog.ts';
import { runCli } from './run-cli.ts';
import { makeVendorBox, type VendorBox } from './test-vendor.ts';

const standard = loadCatalog();
let vendor: VendorBox;
let exported: unknown;
const workspace = { directory: '' };

beforeAll(async () => {
  vendor = await makeVendorBox();
  exported = (await runCli(vendor, ['tiers', 'export', '--output', 'json'])).json();
});
afterAll(() => vendor.remove());
beforeEach(() => {
  const directory = mkdtempSync(join(tmpdir(), 'tiers-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  cpSync(join(vendor.workspace.directory, 'manifests'), join(directory, 'manifests'), { recursive: true });
  workspace.directory = directory;
});

const pathOf = (file: string): string => join(workspace.directory, 'manifests', file);
const mechanismsOf = (tier: string): unknown => catalogOf(workspace).tiers.find(({ id }) => id === tier)?.mechanisms;

function edit(file: string, from: string | RegExp, to: string): void {
  const text = readFileSync(pathOf(file), 'utf8');
  expect(text).toMatch(from);
  writeFileSync(pathOf(file), text.replace(from, to));
}

function move(id: string, tier: string | null): void {
  edit('tier-mapping.json', new RegExp(`("id": "${id}".*"firstTier": )"[a-z-]+"`), `$1${JSON.stringify(tier)}`);
}

describe('tiers export', () => {
  it('writes a directory that defines the standard tiers', async () => {
    expect(exported).toMatchObject({ written: expect.arrayContaining(['defaults/raft.yaml']), kept: [] });
    // The runtime contains this text, so an export alone must not change it.
    expect(JSON.stringify(catalogOf(workspace))).toBe(JSON.stringify(standard));
    const shown = (await runCli(vendor, ['tiers', 'show', '--output', 'json'])).json();
    expect(shown).toMatchObject({ notes: [], tiers: { 1: { id: 'basic', maxNodes: 12 } } });
  });

  it('adds missing files and keeps edited ones', () => {
    move('raft', 'core');
    rmSync(pathOf('profiles/paxos.yaml'));
    expect(exportTiers(workspace).written).toEqual(['profiles/paxos.yaml']);
    expect(mechanismsOf('core')).toContain('raft');
  });
});

describe('one edit', () => {
  it('moves a mechanism out of a tier that overrides its settings', () => {
    move('crdt', 'pro');
    expect(mechanismsOf('basic')).not.toContain('crdt');
    expect(mechanismsOf('pro')).toContain('crdt');
    expect(loadWorkspaceCatalog(workspace).notes).toEqual([expect.stringContaining('$.tiers.core.crdt')]);
  });

  it('drops a mechanism from all tiers', () => {
    edit('tier-mapping.json', /.*"id": "raft".*\n/, '');
    move('paxos', null);
    const rest = standard.mechanisms.map(({ id }) => id).filter((id) => id !== 'raft' && id !== 'paxos');
    expect(mechanismsOf('qm-imperium')).toEqual(rest);
    expect(loadWorkspaceCatalog(workspace).notes).toContain(
      'raft is in no tier, because tier-mapping.json does not list it.',
    );
  });

  it('limits a tier to fewer nodes than one of its mechanisms needs', () => {
    edit('tier-mapping.json', '"maxNodes": 8', '"maxNodes": 1');
    const { catalog, notes } = loadWorkspaceCatalog(workspace);
    expect(catalog.tiers[0]?.maxNodes).toBe(1);
    expect(notes).toEqual(['simple-bft needs 4 nodes, but CORE allows 1.']);
  });

  it('changes support terms, a profile, a default or an override', () => {
    edit('tiers/pro.yaml', /^support: .*/m, 'support: By telephone.');
    edit('profiles/gossip.yaml', /cpuCores: .*/, 'cpuCores: 16');
    edit('defaults/raft.yaml', 'maxPending: 4096', 'maxPending: 100');
    edit('tier-overrides.yaml', 'pro: {}', 'pro: { raft: { maxPending: 200 } }');
    const catalog = catalogOf(workspace);
    expect(catalog.tiers[2]?.support).toBe('By telephone.');
    expect(mechanismOf(catalog, 'gossip').profile.cpuCores).toBe(16);
    expect(effectiveConfig(catalog, 'basic', 'raft')['maxPending']).toBe(100);
    expect(effectiveConfig(catalog, 'pro', 'raft')['maxPending']).toBe(200);
  });
});

it('inherits the files and settings that an older export lacks', () => {
  edit('defaults/raft.yaml', /.*maxPending.*\n/, '');
  rmSync(pathOf('profiles/paxos.yaml'));
  rmSync(pathOf('defaults/paxos.yaml'));
  const { catalog, inheritedSettings } = loadWorkspaceCatalog(workspace);
  expect(catalog.mechanisms).toEqual(standard.mechanisms);
  expect(inheritedSettings['raft']).toEqual(['maxPending']);
});

it("places a vendor's own mechanism by its entry, unless the mapping lists it", () => {
  const { number: _number, costs: _costs, ...raft } = mechanismOf(standard, 'raft');
  storeCatalogEntry(workspace, { schemaVersion: 1, kind: 'catalog-entry', ...raft, id: 'own' });
  expect(mechanismsOf('basic')).toContain('own');
  edit('tier-mapping.json', '"mechanisms": [', '$&\n{ "id": "own", "firstTier": "pro" },');
  expect(mechanismsOf('basic')).not.toContain('own');
  expect(mechanismsOf('pro')).toContain('own');
  move('own', null);
  expect(mechanismsOf('qm-imperium')).not.toContain('own');
});

it.each([
  ['tier-mapping.json', '"id": "raft"', '"id": "rafft"', ':20: $.mechanisms[6].id names the unknown mechanism "rafft"'],
  ['tier-mapping.json', '"id": "raft"', '"id": "crdt"', ':20: $.mechanisms[6] lists "crdt" a second time'],
  ['tier-mapping.json', '"firstTier": "pro"', '"firstTier": "gold"', ':21: $.mechanisms[7].firstTier is "gold"'],
  ['tier-mapping.json', '"name": "PRO"', '"name": "Gold"', ':7: $.tiers[2].name must be "PRO"'],
  ['tier-mapping.json', '"maxNodes": 24', '"maxNodes": 2', ':7: PRO allows 2 nodes, less than the 12 of Basic'],
  ['tier-mapping.json', '"maxNodes": 24', '"maxNodes": 24,', ':7: '],
  ['tier-mapping.json', /"firstTier": "core"/g, '"firstTier": "basic"', ':13: $.mechanisms gives CORE no mechanism'],
  ['tier-mapping.json', /.*"id": "geometric-consensus".*\n/, '', ':27: '],
  ['tiers/pro.yaml', 'license: true', 'license: false', ':11: $.evidence.license must be true'],
  ['defaults/raft.yaml', 'maxPending:', 'maxPendng:', ':14: $.config.maxPendng is not a setting of raft'],
  ['defaults/raft.yaml', 'electionTimeoutMs: 1000', 'electionTimeoutMs: 200', ':6: $.config.electionTimeoutMs is 200'],
  ['profiles/raft.yaml', 'minNodes: 1', 'minNodes: 26', ':10: $.minNodes is 26, more than $.maxNodes'],
  ['tier-overrides.yaml', 'pro: {}', 'pro: { rafft: {} }', ':11: $.tiers.pro.rafft names the unknown mechanism'],
  [
    'tier-overrides.yaml',
    'pro: {}',
    'pro: { raft: { leaseMs: no } }',
    ':11: $.tiers.pro.raft.leaseMs must be a number',
  ],
])('names the line in %s at which %s was replaced by %s', (file, from, to, message) => {
  edit(file, from, to);
  expect(() => catalogOf(workspace)).toThrow(`${pathOf(file)}${message}`);
});
