import { codes, HyperSyncError } from '@hypersync/base';
import { AbiWriter, currentSettings, decodeProblems, encodeConfig, type ConfigProblem } from '@hypersync/interface';
import { DEFAULT_LIMITS, type Realm } from '@hypersync/sandbox';
import { canonicalSettings } from '@hypersync/settings';
import type { AdmittedPlugin } from './admission.ts';
import type { Host } from './host.ts';
import { realmSource } from './realms.ts';

/** A mechanism's configuration: a flat map of scalar values. */
export type PlainConfig = Readonly<Record<string, string | number | boolean>>;

/**
 * Checks that a configuration contains only scalar values.
 *
 * @throws HS-2015 if it does not.
 */
export function plainConfig(config: Readonly<Record<string, unknown>>): PlainConfig {
  for (const [key, value] of Object.entries(config)) {
    if (typeof value === 'string' || typeof value === 'boolean' || Number.isFinite(value)) continue;
    throw new HyperSyncError(
      codes.invalidMechanismConfig,
      `The setting "${key}" must be a string, a finite number or a boolean, but has an unsupported value of type ${typeof value}.`,
    );
  }
  return config as PlainConfig;
}

/**
 * Has the plugin validate a configuration.
 *
 * @throws HS-2015, listing every rejected setting.
 */
export async function checkConfig(
  plugin: AdmittedPlugin,
  realm: Realm,
  config: PlainConfig,
  nodes: number,
): Promise<void> {
  refuseProblems(plugin.id, await configProblems(realm, config, nodes));
}

/** Like {@link validateMechanismConfig}, but throws HS-2015 if there is a problem. */
export async function requireValidConfig(...request: Parameters<typeof validateMechanismConfig>): Promise<void> {
  refuseProblems(request[1], await validateMechanismConfig(...request));
}

function refuseProblems(mechanism: string, problems: readonly ConfigProblem[]): void {
  if (problems.length === 0) return;
  const lines = problems.map(({ key, allowed, reason }) => `${key}: expected ${allowed} (${reason})`);
  throw new HyperSyncError(
    codes.invalidMechanismConfig,
    `Mechanism "${mechanism}" rejects its configuration: ${lines.join('; ')}.`,
    {
      details: { mechanism, problems },
    },
  );
}

/** Limit on pending validations per host. */
const MAX_PENDING = 8;

interface Queue {
  /** The validations that are running or waiting. */
  pending: number;
  /** Resolves when the newest validation has ended. */
  last: Promise<unknown>;
}

/**
 * The queue of each host. `Host` is a released interface that any object may implement, so it has no field for the
 * queue. The map is weak so that a queue does not keep its host, with the bytes of all plugins, in memory.
 */
const queues = new WeakMap<Host, Queue>();

/**
 * Has a plugin validate a configuration, applied over its defaults, for a cluster of the given size. The plugin runs in
 * a temporary sandbox.
 *
 * @returns The problems found; empty if the configuration is valid.
 * @throws HS-2012 if the mechanism is not installed.
 * @throws HS-2007 to HS-2011 if the plugin fails.
 * @throws HS-2305 if too many validations are pending.
 */
export async function validateMechanismConfig(
  host: Host,
  mechanism: string,
  config: Readonly<Record<string, unknown>>,
  nodes: number,
): Promise<readonly ConfigProblem[]> {
  const plugin = host.plugin(mechanism);
  const settings = currentSettings(plugin.descriptor, canonicalSettings(config));
  const complete = plainConfig({ ...plugin.entry.config, ...settings });
  return inTemporaryRealm(host, plugin, (realm) => configProblems(realm, complete, nodes));
}

/** Runs `work` with a sandbox of its own. Rejects as `validateMechanismConfig` does. */
export function inTemporaryRealm<T>(
  host: Host,
  plugin: AdmittedPlugin,
  work: (realm: Realm) => Promise<T>,
): Promise<T> {
  return enqueue(host, async () => {
    const realm = await realmSource(host.parts, DEFAULT_LIMITS, 'per-node').open(plugin);
    try {
      return await work(realm);
    } finally {
      await realm.release(new HyperSyncError(codes.clusterStopped, 'The configuration check has finished.'));
    }
  });
}

/** Runs validations one at a time, because each needs a worker thread with enough memory for a whole mechanism. */
function enqueue<T>(host: Host, task: () => Promise<T>): Promise<T> {
  const queue = queues.get(host) ?? { pending: 0, last: Promise.resolve() };
  queues.set(host, queue);
  if (queue.pending === MAX_PENDING) {
    const message = `Too many configuration checks are pending (limit: ${MAX_PENDING}).`;
    return Promise.reject(new HyperSyncError(codes.rateLimited, message));
  }
  queue.pending++;
  const answer = queue.last.then(task).finally(() => queue.pending--);
  // The caller gets the error through `answer`. The next task only needs to wait for this one.
  queue.last = answer.catch(() => {});
  return answer;
}

/** Returns the mechanism's objections to a configuration. */
export async function configProblems(
  realm: Realm,
  config: Readonly<Record<string, unknown>>,
  nodes: number,
): Promise<readonly ConfigProblem[]> {
  const writer = new AbiWriter(1024 * 1024);
  encodeConfig(writer, config, nodes);
  return decodeProblems(await realm.call('validateConfig', writer.written()));
}
