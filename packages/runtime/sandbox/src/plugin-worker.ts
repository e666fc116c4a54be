import { Worker } from 'node:worker_threads';
import { codes, HyperSyncError, type ErrorCode } from '@hypersync/base';
import { memoryLimit } from '@hypersync/base/memory-limit';
import { AbiReader } from '@hypersync/interface';
import { OPERATIONS, PLUGIN_FILE, REPLY, type Operation } from './abi.ts';
import { warnIfOverridden } from './heap-limit.ts';
import { BYTES_PER_MS, DEFAULT_LIMITS, type PluginLimits } from './limits.ts';
import { SharedMemoryChannel } from './shared-memory-channel.ts';
import type { LoadProblem } from './vm-context.ts';
import { startWatchdog } from './watchdog.ts';
import { WORKER_EXIT, type WorkerReply, type WorkerRequest, type WorkerSetup } from './worker-protocol.ts';

/** The trusted code of the sandbox. When it comes from an installation, it is verified along with the plugins. */
export interface SandboxCode {
  /** The worker's entry point: a file URL, or the source text of a self-contained module. */
  readonly worker: URL | string;
  /** The prelude, as the source text of a self-contained module. */
  readonly prelude: string;
}

/** The operations that take many steps or handle a whole state. They get the longer time limit of loading. */
const LONG_OPERATIONS: ReadonlySet<Operation> = new Set(['create', 'rehearse', 'checkBuild', 'checkUpgrade']);

interface Waiting {
  readonly what: string;
  readonly limitMs: number;
  readonly resolve: (reply: WorkerReply) => void;
  readonly reject: (error: HyperSyncError) => void;
}

const PROBLEMS: Readonly<Record<LoadProblem, string>> = {
  'prelude-failed': 'the sandbox prelude of this runtime failed',
  'not-a-module': 'it is not an ECMAScript module',
  'imports-something': 'it imports another module',
  'dynamic-import': 'it uses import()',
  'top-level-await': 'it uses top-level await',
  'threw-while-loading': 'it threw an exception during evaluation',
  'no-default-export': 'it has no default export',
};

/**
 * The main thread's handle on one worker thread. The worker can hold many realms; a timeout or memory fault in one
 * terminates them all.
 */
export class PluginWorker {
  readonly #worker: Worker;
  readonly #limits: PluginLimits;
  readonly #waiting = new Map<number, Waiting>();
  readonly #channel = new SharedMemoryChannel();
  #watchdog: NodeJS.Timeout | null = null;
  #lastId = 0;
  #largestRequest = 0;
  #nextSlot = 1;
  #ended: HyperSyncError | null = null;

