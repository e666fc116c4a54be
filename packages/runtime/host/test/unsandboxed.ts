/**
 * @file Runs plugins on the test's own thread, with the sandbox's protocol but without its isolation, limits and
 * warm-up. A worker takes longer to start than the rest of a node, and compiles its plugin again.
 *
 * Loading this file replaces `Worker` of `node:worker_threads`. Only a worker for `UNSANDBOXED` is affected.
 */
import { EventEmitter } from 'node:events';
import { syncBuiltinESMExports } from 'node:module';
import { setImmediate } from 'node:timers';
import threads from 'node:worker_threads';
import { MAX_REPLY_BYTES } from '@hypersync/base/limits';
import { AbiWriter, type MechanismPlugin } from '@hypersync/interface';
import type { SandboxCode } from '@hypersync/sandbox';
import { OPERATIONS, REPLY } from '../../sandbox/src/abi.ts';
import { Dispatcher } from '../../sandbox/src/prelude/dispatcher.ts';
import type { WorkerReply, WorkerRequest } from '../../sandbox/src/worker-protocol.ts';

/** The sandbox code of a host whose plugins run on this thread. */
export const UNSANDBOXED: SandboxCode = { worker: new URL('test:unsandboxed'), prelude: '' };

/** Evaluates a plugin. All callers with the same source share one module, and so its compiled code. */
export async function importPlugin(source: string | Uint8Array): Promise<MechanismPlugin> {
  const module: unknown = await import(`data:text/javascript;base64,${Buffer.from(source).toString('base64')}`);
  return (module as { default: MechanismPlugin }).default;
}

/** The part of a `Worker` that `PluginWorker` uses. */
class UnsandboxedWorker extends EventEmitter {
  readonly #realms = new Map<number, Dispatcher>();
  readonly #writer = new AbiWriter(MAX_REPLY_BYTES);

  postMessage(request: WorkerRequest): void {
    this.#answer(request).then(
      (reply) => setImmediate(() => this.emit('message', reply)),
      (error: unknown) => this.emit('error', error),
    );
  }

  async terminate(): Promise<void> {
    this.#realms.clear();
  }

  async #answer(request: WorkerRequest): Promise<WorkerReply> {
    const { id, slot } = request;
    if (request.t === 'open') this.#realms.set(slot, new Dispatcher(await importPlugin(request.plugin)));
    if (request.t === 'close') this.#realms.delete(slot);
    if (request.t !== 'call') return { t: 'done', id };
    const realm = this.#realms.get(slot);
    if (realm === undefined) return { t: 'mute', id };
    return { t: 'bytes', id, bytes: this.#call(realm, request.operation, request.bytes) };
  }

  #call(realm: Dispatcher, operation: number, request: Uint8Array): Uint8Array {
    const writer = this.#writer;
    try {
      writer.reset();
      writer.byte(REPLY.ok);
      if (operation !== OPERATIONS.rehearse) realm.dispatch(operation, request)(writer);
    } catch (thrown) {
      writer.reset();
      writer.byte(REPLY.threw);
      writer.text(String(thrown));
    }
    return writer.written().slice();
  }
}

threads.Worker = new Proxy(threads.Worker, {
  construct: (real, args, target) =>
    args[0] === UNSANDBOXED.worker ? new UnsandboxedWorker() : Reflect.construct(real, args, target),
});
syncBuiltinESMExports();
