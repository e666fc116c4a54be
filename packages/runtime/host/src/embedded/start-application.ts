/** @file What a node with an application's state machine does beyond one with the built-in store. */
import { inspect } from 'node:util';
import { codes, HyperSyncError } from '@hypersync/base';
import { NOT_CONNECTED_YET } from '@hypersync/network';
import { isApplicationFault, type StateMachine } from '@hypersync/state';
import type { NodeEvent } from '../epoch/node-event.ts';
import type { Node } from '../node/node.ts';

/** How long a start waits without progress: for a quorum to appear, and for one that it has reached to answer. */
const PATIENCE_MS = { alone: 3000, withQuorum: 15_000 } as const;
const POLL_MS = 20;

const inUse = new WeakSet<StateMachine>();

/**
 * Reserves a state machine for one node, until the returned function is called.
 *
 * @throws HS-2406 if another node uses it.
 */
export function reserveMachine(machine: StateMachine): () => void {
  if (inUse.has(machine))
    throw new HyperSyncError(codes.invalidArgument, 'The state machine belongs to another node, which is running.', {
      hint: 'Register a new object with each node.',
    });
  inUse.add(machine);
  return () => void inUse.delete(machine);
}

/**
 * Waits until a node has applied everything that was committed before, and has compared its state. It gives up when no
 * quorum appears, because the application may be waiting for this call before it starts the next member.
 *
 * @param hasHistory Whether the node has been a member before. If not, it waits for no unreachable peer.
 * @throws HS-2064 or HS-2065 if the node stops because of its state machine.
 */
export async function untilCurrent(node: Node, hasHistory: boolean): Promise<void> {
  let fatal: HyperSyncError | null = null;
  void node.fatalError.then((error) => (fatal = error));
  let last = { progress: '', at: 0 };
  while (node.ended === null && !(await isCurrent(node))) {
    const progress = progressOf(node);
    if (progress !== last.progress) last = { progress, at: performance.now() };
    const isDialing = node.peers.some(({ connected, problem }) => !connected && problem === NOT_CONNECTED_YET);
    if (!hasHistory && !isDialing && !hasQuorum(node)) return;
    if (performance.now() - last.at > PATIENCE_MS[hasQuorum(node) ? 'withQuorum' : 'alone']) return;
    await node.until(() => node.ended !== null, POLL_MS);
  }
  await Promise.resolve();
  if (fatal !== null) throw fatal;
}

/** Whether the node reaches enough members to commit, or would with a state of its own. */
function hasQuorum(node: Node): boolean {
  if (!node.isMember) return node.peers.length > 0 && node.peers.every(({ connected }) => connected);
  const { members, mayStillFail } = node.health;
  return mayStillFail >= 0 || members.every(({ state }) => state !== 'unreachable');
}

/** Returns a text that changes while the node replays or fetches its state. */
function progressOf(node: Node): string {
  return `${node.isMember && `${node.epoch.number} ${node.member.state.applied}`} ${node.stateTransfer?.bytes}`;
}

async function isCurrent(node: Node): Promise<boolean> {
  if (!node.isMember || !node.member.kind.hasLog) return node.isMember;
  if (!node.isReady) return false;
  try {
    await node.readBarrier();
    await node.integrity.safeguard.compareApplication();
    return node.isReady;
  } catch (thrown) {
    if (isApplicationFault(thrown)) throw thrown;
    return false;
  }
}

/** Prints the events that an application must not miss as warnings of the process. */
export function warnOfApplication(event: NodeEvent): void {
  const warn = (message: string, detail?: string): void =>
    process.emitWarning(message, { type: 'HyperSyncWarning', ...(detail !== undefined && { detail }) });
  if (event.type === 'state-damaged' && event.finding.file === null) warn(event.finding.problem);
  if (event.type !== 'node-failed' && event.type !== 'migration-failed') return;
  const { code, message, hint, cause } = event.error;
  if (event.type === 'migration-failed' || code === codes.applicationMismatch) warn(`${code}: ${message} ${hint}`);
  else if (code === codes.applicationFailed) warn(`${code}: ${message}`, cause === undefined ? hint : inspect(cause));
}
