import { bundle } from '../../sandbox/test/bundle.ts';
import type { PluginFixture } from './fixture-host.ts';

const fixtures = new Map<string, Promise<PluginFixture>>();

/**
 * Bundles one of this repository's mechanisms as the publisher would, once per process. It is found by name, because
 * the host imports no mechanism.
 */
export async function realMechanism(id: string, profile: { minNodes?: number } = {}): Promise<PluginFixture> {
  const fixture = fixtures.get(id) ?? build(id);
  fixtures.set(id, fixture);
  return { ...(await fixture), ...profile };
}

async function build(id: string): Promise<PluginFixture> {
  const source = await bundle(`packages/mechanisms/${id}/src/index.ts`);
  const module = (await import(`data:text/javascript;base64,${Buffer.from(source).toString('base64')}`)) as {
    default: { descriptor: PluginFixture['descriptor'] };
  };
  return { source, descriptor: module.default.descriptor };
}
