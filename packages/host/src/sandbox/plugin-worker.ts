import { Worker } from 'node:worker_threads';
import { codes, HyperSyncError } from '@hypersync/base';
import { BorderReader } from '@hypersync/interface';
import { OPERATIONS, REPLY, type Operation } from './abi.ts';
import { Hatch } from './shared-memory-channel.ts';
import type { LoadProblem } from './vm-context.ts';
import { WORKER_EXIT, type WorkerReply, type WorkerRequest, type WorkerSetup } from './worker-protocol.ts';

/** What the trusted side of a runtime consists of. Verified with the plugins where it comes from a generation. */
export interface RuntimeParts {
  /** Entry of the worker: a file, or the source text of one self-contained module. */
  readonly worker: URL | string;
  /** Source text of the prelude: one self-contained module. */
  readonly prelude: string;
}

/** What a plugin may use. */
export interface PluginLimits {
  /** One call into the plugin, milliseconds; one more for every 8 KiB that it is given. */
  readonly stepTimeoutMs: number;
  /** Starting the worker, evaluating a plugin, and creating its mechanism out of what the disk holds, milliseconds. */
  readonly loadTimeoutMs: number;
  /** Heap of one worker, MiB. */
  readonly memoryMb: number;
  /** What it may hold in ArrayBuffers after a call, MiB: several times the application's state, which goes through it as snapshots. */
  readonly buffersMb: number;
}

export const DEFAULT_LIMITS: PluginLimits = {
  stepTimeoutMs: 5_000,
  loadTimeoutMs: 20_000,
  memoryMb: 256,
  buffersMb: 2048,
};

/** Whoever is given much has more time for it, also on a slow machine: snapshots are copied several times on their way. */
const BYTES_PER_MS = 8 * 1024;

interface Waiting {
  readonly what: string;
  readonly limitMs: number;
  readonly resolve: (reply: WorkerReply) => void;
  readonly reject: (error: HyperSyncError) => void;
}

const PROBLEMS: Readonly<Record<LoadProblem, string>> = {
  'prelude-failed': 'the prelude of this runtime failed',
  'not-a-module': 'it is not an ECMAScript module',
  'imports-something': 'it imports another module',
  'dynamic-import': 'it uses import()',
  'top-level-await': 'it awaits at top level',
  'threw-while-loading': 'it threw while it was evaluated',
  'no-default-export': 'it has no default export',
};

/** One worker thread, seen from the main thread. Holds any number of realms; a fault of one ends all of them. */
export class PluginWorker {
  readonly #worker: Worker;
  readonly #limits: PluginLimits;
  readonly #waiting = new Map<number, Waiting>();
  readonly #hatch = new Hatch();
  #watchdog: NodeJS.Timeout | null = null;
  #lastId = 0;
  #nextSlot = 1;
  #ended: HyperSyncError | null = null;

