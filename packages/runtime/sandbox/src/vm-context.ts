/**
 * @file Loads a plugin into its own `node:vm` context. This runs in a worker started with `--experimental-vm-modules`.
 *
 * Invariant: no object of the worker's realm enters the sandbox, and no object created by the plugin is inspected
 * outside it. Only numbers and bytes cross. That is why `catch` clauses ignore the error, views of the sandbox's
 * buffers are created on this side, and returned numbers are checked before use.
 */
import vm from 'node:vm';
import { REPLY, type PreludeExports } from './abi.ts';

export type LoadProblem =
  | 'prelude-failed'
  | 'not-a-module'
  | 'imports-something'
  | 'dynamic-import'
  | 'top-level-await'
  | 'threw-while-loading'
  | 'no-default-export';

export type Opened =
  | { readonly problem: null; readonly sandbox: Sandbox }
  | { readonly problem: LoadProblem; readonly output: string };

/**
 * Matches the keyword `import` followed by `(` or `.`, with any whitespace or comments in between. Keywords cannot be
 * escaped and code generation is disabled, so it finds every use. A match inside a string or comment is rejected too.
 */
const DYNAMIC_IMPORT = /\bimport(?:\s|\/\*[\s\S]*?\*\/|\/\/[^\n\r\u2028\u2029]*)*[(.]/;

/** One plugin and its prelude, loaded in their own context. */
export class Sandbox {
  readonly #prelude: PreludeExports;
  #inbox: Uint8Array;
  #outbox: Uint8Array<ArrayBuffer>;

  private constructor(prelude: PreludeExports) {
    this.#prelude = prelude;
    this.#inbox = new Uint8Array(prelude.inbox);
    this.#outbox = new Uint8Array(prelude.outbox);
  }

  /** Creates a context and evaluates the source text of the prelude, then that of the plugin. */
  static open(prelude: string, plugin: string): Opened {
    const context = vm.createContext(vm.constants.DONT_CONTEXTIFY, {
      codeGeneration: { strings: false, wasm: false },
      microtaskMode: 'afterEvaluate',
    });
    const trusted = evaluate(prelude, context);
    if (trusted.problem !== null) return { problem: 'prelude-failed', output: '' };
    const sandbox = new Sandbox(trusted.namespace as PreludeExports);
    if (DYNAMIC_IMPORT.test(plugin)) return { problem: 'dynamic-import', output: '' };
    const loaded = evaluate(plugin, context);
    if (loaded.problem !== null) {
      return { problem: loaded.problem, output: loaded.thrown === null ? '' : sandbox.#explain(loaded.thrown.value) };
    }
    if (sandbox.#prelude.adopt(loaded.namespace) !== 0) return { problem: 'no-default-export', output: '' };
    return { problem: null, sandbox };
  }

  /**
   * Calls the prelude. Returns the reply as a view of the sandbox's memory that is valid until the next call, or null
   * if not even an error reply was written.
   */
  call(operation: number, request: Uint8Array): Uint8Array<ArrayBuffer> | null {
    try {
      this.#prelude.reserve(request.length);
      const { inbox } = this.#prelude;
      if (inbox !== this.#inbox.buffer) this.#inbox = new Uint8Array(inbox);
      this.#inbox.set(request);
      return this.#reply(this.#prelude.call(operation, request.length));
    } catch {
      return null;
    }
  }

  #reply(length: unknown): Uint8Array<ArrayBuffer> | null {
    if (typeof length !== 'number') return null;
    const buffer = this.#prelude.outbox;
    if (buffer !== this.#outbox.buffer) this.#outbox = new Uint8Array(buffer);
    if (length <= 0 || length > this.#outbox.length) return null;
    return this.#outbox.subarray(0, length);
  }

  #explain(thrown: unknown): string {
    try {
      const reply = this.#reply(this.#prelude.explain(thrown));
      if (reply === null || reply[0] !== REPLY.threw) return '';
      // Skip the status byte and the text's length, which takes one byte below 128 and two otherwise.
      return new TextDecoder().decode(reply.subarray((reply[1] ?? 0) < 128 ? 2 : 3));
    } catch {
      return '';
    }
  }
}

type Evaluated =
  | { readonly problem: null; readonly namespace: object }
  | { readonly problem: LoadProblem; readonly thrown: { readonly value: unknown } | null };

/**
 * Evaluates a module synchronously. A thrown value is returned without being inspected. It is exported so that its
 * import callback can be tested.
 */
export function evaluate(source: string, context: vm.Context): Evaluated {
  let module: vm.SourceTextModule;
  try {
    module = new vm.SourceTextModule(source, {
      context,
      identifier: 'plugin.mjs',
      importModuleDynamically: () => {
        // oxlint-disable-next-line typescript/only-throw-error -- an Error would be an object of this realm
        throw null;
      },
    });
  } catch {
    return { problem: 'not-a-module', thrown: null };
  }
  if (module.moduleRequests.length > 0) return { problem: 'imports-something', thrown: null };
  try {
    module.linkRequests([]);
    module.instantiate();
    module.evaluate().catch(() => {});
  } catch {
    return { problem: 'not-a-module', thrown: null };
  }
  if (module.status === 'errored') return { problem: 'threw-while-loading', thrown: { value: module.error } };
  if (module.status !== 'evaluated' || module.hasTopLevelAwait()) return { problem: 'top-level-await', thrown: null };
  return { problem: null, namespace: module.namespace };
}
