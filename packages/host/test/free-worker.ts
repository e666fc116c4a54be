/** @file A worker that speaks the protocol of the confined one and gives its plugins everything: what confinement is measured against. */
import { parentPort, workerData } from 'node:worker_threads';
import { SourceTextModule } from 'node:vm';
import { BorderWriter, type MechanismPlugin } from '@hypersync/interface';
import { MAX_REPLY_BYTES, REPLY } from '../src/sandbox/abi.ts';
import { Dispatcher } from '../src/sandbox/prelude/dispatcher.ts';
import { serveCalls } from '../src/sandbox/serve-calls.ts';
import type { WorkerSetup } from '../src/sandbox/worker-protocol.ts';

const desks = new Map<number, Dispatcher>();
const writer = new BorderWriter(MAX_REPLY_BYTES, 64 * 1024);

serveCalls(parentPort!, (workerData as WorkerSetup).hatch, {
  call({ slot, operation, bytes }) {
    writer.reset();
    writer.byte(REPLY.ok);
    desks.get(slot)!.dispatch(operation, bytes)(writer);
    return writer.written();
  },
  manage(request) {
    if (request.t === 'open') desks.set(request.slot, new Dispatcher(evaluate(request.plugin)));
    return { t: 'done', id: request.id };
  },
});

/** In the worker's own realm. */
function evaluate(plugin: Uint8Array): MechanismPlugin {
  const module = new SourceTextModule(Buffer.from(plugin).toString());
  module.linkRequests([]);
  module.instantiate();
  void module.evaluate();
  return (module.namespace as { default: MechanismPlugin }).default;
}
