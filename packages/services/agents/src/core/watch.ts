/** @file Reports the agents that arrive and leave. */
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { errorFrom, LIMITS } from '@hypersync/base';
import type { AgentHost } from './agent-host.ts';
import type { Network } from './network.ts';
import type { AgentInfo, AgentWatchOptions } from './types.ts';

type Roster = ReadonlyMap<string, AgentInfo>;

/** The pause after a listing, as a multiple of the time that it took. It bounds the load that a watch causes. */
const PAUSE_PER_LISTING = 4;
const MAX_PAUSE_MS = 5000;

/**
 * Yields the differences between one listing of the agents and the next. A notice only prompts a listing, so a lost
 * notice or a crashed gateway cannot leave the watcher wrong, and nothing queues up for a slow one.
 */
export async function* watchPresence(
  host: AgentHost,
  network: Network,
  { capability, signal }: AgentWatchOptions,
): AsyncGenerator<AgentInfo, void> {
  const ended = AbortSignal.any(signal === undefined ? [host.closing] : [host.closing, signal]);
  if (ended.aborted) return;
  let changed = Promise.withResolvers<void>();
  const wake = (): void => changed.resolve();
  using following = new DisposableStack();
  following.use(network.follow(wake));
  ended.addEventListener('abort', wake);
  following.defer(() => ended.removeEventListener('abort', wake));

  for (let known: Roster = new Map(); !ended.aborted; await changed.promise) {
    changed = Promise.withResolvers();
    const startedAt = performance.now();
    const roster = await list(network, capability, known).catch((thrown: unknown) => {
      if (!ended.aborted) host.settings.onError(errorFrom(thrown));
      return known;
    });
    const pauseMs = Math.min(PAUSE_PER_LISTING * (performance.now() - startedAt), MAX_PAUSE_MS);
    for (const agent of differences(known, roster)) {
      if (ended.aborted) return;
      yield agent;
    }
    known = roster;
    // It rejects only when the watch ends.
    await sleep(pauseMs, undefined, { signal: ended }).catch(() => undefined);
  }
}

/** Lists the online agents. Those of a gateway that is online but does not answer stay as they were known. */
async function list(network: Network, capability: string | undefined, known: Roster): Promise<Roster> {
  const roster = new Map<string, AgentInfo>();
  const silent = new Set<string>();
  let after: string | undefined;
  do {
    const page = await network.find({ capability, after, limit: LIMITS.agentPageSize });
    for (const agent of page.agents) roster.set(agent.id, agent);
    for (const gateway of page.unreachable) silent.add(gateway);
    after = page.next ?? undefined;
    // In one process a page needs no I/O, so a long listing would block everything else.
    if (after !== undefined) await nextTurn();
  } while (after !== undefined);
  for (const agent of known.values())
    if (silent.has(agent.gateway) && !roster.has(agent.id)) roster.set(agent.id, agent);
  return roster;
}

function* differences(before: Roster, after: Roster): Generator<AgentInfo> {
  for (const agent of before.values()) if (!isSame(agent, after.get(agent.id))) yield { ...agent, presence: 'offline' };
  for (const agent of after.values()) if (!isSame(agent, before.get(agent.id))) yield { ...agent };
}

const isSame = (a: AgentInfo, b: AgentInfo | undefined): boolean =>
  a.gateway === b?.gateway && a.capabilities.join() === b.capabilities.join() && a.groups.join() === b.groups.join();
