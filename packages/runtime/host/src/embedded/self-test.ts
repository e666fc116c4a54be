import { availableParallelism } from 'node:os';
import { codes, errorFrom, HyperSyncError, type ErrorCode } from '@hypersync/base';
import type { Guarantee } from '@hypersync/interface';
import { OLDEST_SERVED_VERSION } from '@hypersync/kv-model';
import { DEFAULT_LIMITS } from '@hypersync/sandbox';
import { FEATURE_VERSION } from '../epoch/epoch.ts';
import { pluginFeatureVersion } from '../plugins/admission.ts';
import type { Host } from '../plugins/host.ts';
import { reusableRealmSource, type RealmSource } from '../plugins/realms.ts';
import type { Cluster } from './cluster.ts';
import { FastForwardTime } from './fast-forward-time.ts';
import { agree } from './self-test-checks.ts';
import { startClusterIn } from './start-cluster.ts';

/** A single member sends no message, so it would leave a plugin's receiving code untested. */
const MIN_NODES = 2;
/** The value with which `NodeLimits` allows any number of nodes. */
const UNLIMITED = 0;

/** The self-test result of one mechanism. */
export interface MechanismResult {
  readonly mechanism: string;
  readonly version: string;
  readonly guarantee: Guarantee;
  readonly nodes: number;
  readonly ok: boolean;
  /** Number of values that were proposed and then seen on every node. */
  readonly decided: number;
  readonly ms: number;
  readonly error: { readonly code: ErrorCode; readonly message: string; readonly hint: string } | null;
}

/** The result of testing all mechanisms, as `hypersync` prints it in JSON. */
export interface SelfTestResult {
  readonly schemaVersion: 1;
  readonly kind: 'self-test';
  readonly ok: boolean;
  readonly generation: number;
  readonly tier: string;
  readonly runtime: string;
  readonly ms: number;
  readonly mechanisms: readonly MechanismResult[];
}

export interface SelfTestOptions {
  readonly host: Host;
  /** Timeout for all mechanisms together, in ms. */
  readonly timeoutMs: number;
  /** Number of clusters to run concurrently. The default is the number of cores, up to 4. */
  readonly parallel?: number;
  /** The mechanisms to test. The default is all installed mechanisms. */
  readonly mechanisms?: readonly string[];
  readonly onProgress?: (result: MechanismResult) => void;
}

/**
 * Runs a small cluster of each plugin and checks that it reaches agreement with the guarantee that it states. A
 * plugin's failure is reported in the result, not thrown.
 */
export async function selfTest(options: SelfTestOptions): Promise<SelfTestResult> {
  const { timeoutMs } = options;
  // A tier or license may allow fewer nodes than a mechanism needs. Its smallest cluster is tested all the same.
  const host = { ...options.host, limits: { ...options.host.limits, byTier: UNLIMITED, byLicense: null } };
  const started = performance.now();
  const deadline = started + timeoutMs;
  const isSlow = (id: string): boolean => host.plugin(id).descriptor.timing === 'synchronous-slots';
  const ids = options.mechanisms ?? host.mechanisms.map(({ id }) => id);
  // Start the slowest mechanisms first, so that they overlap with the others.
  const waiting = [...ids].sort((a, b) => Number(isSlow(b)) - Number(isSlow(a)));
  const results: MechanismResult[] = [];
  // Each lane keeps its worker thread, because starting one costs about as much as testing a mechanism.
  const lane = async (): Promise<void> => {
    const realms = reusableRealmSource(host.parts, DEFAULT_LIMITS);
    const finished = new HyperSyncError(codes.clusterStopped, 'The self-test has finished.');
    for (let id = waiting.shift(); id !== undefined; id = waiting.shift()) {
      const result = await testMechanism({ host, realms, deadline }, id);
      // A failed plugin may have left the worker busy, which must not count against the next one.
      if (!result.ok) await realms.end(finished);
      results.push(result);
      options.onProgress?.(result);
    }
    await realms.end(finished);
  };
  await Promise.all(Array.from({ length: options.parallel ?? Math.min(availableParallelism(), 4) }, lane));
  return {
    schemaVersion: 1,
    kind: 'self-test',
    ok: results.length > 0 && results.every(({ ok }) => ok),
    generation: host.generation,
    tier: host.tier,
    runtime: host.runtimeVersion,
    ms: Math.round(performance.now() - started),
    mechanisms: results.sort((a, b) => (a.mechanism < b.mechanism ? -1 : 1)),
  };
}

