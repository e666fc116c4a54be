/** @file The real sandbox, for the tests of a plugin's faults, its limits or its isolation. */
import { bundle, runtimePartsWithoutWarmUp } from '../../sandbox/test/bundle.ts';
import type { Host } from '../src/plugins/host.ts';
import { fixtureHost, type PluginFixture } from './fixture-host.ts';
import { realMechanism } from './real-mechanism.ts';

/** Like {@link fixtureHost}, but the plugins run in sandboxes on worker threads. */
export async function sandboxedHost(...fixture: Parameters<typeof fixtureHost>): Promise<Host> {
  return { ...(await fixtureHost(...fixture)), parts: await runtimePartsWithoutWarmUp() };
}

const bundles = new Map<string, Promise<string>>();

/** Bundles one of this repository's mechanisms as the publisher would, once per process. */
export async function bundledMechanism(id: string, profile: { minNodes?: number } = {}): Promise<PluginFixture> {
  const source = bundles.get(id) ?? bundle(`packages/mechanisms/${id}/src/index.ts`);
  bundles.set(id, source);
  return { ...(await realMechanism(id, profile)), source: await source };
}
