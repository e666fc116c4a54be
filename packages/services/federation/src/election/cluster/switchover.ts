import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { codes, HyperSyncError } from '@hypersync/base';
import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import { checkOptions, type OptionRules } from '@hypersync/base/options';
import { compare, op, type Client } from '@hypersync/client';
import { abortable } from '@hypersync/client/abort';
import { refuseEmptyNames } from '../../protocol/empty-names.ts';
import type { SwitchoverRequest } from '../../protocol/messages.ts';
import { leaderIn, readElection, type ElectionView, type Registration, type Switchover } from './election-view.ts';
import { keysOf } from './keys.ts';
import { lacksEngine } from './succession.ts';

const onRevokeFailed = bestEffortErrorHandler('Withdrawing a switchover');

/** The result of a completed switchover. */
export interface SwitchoverResult {
  /** The leader when the request was made. */
  readonly previous: string | null;
  readonly leader: string;
  readonly fencingToken: number;
}

const POLL_MS = 100;
const WITHDRAW_TIMEOUT_MS = 2000;

/**
 * Hands a `consensus-lease` leadership to one agent, and resolves when that agent leads. The leader resigns only after
 * the agent has accepted the request and is next in the queue. Aborting `signal` withdraws the request.
 * @throws HS-2523 if the agent cannot take over, or another switchover is in progress.
 */
export async function switchOver(
  client: Client,
  request: SwitchoverRequest,
  signal?: AbortSignal,
): Promise<SwitchoverResult> {
  checkOptions('switchOver', request, { environment: 'string', nodeId: 'string' } satisfies OptionRules<
    typeof request
  >);
  refuseEmptyNames('switchOver', request);
  const { environment, nodeId } = request;
  const keys = keysOf(environment);
  const read = (): Promise<ElectionView> => abortable(readElection(client, keys), signal);
  const before = await read();
  const { instanceId, ttlSeconds } = findTarget(before, request);
  const switchover: Switchover = { id: randomUUID(), instanceId };
  const lease = await client.leases.grant(ttlSeconds);
  try {
    const isFree = compare.lease(keys.switchover, '=', 0);
    const { succeeded } = await client.kv
      .txn()
      .if(isFree)
      .success(op.put(keys.switchover, switchover, { lease }))
      .commit();
    if (!succeeded)
      throw refusal(`Another switchover of environment "${environment}" is in progress.`, 'Wait until it has ended.');
    for (;;) {
      await abortable(sleep(POLL_MS), signal);
      const view = await read();
      const leader = leaderIn(view);
      const isPending = view.switchover?.id === switchover.id;
      if (!isPending && leader?.agent?.instanceId === instanceId)
        return { previous: leaderIn(before)?.agent?.nodeId ?? null, leader: nodeId, fencingToken: leader.fencingToken };
      if (findTarget(view, request).instanceId !== instanceId || !isPending)
        throw refusal(`The switchover to agent "${nodeId}" was interrupted.`, "Check the agent's log, and try again.");
    }
  } finally {
    await lease.revoke({ timeoutMs: WITHDRAW_TIMEOUT_MS }).catch(onRevokeFailed);
  }
}

function findTarget(view: ElectionView, { environment, nodeId }: SwitchoverRequest): Registration {
  const target = view.candidates.find((candidate) => candidate.nodeId === nodeId);
  if (target === undefined) {
    const message = `Agent ${JSON.stringify(nodeId)} is not a running candidate of environment "${environment}".`;
    throw new HyperSyncError(codes.switchoverRefused, message);
  }
  if (lacksEngine(target, view))
    throw refusal(`The container engine of agent "${nodeId}" is unavailable.`, 'Start it, or choose another agent.');
  return target;
}

function refusal(message: string, hint: string): HyperSyncError {
  return new HyperSyncError(codes.switchoverRefused, message, { hint });
}