  /** @param processBytes The memory limit of the process, near which the worker collects its garbage earlier. */
  constructor(parts: SandboxCode, limits: PluginLimits, processBytes: number = memoryLimit()) {
    this.#limits = limits;
    const setup: WorkerSetup = {
      prelude: parts.prelude,
      externalBytes: limits.buffersMb * 1024 * 1024,
      callChannel: this.#channel.memory,
      pacesCollection: limits.memoryMb > DEFAULT_LIMITS.memoryMb,
      memoryLimit: processBytes,
    };
    this.#worker = new Worker(entryOf(parts.worker), {
      execArgv: ['--experimental-vm-modules', '--disable-warning=ExperimentalWarning', '--trace-uncaught'],
      env: {},
      workerData: setup,
      resourceLimits: { maxOldGenerationSizeMb: limits.memoryMb, maxYoungGenerationSizeMb: 32, stackSizeMb: 4 },
    });
    this.#worker.on('message', (reply: WorkerReply) => this.#settle(reply));
    this.#worker.on('error', (error: Error | null) => this.#end(faultOf(error)));
    this.#worker.on('exit', (code) => this.#end(exitFault(code)));
  }

  /**
   * Evaluates a plugin in a new realm.
   *
   * @param previous The build that the plugin replaces, for the check of an upgrade.
   * @throws HS-2008 if the plugin cannot be loaded, or the error that terminated the worker.
   */
  async open(name: string, plugin: Uint8Array, previous?: Uint8Array): Promise<Realm> {
    const slot = this.#nextSlot++;
    // Copy the verified bytes, because transferring them to the worker would detach the caller's buffer.
    const bytes = new Uint8Array(plugin);
    const id = this.#allocateId();
    this.#post({ t: 'open', id, slot, plugin: bytes, previous }, bytes);
    const reply = await this.#awaitReply(id, `Loading plugin "${name}"`, this.#limits.loadTimeoutMs);
    if (reply.t === 'refused') {
      const output = reply.output === '' ? '' : `: ${JSON.stringify(reply.output)}`;
      const message = `Plugin "${name}" cannot be loaded: ${PROBLEMS[reply.problem]}${output}`;
      throw placed(codes.pluginLoadFailed, message, { plugin: name, problem: reply.problem }, reply.place);
    }
    if (reply.t === 'done' && reply.heapLimit !== undefined) warnIfOverridden(this.#limits, reply.heapLimit);
    return {
      call: (operation, request, transfer = false) => this.#call(name, slot, operation, request, transfer),
      release: async () => this.#close(slot),
    };
  }

  /** Why the worker terminated; null while it runs. */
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
    transfer: boolean,
  ): Promise<Uint8Array> {
    const call = { id: this.#allocateId(), slot, operation: OPERATIONS[operation], bytes };
    const isIdle = this.#ended === null && this.#waiting.size === 0;
    const fastReply = isIdle && operation === 'step' ? this.#channel.call(call) : 'closed';
    if (typeof fastReply !== 'string') return contentOf(fastReply, name, operation);
    const { stepTimeoutMs, loadTimeoutMs } = this.#limits;
    this.#largestRequest = Math.max(this.#largestRequest, bytes.length);
    const copyMs = Math.ceil(this.#largestRequest / BYTES_PER_MS);
    const limitMs = (LONG_OPERATIONS.has(operation) ? loadTimeoutMs : stepTimeoutMs) + copyMs;
    if (fastReply === 'closed') {
      const own = transfer ? bytes : new Uint8Array(bytes);
      this.#post({ t: 'call', ...call, bytes: own }, own);
    }
    const reply = await this.#awaitReply(call.id, `The ${operation} call to plugin "${name}"`, limitMs);
    if (reply.t !== 'bytes') throw callFailed(name, operation, 'it produced no reply');
    return contentOf(reply.bytes, name, operation);
  }

  #close(slot: number): void {
    const id = this.#allocateId();
    this.#post({ t: 'close', id, slot });
    // The reply fails only if the worker has ended, which closes the realm too.
    this.#awaitReply(id, 'Closing a sandbox', this.#limits.stepTimeoutMs).catch(() => {});
  }

  #allocateId(): number {
    this.#lastId = (this.#lastId + 1) & 0x7fff_ffff;
    return this.#lastId;
  }

  #post(request: WorkerRequest, transferred?: Uint8Array): void {
    if (this.#ended !== null) return;
    this.#channel.beforePost();
    this.#worker.postMessage(request, transferred === undefined ? [] : [transferred.buffer as ArrayBuffer]);
  }

  #awaitReply(id: number, what: string, limitMs: number): Promise<WorkerReply> {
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

  /**
   * Arms the watchdog for the oldest request. The worker answers in order, so only that request can be the one that
   * hangs.
   */
  #watch(): void {
    if (this.#watchdog !== null) clearInterval(this.#watchdog);
    this.#watchdog = null;
    const oldest = this.#waiting.values().next().value;
    if (oldest === undefined) return;
    const { what, limitMs } = oldest;
    this.#watchdog = startWatchdog(this.#worker, limitMs, () => {
      const message = `${what} timed out after ${limitMs} ms.`;
      void this.terminate(new HyperSyncError(codes.pluginTimeout, message, { details: { limitMs } }));
    });
  }

  #end(reason: HyperSyncError): void {
    if (this.#ended !== null) return;
    this.#ended = reason;
    if (this.#watchdog !== null) clearInterval(this.#watchdog);
    for (const waiting of this.#waiting.values()) waiting.reject(reason);
    this.#waiting.clear();
  }
}

/**
 * A plugin loaded in its own sandbox realm. A fault is HS-2009 if it affects only this realm, and HS-2010 or HS-2011 if
 * it terminates the worker.
 */
export interface Realm {
  /**
   * Calls the plugin and resolves to the reply's bytes, which the caller owns. The request is consumed before the
   * function returns.
   *
   * @param transfer The caller gives up the request's buffer, so it may be transferred instead of copied.
   */
  readonly call: (operation: Operation, request: Uint8Array, transfer?: boolean) => Promise<Uint8Array>;
  /** Closes the realm. If that also terminates its worker, pending calls are rejected with `reason`. */
  readonly release: (reason: HyperSyncError) => Promise<void>;
}

/**
 * Returns a reply's payload.
 *
 * @throws HS-1010 if the plugin reports a broken invariant, HS-2099 if it fails a check, or HS-2009 for any other
 * error reply.
 */
function contentOf(reply: Uint8Array, name: string, operation: Operation): Uint8Array {
  const kind = reply[0];
  if (kind === REPLY.ok) return reply.subarray(1);
  const reader = new AbiReader(reply.subarray(1), false);
  const output = reader.text();
  const place = Buffer.from(reader.rest()).toString();
  if (kind === REPLY.invariant) throw invariantBroken(name, operation, output);
  if (kind === REPLY.failed) {
    const message = `Plugin "${name}" failed its check: ${printable(output)}`;
    throw placed(codes.pluginCheckFailed, message, { plugin: name }, place);
  }
  const how = kind === REPLY.threw ? 'it threw an exception' : 'its reply violates the interface';
  throw callFailed(name, operation, `${how}: ${JSON.stringify(output)}`, place);
}

/** Returns an error that ends with the place of the plugin's exception, if any. Positions hold no user data. */
function placed(
  code: ErrorCode,
  message: string,
  details: Readonly<Record<string, string>>,
  place = '',
): HyperSyncError {
  if (place === '') return new HyperSyncError(code, `${message}.`, { details });
  const stack = place.split(' ').map((position) => `${PLUGIN_FILE}:${position}`);
  return new HyperSyncError(code, `${message} at ${stack[0]}.`, { details: { ...details, stack } });
}

/** Returns the positions in the plugin's bundle that an error carries, innermost first and from 1. */
export function stackOf({ details }: HyperSyncError): readonly { readonly line: number; readonly column: number }[] {
  return ((details['stack'] ?? []) as readonly string[]).map((position) => {
    const [, line, column] = position.split(':');
    return { line: Number(line), column: Number(column) };
  });
}

function entryOf(worker: URL | string): URL {
  return worker instanceof URL
    ? worker
    : new URL(`data:text/javascript;base64,${Buffer.from(worker).toString('base64')}`);
}

function callFailed(name: string, operation: Operation, why: string, place?: string): HyperSyncError {
  const message = `Plugin "${name}" failed in its ${operation} call: ${why}`;
  return placed(codes.pluginViolatedInterface, message, { plugin: name, operation }, place);
}

function invariantBroken(name: string, operation: Operation, output: string): HyperSyncError {
  return new HyperSyncError(codes.invariantBroken, printable(output), { details: { plugin: name, operation } });
}

/** Removes control characters. The plugin controls the text, which goes to logs and terminals. */
function printable(output: string): string {
  return output.replaceAll(/\p{C}/gu, ' ');
}

function faultOf(error: { code?: unknown; message?: unknown } | null): HyperSyncError {
  const memory = error?.code === 'ERR_WORKER_OUT_OF_MEMORY';
  const message = memory
    ? 'The plugin worker exceeded its heap limit.'
    : `The plugin worker failed: ${String(error?.message)}`;
  return new HyperSyncError(codes.pluginTerminated, message, {
    details: { reason: memory ? 'memory' : 'error' },
    cause: error,
  });
}

function exitFault(code: number): HyperSyncError {
  if (code === WORKER_EXIT.memory) {
    const message = 'The plugin worker exited because the plugin exceeded its limit on ArrayBuffer memory.';
    return new HyperSyncError(codes.pluginTerminated, message, { details: { reason: 'memory' } });
  }
  if (code === WORKER_EXIT.surfaced) {
    const message = 'The plugin worker exited because of an uncaught exception or unhandled rejection in the sandbox.';
    return new HyperSyncError(codes.pluginTerminated, message, { details: { reason: 'surfaced' } });
  }
  return new HyperSyncError(codes.pluginTerminated, `The plugin worker exited with code ${code}.`, {
    details: { reason: 'exit', code },
  });
}
