// @module-tag slow
import { loadCatalog, effectiveConfig } from '@hypersync/manifest';
import { expect, it } from 'vitest';
import { selfTest } from '../../src/embedded/self-test.ts';
import { type PluginFixture } from '../fixture-host.ts';
import { bundledMechanism, sandboxedHost } from '../sandboxed-host.ts';

/** The mechanisms of the PRO tier, bundled as the publisher does, with that tier's configuration and profile. */
it('all nine PRO mechanisms pass the self-test in the sandbox', async () => {
  const catalog = loadCatalog();
  const ids = catalog.tiers.find(({ id }) => id === 'pro')?.mechanisms ?? [];
  expect(ids).toHaveLength(9);
  const made = await Promise.all(
    ids.map(async (id): Promise<PluginFixture> => {
      const source = catalog.mechanisms.find((mechanism) => mechanism.id === id);
      const config = effectiveConfig(catalog, 'pro', id);
      return {
        ...(await bundledMechanism(id)),
        edit: (entry) => ({ ...entry, config, profile: source?.profile ?? entry.profile }),
      };
    }),
  );
  const result = await selfTest({ host: await sandboxedHost(made), timeoutMs: 25_000 });
  expect(
    result.mechanisms.flatMap(({ mechanism, error }) => (error === null ? [] : [`${mechanism}: ${error.message}`])),
  ).toEqual([]);
  expect(result.mechanisms.map(({ decided }) => decided)).toEqual(Array.from(ids, () => 3));
});
