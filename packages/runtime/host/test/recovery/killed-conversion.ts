/** @file A process that raises the feature version, and kills itself at the given step of its file operations. */
import { flushCompileCache } from 'node:module';
import { nodeLogFiles } from '@hypersync/storage';
import { fixtureHost } from '../fixture-host.ts';
import { realMechanism } from '../real-mechanism.ts';
import { singleNode } from '../single-node.ts';

const [dataDir = '', step] = process.argv.slice(2);
const host = await fixtureHost([await realMechanism('raft')]);
const node = await (await singleNode(host, dataDir)).start();
// Node would write its cache only at the exit.
flushCompileCache();

// Every file appears by a rename. The one of `begin` commits the conversion, so the moment after it counts too.
let stepsLeft = Number(step);
const count = (): void => {
  if (--stepsLeft === 0) process.kill(process.pid, 'SIGKILL');
};
const rename = nodeLogFiles.rename.bind(nodeLogFiles);
Object.assign(nodeLogFiles, {
  async rename(from: string, to: string) {
    count();
    await rename(from, to);
    if (to.endsWith('begin')) count();
  },
});
await node.untilRaised({ timeoutMs: 60_000 });
await node.stop({ drainMs: 0 });
