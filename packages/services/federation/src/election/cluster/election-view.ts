import { anyText, flag, nullable, number, oneOf, optional, type Fields } from '@hypersync/base/shape';
import type { Client, Entry } from '@hypersync/client';
import { isContender } from '@hypersync/kv-model';
import type { Candidate } from '../../protocol/messages.ts';
import { ENGINE_STATES, type EngineState } from '../../protocol/workload.ts';
import { decode, type EnvironmentKeys } from './keys.ts';

/** The part of a registration that changes while the agent runs. */
export interface CandidateState {
  readonly engine?: EngineState | undefined;
  /** Whether the agent is first in the queue, but waits until a leader whose key was removed must have stopped. */
  readonly isWaiting?: boolean | undefined;
  /** The fencing token of the leadership that the agent's application has recently given up. */
  readonly resignedTerm?: number | undefined;
  /** The ID of the pending switchover to this agent. It shows that the agent was running after the request. */
  readonly acceptedSwitchover?: string | undefined;
}

/** What an agent publishes about itself, both as a candidate and in the queue of the lock. */
export interface Registration extends Candidate, CandidateState {
  readonly address: string | null;
  readonly instanceId: string;
  readonly ttlSeconds: number;
}

/** An entry in the queue of the lock. */
export interface Contender {
  readonly key: string;
  readonly fencingToken: number;
  /** Undefined if the value was not written by an agent. */
  readonly agent: Registration | undefined;
}

/** A request that one agent should lead. The agent deletes the request once it leads. */
export interface Switchover {
  readonly id: string;
  readonly instanceId: string;
}

/** The election of an environment at one revision. */
export interface ElectionView {
  readonly revision: number;
  readonly candidates: readonly Registration[];
  /** The holder of the lock, followed by those that wait for it. */
  readonly queue: readonly Contender[];
  /** The keys of the processes that ask for a node ID in use. */
  readonly claims: readonly string[];
  readonly switchover: Switchover | undefined;
}

const REGISTRATION: Fields<Registration> = {
  nodeId: anyText,
  instanceId: anyText,
  address: nullable(anyText),
  preferred: flag,
  priority: number,
  epoch: number,
  ttlSeconds: number,
  engine: optional(oneOf(...ENGINE_STATES)),
  isWaiting: optional(flag),
  resignedTerm: optional(number),
  acceptedSwitchover: optional(anyText),
};
const SWITCHOVER: Fields<Switchover> = { id: anyText, instanceId: anyText };

/** Decodes a registration, or returns undefined if the value was not written by an agent. */
export function registrationIn(entry: Entry): Registration | undefined {
  return decode<Registration>(entry, REGISTRATION);
}

/** Reads an environment's election in one request. */
export async function readElection(client: Client, keys: EnvironmentKeys): Promise<ElectionView> {
  const { entries, revision } = await client.kv.list(keys.election);
  const leased = entries.filter(({ lease }) => lease !== 0);
  const under = (prefix: string): Entry[] => leased.filter(({ key }) => key.text().startsWith(prefix));
  const candidates = under(keys.candidates).flatMap((entry) => registrationIn(entry) ?? []);
  const prefix = `${keys.lock}/`;
  const contenders = under(prefix).filter(({ key, lease }) => isContender(key.bytes.subarray(prefix.length), lease));
  const queue = contenders.map((entry): Contender => {
    const queued = registrationIn(entry);
    // Only the candidate's own key is kept up to date.
    const current = candidates.find(({ instanceId }) => instanceId === queued?.instanceId);
    return { key: entry.key.text(), fencingToken: entry.createRevision, agent: current ?? queued };
  });
  const request = leased.find(({ key }) => key.text() === keys.switchover);
  return {
    revision,
    candidates,
    queue: queue.sort((a, b) => a.fencingToken - b.fencingToken),
    claims: under(keys.claims).map(({ key }) => key.text()),
    switchover: request && decode<Switchover>(request, SWITCHOVER),
  };
}

/** Returns the holder of the lock, unless it may not act yet. */
export function leaderIn({ queue: [head] }: ElectionView): Contender | undefined {
  return head?.agent?.isWaiting === true ? undefined : head;
}
