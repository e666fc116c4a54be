/** @file The real installer and the real registry, with stand-ins for Nexus and Artifactory between them. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { RAFT, World } from '../e2e/releases/world.ts';
import { artifactory, nexus, startProxy } from './proxy-stand-ins.ts';

const MINUTE = 60_000;

let world: World;
beforeEach(async () => void (world = await World.create()));
afterEach(() => world[Symbol.asyncDispose]());

const proxyWith = (client: ReturnType<typeof nexus>, remote = world.url) =>
  startProxy({ remote, client, clock: world.vendor.clock, maxMetadataAgeMs: 5 * MINUTE });
const through = ({ address }: { address: string }): string[] => ['--registry', address, '--registry-kind', 'auto'];

it.each([
  ['Nexus', nexus],
  ['Artifactory', artifactory],
])('%s gets the tier of its password, and passes a recall on once its metadata has aged', async (_name, client) => {
  const license = await world.license('Globex');
  await world.release('raft', '1.1.0');
  await using proxy = await proxyWith(client(license));
  const host = await world.installed(license, ...through(proxy));
  await world.run('recall', `${RAFT}@1.1.0`, '--level', 'block', '--reason', 'It loses writes.');
  await host.upgrade(...through(proxy));
  expect(await host.versionOf(RAFT)).toBe('1.1.0');
  world.vendor.clock.set(world.vendor.clock.now() + 5 * MINUTE);
  await host.upgrade(...through(proxy));
  expect(await host.versionOf(RAFT)).toBe('1.0.0');
});

it('a Nexus without a password gets CORE from that tier’s view, and other anonymous clients are not challenged', async () => {
  await using proxy = await proxyWith(nexus(null), `${world.url}/tiers/core`);
  await world.installed(null, ...through(proxy));
  await world.installed(null, '--registry-kind', 'npm');
  const { status, body } = await nexus(null)(`${world.url}/@hypersync%2fmetadata`);
  expect([status, body.toString()]).toEqual([401, expect.stringContaining('/tiers/core/')]);
});
