import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import type { ConfigProblem } from '@hypersync/interface';
import type { AdmittedPlugin } from './admission.ts';
import { checkConfig, plainConfig } from './config.ts';
import type { Host } from './host.ts';
import { DEFAULT_LIMITS } from '../sandbox/plugin-worker.ts';
import { realmSource } from './realms.ts';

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
