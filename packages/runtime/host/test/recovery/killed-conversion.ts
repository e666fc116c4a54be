/** @file A process that raises the feature version, and kills itself at the given step of its file operations. */
import { readFileSync } from 'node:fs';
import { nodeLogFiles } from '@hypersync/storage';
import { fixtureHost, type PluginFixture } from '../fixture-host.ts';
import { RAISE, singleNode } from '../single-node.ts';

const [plugin = '', dataDir = '', step] = process.argv.slice(2);
const host = await fixtureHost([JSON.parse(readFileSync(plugin, 'utf8')) as PluginFixture]);
const node = await (await singleNode(host, dataDir)).start();
await node.read('k0');

// Every file appears by a rename. The one of `begin` commits the conversion, so the moment after it counts too.
let stepsLeft = Number(step);
const count = (): void => void (--stepsLeft === 0 && process.kill(process.pid, 'SIGKILL'));
const rename = nodeLogFiles.rename.bind(nodeLogFiles);
Object.assign(nodeLogFiles, {
  async rename(from: string, to: string) {
    count();
    await rename(from, to);
    if (to.endsWith('begin')) count();
  },
});
await node.migration.start(RAISE);
await node.stop({ drainMs: 0 });
