// @module-tag slow
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { fixtureHost, type PluginFixture } from '../../../runtime/host/test/fixture-host.ts';
import { SEQUENCER_DESCRIPTOR, sequencerSource } from '../../../runtime/host/test/sequencer.ts';
import { Workspace, type Variables } from '../served-nodes.ts';

/** Returns a mechanism that is not in the compiled-in catalog, and cannot end an epoch. */
function ownPlugin(id: string): PluginFixture {
  const capabilities = { ...SEQUENCER_DESCRIPTOR.capabilities, stop: 'none' };
  const descriptor = { ...SEQUENCER_DESCRIPTOR, id, capabilities };
  const declaration = `const descriptor = ${JSON.stringify(descriptor)};`;
  return {
    source: sequencerSource((text) => text.replace(/const descriptor = .*/, declaration)),
    descriptor,
    edit: (entry) => ({ ...entry, profile: { ...entry.profile, memoryBytes: 2 ** 20, diskBytes: 2 ** 20 } }),
  };
}

/** Installs `sequencer`, and configures node `a` for it. */
async function install(): Promise<Workspace> {
  const plugins = [ownPlugin('sequencer')];
  const host = fixtureHost(plugins, { support: 'community' });
  const space = new Workspace(host);
  for (const { descriptor } of plugins) {
    const folder = join(space.folder, 'current/plugins', descriptor.id);
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, 'descriptor.json'), JSON.stringify(descriptor));
  }
  writeFileSync(join(space.folder, 'current/manifest.json'), JSON.stringify((await host).manifest));
  await space.certify(['a'], 'sequencer');
  return space;
}

it('client commands accept a file that names any mechanism, even with a damaged manifest', async () => {
  const space = await install();
  expect(await space.serve(space.on('a')).started).not.toContain('The node ended');
  for (const line of ['status --wait 20', 'propose color blue', 'feature-version'])
    await space.succeed(space.on('a'), line);

  const naming = (type: string): Variables => ({ ...space.on('a'), CONSENSUS_PROTOCOL_TYPE: type });
  await space.succeed(naming('installed-elsewhere'), 'feature-version');
  expect((await space.run(naming('sequenzer'), 'validate')).err).toContain('did you mean "sequencer"');
  await space.succeed(naming('pbft'), 'feature-version');
  writeFileSync(join(space.folder, 'current/manifest.json'), '{');
  await space.succeed(naming('pbft'), 'feature-version');
});

it('certs adds a member to a cluster of a vendor’s own mechanism', async () => {
  await (await install()).succeed({}, 'certs --nodes b=127.0.0.1:7100 --out cluster');
});
