import { existsSync } from 'node:fs';
import { loadCatalog } from '@hypersync/manifest';
import { expect, it } from 'vitest';

type Reader = (config: Readonly<Record<string, unknown>>, nodes: number) => unknown;

const NODES = 7;
const configOf = (id: string): URL => new URL(`../../packages/mechanisms/${id}/src/config.ts`, import.meta.url);
const configurable = loadCatalog().mechanisms.filter(({ id }) => existsSync(configOf(id)));

// A plugin cannot import the manifests, so it repeats its defaults. Simulations use its copy, and hosts use the
// manifest's.
it.each(configurable)('the built-in defaults of $id match manifests/defaults', async ({ id, defaults }) => {
  const own = (await import(configOf(id).href)) as Partial<Record<string, Reader>>;
  const read = own['readConfig'] ?? own['readSettings'] ?? own['mergeConfig'];
  if (read === undefined) throw new Error(`config.ts of ${id} has none of readConfig, readSettings, mergeConfig`);
  // Compare as JSON, because some settings are functions.
  const [assumed, shipped] = [{}, defaults].map((config) => JSON.stringify(read(config, NODES), null, 1));
  expect(assumed).toBe(shipped);
});