  constructor(parts: RuntimeParts, limits: PluginLimits) {
    this.#limits = limits;
    const setup: WorkerSetup = {
      prelude: parts.prelude,
      externalBytes: limits.buffersMb * 1024 * 1024,
      hatch: this.#hatch.memory,
    };
    this.#worker = new Worker(entryOf(parts.worker), {
      execArgv: ['--experimental-vm-modules', '--disable-warning=ExperimentalWarning'],
      env: {},
      workerData: setup,
      resourceLimits: { maxOldGenerationSizeMb: limits.memoryMb, maxYoungGenerationSizeMb: 32, stackSizeMb: 4 },
    });
    this.#worker.on('message', (reply: WorkerReply) => this.#settle(reply));
    this.#worker.on('error', (error: Error | null) => this.#end(faultOf(error)));
    this.#worker.on('exit', (code) => this.#end(exitFault(code)));
  }

  /** Evaluates a plugin in a new realm. Throws HS-2008, or what ended the worker. */
  async open(name: string, plugin: Uint8Array): Promise<Realm> {
    const slot = this.#nextSlot++;
    // A copy: the verified bytes stay with their owner, and the transfer empties what it is given.
    const bytes = new Uint8Array(plugin);
    const id = this.#newId();
    this.#post({ t: 'open', id, slot, plugin: bytes }, bytes);
    const reply = await this.#replyTo(id, `load ${name}`, this.#limits.loadTimeoutMs);
    if (reply.t === 'refused') {
      const said = reply.said === '' ? '' : `: ${JSON.stringify(reply.said)}`;
      throw new HyperSyncError(codes.pluginLoadFailed, `Plugin ${name}: ${PROBLEMS[reply.problem]}${said}.`, {
        details: { plugin: name, problem: reply.problem },
      });
    }
    return {
      call: (operation, request, moves = false) => this.#call(name, slot, operation, request, moves),
      release: async () => this.#close(slot),
    };
  }

  /** Null while the worker lives. */
  get ended(): HyperSyncError | null {
    return this.#ended;
  }

  async terminate(reason: HyperSyncError): Promise<void> {
    this.#end(reason);
    await this.#worker.terminate();
  }

  async #call(
    name: string,
    slot: number,
    operation: Operation,
    bytes: Uint8Array,
    moves: boolean,
  ): Promise<Uint8Array> {
    const call = { id: this.#newId(), slot, operation: OPERATIONS[operation], bytes };
    const isFree = this.#ended === null && this.#waiting.size === 0;
    const atOnce = isFree && operation === 'step' ? this.#hatch.ask(call) : 'closed';
    if (typeof atOnce !== 'string') return contentOf(atOnce, name, operation);
    const { stepTimeoutMs, loadTimeoutMs } = this.#limits;
    const limitMs = (operation === 'create' ? loadTimeoutMs : stepTimeoutMs) + Math.ceil(bytes.length / BYTES_PER_MS);
    if (atOnce === 'closed') {
      const own = moves ? bytes : new Uint8Array(bytes);
      this.#post({ t: 'call', ...call, bytes: own }, own);
    }
    const reply = await this.#replyTo(call.id, `${operation} of ${name}`, limitMs);
    if (reply.t !== 'bytes') throw broken(name, operation, 'it could not answer at all');
    return contentOf(reply.bytes, name, operation);
  }

  #close(slot: number): void {
    const id = this.#newId();
    this.#post({ t: 'close', id, slot });
    this.#replyTo(id, 'close', this.#limits.stepTimeoutMs).catch(() => {});
  }

  #newId(): number {
    this.#lastId = (this.#lastId + 1) & 0x7fff_ffff;
    return this.#lastId;
  }

  #post(request: WorkerRequest, moved?: Uint8Array): void {
    if (this.#ended !== null) return;
    this.#hatch.posted();
    this.#worker.postMessage(request, moved === undefined ? [] : [moved.buffer as ArrayBuffer]);
  }

  #replyTo(id: number, what: string, limitMs: number): Promise<WorkerReply> {
    if (this.#ended !== null) return Promise.reject(this.#ended);
    return new Promise((resolve, reject) => {
      this.#waiting.set(id, { what, limitMs, resolve, reject });
      if (this.#waiting.size === 1) this.#watch();
    });
  }

  #settle(reply: WorkerReply): void {
    const waiting = this.#waiting.get(reply.id);
    if (waiting === undefined) return;
    this.#waiting.delete(reply.id);
    waiting.resolve(reply);
    this.#watch();
  }

  /** The worker answers in order, so only the oldest request can be the one that does not return. */
  #watch(): void {
    if (this.#watchdog !== null) clearTimeout(this.#watchdog);
    this.#watchdog = null;
    const oldest = this.#waiting.values().next().value;
    if (oldest === undefined) return;
    const armed = performance.now();
    this.#watchdog = setTimeout(() => {
      // Late: this process stood still itself, and has not read what came meanwhile.
      if (performance.now() - armed > 1.2 * oldest.limitMs + 20) return this.#watch();
      const message = `${oldest.what} did not return within ${oldest.limitMs} ms.`;
      void this.terminate(new HyperSyncError(codes.pluginTimeout, message, { details: { limitMs: oldest.limitMs } }));
    }, oldest.limitMs);
  }

  #end(reason: HyperSyncError): void {
    if (this.#ended !== null) return;
    this.#ended = reason;
    if (this.#watchdog !== null) clearTimeout(this.#watchdog);
    for (const waiting of this.#waiting.values()) waiting.reject(reason);
    this.#waiting.clear();
  }
}

/** One plugin in one realm. Faults are HS-2009 (this realm) or HS-2010, HS-2011 (its whole worker). */
export interface Realm {
  /**
   * The bytes of the reply; the caller owns them. The request is read before this returns. `moves`: its memory is the caller's alone, and may
   * go along uncopied.
   */
  readonly call: (operation: Operation, request: Uint8Array, moves?: boolean) => Promise<Uint8Array>;
  /** Gives it back; `reason` is what calls still open are rejected with where its worker ends, too. */
  readonly release: (reason: HyperSyncError) => Promise<void>;
}

/** Throws HS-2009 for a reply that is a refusal. */
function contentOf(reply: Uint8Array, name: string, operation: Operation): Uint8Array {
  const kind = reply[0];
  if (kind === REPLY.ok) return reply.subarray(1);
  const said = new BorderReader(reply.subarray(1), false).text();
  const how = kind === REPLY.threw ? 'it threw' : 'its answer breaks the interface';
  throw broken(name, operation, `${how}: ${JSON.stringify(said)}`);
}

function entryOf(worker: URL | string): URL {
  return worker instanceof URL
    ? worker
    : new URL(`data:text/javascript;base64,${Buffer.from(worker).toString('base64')}`);
}

function broken(name: string, operation: Operation, why: string): HyperSyncError {
  return new HyperSyncError(codes.pluginViolatedInterface, `Plugin ${name}, ${operation}: ${why}.`, {
    details: { plugin: name, operation },
  });
}

function faultOf(error: { code?: unknown; message?: unknown } | null): HyperSyncError {
  const memory = error?.code === 'ERR_WORKER_OUT_OF_MEMORY';
  const message = memory
    ? 'The worker reached its limit of heap memory.'
    : `The worker failed: ${String(error?.message)}`;
  return new HyperSyncError(codes.pluginTerminated, message, {
    details: { reason: memory ? 'memory' : 'error' },
    cause: error,
  });
}

function exitFault(code: number): HyperSyncError {
  if (code === WORKER_EXIT.memory) {
    const message = 'The worker ended itself: the plugin holds more memory in ArrayBuffers than it may.';
    return new HyperSyncError(codes.pluginTerminated, message, { details: { reason: 'memory' } });
  }
  if (code === WORKER_EXIT.surfaced) {
    const message = 'The worker ended itself: an exception or rejection left the confined realm.';
    return new HyperSyncError(codes.pluginTerminated, message, { details: { reason: 'surfaced' } });
  }
  return new HyperSyncError(codes.pluginTerminated, `The worker ended with code ${code}.`, {
    details: { reason: 'exit', code },
  });
}
