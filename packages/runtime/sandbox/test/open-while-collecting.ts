/** @file Ends workers in which realms are replaced during garbage collections, and prints how many have ended. */
import { codes, HyperSyncError, toUtf8 } from '@hypersync/base';
import { limitsForState, PluginWorker, type Realm } from '../src/index.ts';
import { runtimeParts } from './bundle.ts';

/** Each call replaces its objects and a large buffer, so that a collection is always due. */
const PLUGIN = toUtf8(`const kept = [];
export default {
  descriptor: {},
  describeMessage() {
    for (let index = 1; index < 3000; index++) kept[index] = { list: [index], bytes: new Uint8Array(64) };
    kept[0] = new Uint8Array(4 << 20);
    return 'done';
  },
};`);
const REALMS = 4;

const parts = await runtimeParts();
const reason = new HyperSyncError(codes.interrupted, 'The round has ended.');
let ended = 0;
for (let round = 0; round < 10; round++) {
  const worker = new PluginWorker(parts, limitsForState(2 ** 26));
  const realms: Realm[] = [];
  for (let opened = 0; opened < 2 * REALMS + round; opened++) {
    realms.push(await worker.open('busy', PLUGIN));
    if (realms.length > REALMS) await realms.shift()!.release(reason);
    for (const realm of realms) await realm.call('describeMessage', Uint8Array.of(1));
  }
  await worker.terminate(reason);
  ended++;
}
console.log(ended);
