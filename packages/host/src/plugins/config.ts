import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { BorderWriter, decodeProblems, encodeConfig, type ConfigProblem } from '@hypersync/interface';
import { DEFAULT_LIMITS, type Realm } from '../sandbox/plugin-worker.ts';
import type { AdmittedPlugin } from './admission.ts';
import type { Host } from './host.ts';
import { realmSource } from './realms.ts';

/** What the configuration of a mechanism consists of. */
export type PlainConfig = Readonly<Record<string, string | number | boolean>>;

/** Throws HS-2015 for a value that no configuration file could hold. */
export function plainConfig(config: Readonly<Record<string, unknown>>): PlainConfig {
  for (const [key, value] of Object.entries(config)) {
    if (typeof value === 'string' || typeof value === 'boolean' || Number.isFinite(value)) continue;
    throw new HyperSyncError(
      codes.invalidMechanismConfig,
      `The configuration has a ${typeof value} under ${key}, which is no plain value.`,
    );
  }
  return config as PlainConfig;
}

/** Asks the plugin itself. Throws HS-2015 with every key that it refuses. */
export async function checkConfig(
  plugin: AdmittedPlugin,
  realm: Realm,
  config: PlainConfig,
  nodes: number,
): Promise<void> {
  const writer = new BorderWriter(1024 * 1024);
  encodeConfig(writer, config, nodes);
  const problems = decodeProblems(await realm.call('validateConfig', writer.written()));
  if (problems.length === 0) return;
  const lines = problems.map(({ key, allowed, reason }) => `${key}: allowed is ${allowed} (${reason})`);
  throw new HyperSyncError(
    codes.invalidMechanismConfig,
    `${plugin.id} refuses its configuration. ${lines.join('; ')}.`,
    {
      details: { mechanism: plugin.id, problems },
    },
  );
}

/** Questions to the plugins of one host that are open at once. */
const MOST_OPEN = 8;

interface Queue {
  open: number;
  last: Promise<unknown>;
}

const queues = new WeakMap<Host, Queue>();

/**
 * What the plugin itself says against a configuration (over its defaults) for so many nodes; empty for nothing. Asked in a
 * realm that lives no longer than the question. Throws HS-2012 for what is not installed, HS-2007 to HS-2011, HS-2305 where many wait.
 */
export async function judgeConfig(
  host: Host,
  mechanism: string,
  config: Readonly<Record<string, unknown>>,
  nodes: number,
): Promise<readonly ConfigProblem[]> {
  const plugin = host.plugin(mechanism);
  return inTurn(host, () => ask(host, plugin, config, nodes));
}

/** One after the other: each question has a thread, with memory for a whole mechanism. */
function inTurn<T>(host: Host, question: () => Promise<T>): Promise<T> {
  const queue = queues.get(host) ?? { open: 0, last: Promise.resolve() };
  queues.set(host, queue);
  if (queue.open === MOST_OPEN)
    throw new HyperSyncError(codes.rateLimited, `${MOST_OPEN} configurations wait to be judged already.`);
  queue.open++;
  const answer = queue.last.then(question).finally(() => queue.open--);
  queue.last = answer.catch(() => {});
  return answer;
}

async function ask(
  host: Host,
  plugin: AdmittedPlugin,
  config: Readonly<Record<string, unknown>>,
  nodes: number,
): Promise<readonly ConfigProblem[]> {
  const realm = await realmSource(host.parts, DEFAULT_LIMITS, 'per-node').open(plugin);
  try {
    await checkConfig(plugin, realm, plainConfig({ ...plugin.entry.config, ...config }), nodes);
    return [];
  } catch (error) {
    if (!isHyperSyncError(error) || error.code !== codes.invalidMechanismConfig) throw error;
    return (error.details['problems'] ?? []) as readonly ConfigProblem[];
  } finally {
    await realm.release(new HyperSyncError(codes.clusterStopped, 'The question was answered.'));
  }
}
