/** @file Opens an empty plugin in a worker with the default limits, as an application that embeds a node would. */
import { codes, HyperSyncError, toUtf8 } from '@hypersync/base';
import { DEFAULT_LIMITS, PluginWorker } from '../src/index.ts';
import { runtimeParts } from './bundle.ts';

const worker = new PluginWorker(await runtimeParts(), DEFAULT_LIMITS);
await worker.open('empty', toUtf8('export default { descriptor: {} };'));
await worker.terminate(new HyperSyncError(codes.interrupted, 'The program has ended.'));
