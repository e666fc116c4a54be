/** @file Finds what a test file has left in its worker, where it could affect the next file. */
import { basename } from 'node:path';
import { setInterval as setRealInterval } from 'node:timers';
import { getCallSites } from 'node:util';

/** A larger heap makes each full garbage collection long enough to disturb the timing of a test. */
const MAX_HEAP_MIB = 512;
/** The objects whose functions tests replace, for example to control the time. */
const WATCHED = { globalThis, process, performance, Date, Math };
/** Each copy of tslib writes its helpers, such as `__extends`, over those of the last copy that was loaded. */
const TSLIB_HELPER = /^__[a-z]/;

/** The state of a worker that a file must leave as it found it. */
export interface WorkerState {
  /** The number of timers, sockets, child processes and requests that keep the process alive, by type. */
  readonly resources: ReadonlyMap<string, number>;
  readonly functions: ReadonlyMap<string, unknown>;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly directory: string;
}

/** The message that a worker sends after each file. */
export interface LeftoversMessage {
  readonly type: 'leftovers';
  readonly path: string;
  readonly leftovers: readonly string[];
}

/** The place in the code that started each interval. */
const intervals = new Map<NodeJS.Timeout, string>();

/** Records intervals from now on. Node does not list those that are unreferenced, although they go on firing. */
export function trackIntervals(): void {
  globalThis.setInterval = (...args: Parameters<typeof setRealInterval>) => {
    const interval = setRealInterval(...args);
    const { scriptName = '', lineNumber } = getCallSites(2, { sourceMap: false })[1] ?? {};
    // Some libraries, such as gRPC, keep one interval for the life of the process.
    if (!scriptName.includes('/node_modules/')) intervals.set(interval, `${basename(scriptName)}:${lineNumber}`);
    return interval;
  };
}

export function captureState(): WorkerState {
  const types = Map.groupBy(process.getActiveResourcesInfo(), (type) => type);
  const resources = new Map([...types].map(([type, all]) => [type, all.length]));
  for (const [interval, place] of intervals) {
    // Node has no public way to ask whether a timer was cleared.
    if (Reflect.get(interval, '_destroyed') === true) intervals.delete(interval);
    else resources.set(`interval of ${place}`, 1);
  }
  return { resources, functions: watchedFunctions(), env: { ...process.env }, directory: process.cwd() };
}

/** Describes each way in which the worker now differs from `before`. New globals do not count: libraries add them. */
export function leftoversSince(before: WorkerState): readonly string[] {
  const now = captureState();
  const added = [...now.resources].filter(([type, count]) => count > (before.resources.get(type) ?? 0));
  const replaced = [...before.functions].filter(([name, value]) => now.functions.get(name) !== value);
  const variables = Object.keys({ ...before.env, ...now.env }).filter((name) => before.env[name] !== now.env[name]);
  return [
    ...added.map(([type]) => `an active ${type}`),
    ...replaced.map(([name]) => `a replaced ${name}`),
    ...variables.map((name) => `a changed $${name}`),
    ...(now.directory === before.directory ? [] : ['another working directory']),
  ];
}

/** Describes the heap if it has grown too large. A worker keeps the modules of every file that it has run. */
export function grownHeap(): readonly string[] {
  const mebibytes = Math.round(process.memoryUsage().heapUsed / 2 ** 20);
  return mebibytes > MAX_HEAP_MIB ? [`a heap of ${mebibytes} MiB`] : [];
}

function watchedFunctions(): ReadonlyMap<string, unknown> {
  const functions = new Map<string, unknown>([['performance.now', Reflect.get(performance, 'now')]]);
  for (const [owner, object] of Object.entries(WATCHED)) {
    // Descriptors do not trigger the getters with which Node loads its globals on first use.
    for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(object)))
      if (typeof value === 'function' && !TSLIB_HELPER.test(name)) functions.set(`${owner}.${name}`, value);
  }
  return functions;
}
