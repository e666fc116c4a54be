/** @file A plugin worker without a sandbox, as the baseline for measuring the sandbox's cost. */
import { parentPort, workerData } from 'node:worker_threads';
import { SourceTextModule } from 'node:vm';
import { MAX_REPLY_BYTES } from '@hypersync/base/limits';
import { AbiWriter, type MechanismPlugin } from '@hypersync/interface';
import { REPLY } from '../src/abi.ts';
import { Dispatcher } from '../src/prelude/dispatcher.ts';
import { serveCalls } from '../src/serve-calls.ts';
import type { WorkerSetup } from '../src/worker-protocol.ts';

const dispatchers = new Map<number, Dispatcher>();
const writer = new AbiWriter(MAX_REPLY_BYTES, 64 * 1024);

serveCalls(parentPort!, (workerData as WorkerSetup).callChannel, {
  call({ slot, operation, bytes }) {
    writer.reset();
    writer.byte(REPLY.ok);
    dispatchers.get(slot)!.dispatch(operation, bytes)(writer);
    return writer.written();
  },
  manage(request) {
    if (request.t === 'open') dispatchers.set(request.slot, new Dispatcher(evaluate(request.plugin)));
    return { t: 'done', id: request.id };
  },
});

/** Evaluates a plugin in the worker's own realm. */
function evaluate(plugin: Uint8Array): MechanismPlugin {
  const module = new SourceTextModule(Buffer.from(plugin).toString());
  module.linkRequests([]);
  module.instantiate();
  void module.evaluate();
  return (module.namespace as { default: MechanismPlugin }).default;
}
