/**
 * @file Loads a plugin into its own `node:vm` context. This runs in a worker started with `--experimental-vm-modules`.
 *
 * Invariant: no object of the worker's realm enters the sandbox, and no object created by the plugin is inspected
 * outside it, except that `placeOf` asks V8 about an error without running any of its code. Only numbers and bytes
 * cross. That is why `catch` clauses ignore the error, views of the sandbox's buffers are created on this side, and
 * returned numbers are checked before use.
 */
import vm from 'node:vm';
import { PLUGIN_FILE, REPLY, type PreludeExports } from './abi.ts';
import { placeOf } from './exception-place.ts';

/** Why a plugin could not be loaded. */
export type LoadProblem =
  | 'prelude-failed'
  | 'not-a-module'
  | 'imports-something'
  | 'dynamic-import'
  | 'top-level-await'
  | 'threw-while-loading'
  | 'no-default-export';

/** The result of loading a plugin. */
export type Opened =
  | { readonly problem: null; readonly sandbox: Sandbox }
  | { readonly problem: LoadProblem; readonly output: string; readonly place?: string };

/** Matches every `import` that could begin `import(` or `import.`, even if a comment follows it. */
const POSSIBLE_IMPORT = /import(?=\s*[(./])/g;

/**
 * Whether a valid module has `import()` or `import.meta`. V8's parser decides: a letter of each candidate is replaced
 * by its Unicode escape, which is a syntax error in a keyword, but valid in a comment, a string, a regular expression
 * or a name. Code generation is disabled, so the plugin has no other source text.
 */
function hasImportExpression(source: string, context: vm.Context): boolean {
  const escaped = source.replaceAll(POSSIBLE_IMPORT, String.raw`i\u006dport`);
  return escaped !== source && compile(escaped, context, PLUGIN_FILE) === null;
}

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

  /** Creates a context and evaluates the source text of the prelude, then that of the plugin's builds. */
  static open(prelude: string, plugin: string, previous?: string): Opened {
    const context = vm.createContext(vm.constants.DONT_CONTEXTIFY, {
      codeGeneration: { strings: false, wasm: false },
      microtaskMode: 'afterEvaluate',
    });
    const trusted = evaluate(prelude, context, 'prelude.mjs');
    if (trusted.problem !== null) return { problem: 'prelude-failed', output: '' };
    const sandbox = new Sandbox(trusted.namespace as PreludeExports);
    const namespaces: object[] = [];
    for (const [source, file] of [
      [plugin, PLUGIN_FILE],
      [previous, 'previous.mjs'],
    ] as const) {
      if (source === undefined) continue;
      const loaded = evaluate(source, context, file, () => hasImportExpression(source, context));
      if (loaded.problem === null) namespaces.push(loaded.namespace);
      else if (loaded.thrown === null) return { problem: loaded.problem, output: '' };
      else return { problem: loaded.problem, output: sandbox.#explain(loaded.thrown.value), place: sandbox.#place() };
    }
    if (sandbox.#prelude.adopt(namespaces[0]!, namespaces[1]) !== 0)
      return { problem: 'no-default-export', output: '' };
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
      const reply = this.#reply(this.#prelude.call(operation, request.length));
      if (reply === null || reply[0] === REPLY.ok) return reply;
      return Uint8Array.from([...reply, ...new TextEncoder().encode(this.#place())]);
    } catch {
      // The error may come from the plugin, so it must not be inspected. The host reports that there was no reply.
      return null;
    }
  }

  #place(): string {
    return placeOf(this.#prelude.takeThrown());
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
      // The error may come from the plugin, so it must not be inspected. The problem is reported without its message.
      return '';
    }
  }
}

type Evaluated =
  | { readonly problem: null; readonly namespace: object }
  | { readonly problem: LoadProblem; readonly thrown: { readonly value: unknown } | null };

function compile(source: string, context: vm.Context, identifier: string): vm.SourceTextModule | null {
  try {
    return new vm.SourceTextModule(source, {
      context,
      identifier,
      importModuleDynamically: () => {
        // oxlint-disable-next-line typescript/only-throw-error -- an Error would be an object of this realm
        throw null;
      },
    });
  } catch {
    // Compiling runs no code, so any error means that the source is not a module.
    return null;
  }
}

/**
 * Evaluates a module synchronously. A thrown value is returned without being inspected. It is exported so that its
 * import callback can be tested.
 *
 * @param importsDynamically Is asked once the module has been parsed, and before any of it runs.
 */
export function evaluate(
  source: string,
  context: vm.Context,
  file = PLUGIN_FILE,
  importsDynamically = (): boolean => false,
): Evaluated {
  const module = compile(source, context, file);
  if (module === null) return { problem: 'not-a-module', thrown: null };
  if (module.moduleRequests.length > 0) return { problem: 'imports-something', thrown: null };
  if (importsDynamically()) return { problem: 'dynamic-import', thrown: null };
  try {
    module.linkRequests([]);
    module.instantiate();
    // A failed evaluation is read from `module.status` below.
    module.evaluate().catch(() => {});
  } catch {
    // The error may come from the plugin, so it must not be inspected.
    return { problem: 'not-a-module', thrown: null };
  }
  if (module.status === 'errored') return { problem: 'threw-while-loading', thrown: { value: module.error } };
  if (module.status !== 'evaluated' || module.hasTopLevelAwait()) return { problem: 'top-level-await', thrown: null };
  return { problem: null, namespace: module.namespace };
}