interface Lane {
  readonly host: Host;
  readonly realms: RealmSource;
  readonly deadline: number;
}

async function testMechanism(lane: Lane, mechanism: string): Promise<MechanismResult> {
  const started = performance.now();
  const { entry, descriptor } = lane.host.plugin(mechanism);
  const { minNodes, maxNodes } = entry.profile;
  const nodes = Math.max(minNodes, descriptor.faults.minNodes, maxNodes === 1 ? 1 : MIN_NODES);
  const base = { mechanism, version: entry.version, guarantee: descriptor.guarantee, nodes };
  try {
    const decided = await agreement(lane, mechanism, nodes);
    return { ...base, ok: true, decided, ms: elapsedMs(started), error: null };
  } catch (thrown) {
    const { code, message, hint } = errorFrom(thrown);
    return { ...base, ok: false, decided: 0, ms: elapsedMs(started), error: { code, message, hint } };
  }
}

/** Runs one mechanism's check with its configured settings, on a clock that skips the waits between timers. */
async function agreement({ host, realms, deadline }: Lane, mechanism: string, nodes: number): Promise<number> {
  const time = new FastForwardTime();
  let cluster: Cluster | null = null;
  const limit = timeLimit(deadline, mechanism);
  try {
    // The plugin of an older installation is tested at the newest version at which it can serve.
    const newest = Math.min(FEATURE_VERSION, pluginFeatureVersion(host.plugin(mechanism)));
    const featureVersion = Math.max(OLDEST_SERVED_VERSION, newest);
    const forming = startClusterIn(realms, { host, mechanism, nodes, featureVersion, time, purpose: 'diagnosis' });
    // A cluster that starts after the timeout must still be stopped. The race below reports a failed start.
    forming.then((late) => limit.over() && void late.stop({ drainMs: 0 })).catch(() => {});
    cluster = await Promise.race([forming, limit.reached]);
    const started = cluster;
    time.start(() => started.isIdle);
    return await Promise.race([agree(cluster, deadline, host.plugin(mechanism).entry.config), limit.reached]);
  } catch (thrown) {
    throw faultOf(cluster) ?? thrown;
  } finally {
    limit.clear();
    time.stop();
    await cluster?.stop({ drainMs: 0 });
  }
}

/** Returns the fault that stopped a node, if any. It is more informative than the symptom that the check saw. */
function faultOf(cluster: Cluster | null): HyperSyncError | null {
  const ended = cluster?.nodes.map((node) => cluster.fault(node)) ?? [];
  return ended.find((error) => error !== null) ?? null;
}

function remainingMs(deadline: number): number {
  return Math.max(1, deadline - performance.now());
}

function elapsedMs(started: number): number {
  return Math.round(performance.now() - started);
}

interface TimeLimit {
  readonly reached: Promise<never>;
  over(): boolean;
  clear(): void;
}

function timeLimit(deadline: number, mechanism: string): TimeLimit {
  let timer: NodeJS.Timeout | undefined;
  let over = false;
  const reached = new Promise<never>((_, reject) => {
    timer = setTimeout(() => {
      over = true;
      reject(
        new HyperSyncError(
          codes.selfTestTimeout,
          `The self-test timed out before mechanism "${mechanism}" reached agreement.`,
        ),
      );
    }, remainingMs(deadline));
  });
  // The timeout is reported by the races that include this promise, and may fire while none is running.
  reached.catch(() => {});
  return { reached, over: () => over, clear: () => clearTimeout(timer) };
}
