import { expect, it } from 'vitest';
import {
  effectiveConfig,
  loadCatalog,
  mechanismOf,
  withSignedManifest,
  type PluginEntry,
  type TierManifest,
} from '../src/index.ts';

const compiled = loadCatalog();
const { capabilities, profile } = mechanismOf(compiled, 'raft');

function plugin(id: string, config: PluginEntry['config']): Partial<PluginEntry> {
  return {
    mechanism: { id, title: id, guarantee: 'total-order', weight: 'light', firstTier: 'core' },
    profile,
    config,
  };
}

const manifest = { tier: 'core', maxNodes: 3, plugins: [plugin('crdt', { maxStateBytes: 1 }), plugin('own', {})] };
const catalog = withSignedManifest(compiled, manifest as unknown as TierManifest, () => capabilities);

it('adds a mechanism that the runtime was built without', () => {
  expect(catalog.tiers[0]?.mechanisms).toEqual(['crdt', 'own']);
  expect(mechanismOf(catalog, 'own')).toMatchObject({ number: 15, capabilities, costs: [] });
});

it("keeps the installed tier's settings out of the other tiers", () => {
  expect(effectiveConfig(catalog, 'core', 'crdt')).toEqual({ maxStateBytes: 1 });
  expect(effectiveConfig(catalog, 'basic', 'crdt')).toEqual(effectiveConfig(compiled, 'basic', 'crdt'));
});
