import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { isApplicationFault } from '@hypersync/state';
import { isLogLost } from '../datadir/recovery-steps.ts';
import { canReadmit } from '../datadir/set-aside.ts';
import type { Epoch } from '../epoch/epoch.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import type { EpochManagerEvents, NodeDeps } from './deps.ts';
import type { LifecycleRunner } from './lifecycle-runner.ts';
import type { NodeState } from './node-state.ts';
import type { Supervisor } from './supervisor.ts';

/** How often the application's code may fail at one position before the node stops. */
const APPLICATION_ATTEMPTS = 3;

/** The part of a node that has broken an invariant. */
type FaultSource = 'mechanism' | 'store' | 'lifecycle';

interface FailingNode {
  readonly runner: Pick<LifecycleRunner, 'dispatch'>;
  readonly supervisor: Supervisor;
  readonly state: Pick<NodeState, 'invalidate'>;
  readonly current: () => EpochMember | null;
  readonly previous: () => EpochMember | null;
}

/**
 * Reports a node's failures and decides what follows. A failed mechanism restarts. A broken invariant stops the node
 * until its process ends, because a restart would hide a bug that can lose or corrupt data. So does an application's
 * state machine that does not fit the cluster, or that fails again after its state has been restored.
 */
export class Failures {
  readonly #deps: NodeDeps;
  readonly #events: EpochManagerEvents;
  readonly #node: FailingNode;
  readonly #stopped = Promise.withResolvers<HyperSyncError>();
  #fatal: HyperSyncError | null = null;
  #applicationFaults = { position: '', count: 0 };

  constructor(deps: NodeDeps, events: EpochManagerEvents, node: FailingNode) {
    this.#deps = deps;
    this.#events = events;
    this.#node = node;
  }

  /** Why the node has stopped until its process ends; null if it has not. */
  get fatal(): HyperSyncError | null {
    return this.#fatal;
  }

  get whenFatal(): Promise<HyperSyncError> {
    return this.#stopped.promise;
  }

  /** Starts a member's mechanism, unless an invariant was broken while the member was loading. */
  async run(member: EpochMember): Promise<void> {
    if (this.#fatal !== null) return member.retire(this.#fatal);
    try {
      await member.run();
    } catch (thrown) {
      const error = errorFrom(thrown);
      if (error.code === codes.invariantBroken) this.#stop(member, error);
      // The peers may object to the node's data while the node starts. The node then stays up, so that it can rejoin or
      // explain why it cannot.
      if (this.#fatal === null && member.isRetired) return;
      throw this.#fatal ?? thrown;
    }
  }

  /** Handles a failure outside a running mechanism. */
  readonly report = (thrown: unknown): void => {
    const error = errorFrom(thrown);
    if (this.#countAsFatal(error)) this.#stop(this.#node.current(), error);
    else this.#emit(error);
  };

  /** Handles a broken invariant of the lifecycle's state machine. */
  onLifecycleFailed(error: HyperSyncError): void {
    this.#stop(this.#node.current(), error, 'lifecycle');
  }

  /** Handles a failure that has ended a member's mechanism. */
  onMemberFailed(member: EpochMember, thrown: unknown): void {
    const error = errorFrom(thrown);
    if (this.#countAsFatal(error)) return this.#stop(member, error);
    if (member !== this.#node.current()) return;
    if (isApplicationFault(error)) this.#node.state.invalidate();
    this.#emit(error);
    this.#node.runner.dispatch({ kind: 'mechanism-changed' });
    if (this.mustRejoinAfter(error, member.genesis.epoch)) this.#node.runner.dispatch({ kind: 'votes-lost' });
    else if (this.#deps.autoRestart) this.#node.supervisor.scheduleRestart(member);
  }

  /** Whether an error shows that the log is lost, and the cluster can readmit the node without it. */
  mustRejoinAfter(thrown: unknown, epoch: Epoch): boolean {
    return this.#deps.identity?.rejoins === true && canReadmit(epoch) && isLogLost(thrown);
  }

  /** Counts a failure, and returns whether another attempt is pointless or harmful. */
  #countAsFatal(error: HyperSyncError): boolean {
    if (error.code !== codes.applicationFailed)
      return error.code === codes.invariantBroken || error.code === codes.applicationMismatch;
    const member = this.#node.current();
    const position = `${member?.genesis.epoch.number} ${member?.state.applied}`;
    const count = position === this.#applicationFaults.position ? this.#applicationFaults.count + 1 : 1;
    this.#applicationFaults = { position, count };
    return count >= APPLICATION_ATTEMPTS;
  }

  #stop(failed: EpochMember | null, cause: HyperSyncError, source = sourceOf(cause)): void {
    if (this.#fatal !== null) return;
    const { supervisor, current, previous, runner } = this.#node;
    const isOfApplication = cause.code === codes.applicationFailed || cause.code === codes.applicationMismatch;
    const fatal = isOfApplication ? cause : this.#describe(failed, cause, source);
    this.#fatal = fatal;
    void supervisor.stop();
    for (const member of [current(), previous()]) member?.retire(fatal).catch(this.report);
    // Clients get a code that makes them try another member.
    const stopped = `Node "${this.#deps.self}" has stopped with ${fatal.code}.`;
    const error = isOfApplication
      ? new HyperSyncError(codes.nodeNotRunning, `${stopped} ${fatal.message}`, { hint: fatal.hint, cause: fatal })
      : new HyperSyncError(codes.nodeNotRunning, stopped);
    runner.dispatch({ kind: 'failed', error });
    this.#emit(fatal);
    runner.dispatch({ kind: 'mechanism-changed' });
    this.#stopped.resolve(fatal);
  }

  #describe(failed: EpochMember | null, cause: HyperSyncError, source: FaultSource): HyperSyncError {
    const { self: node, bootstrap } = this.#deps;
    const { number: epoch, mechanism } = (failed?.genesis ?? bootstrap).epoch;
    const who = `Node "${node}", running ${mechanism} in epoch ${epoch},`;
    const message = `${who} has stopped because of a fault in its ${source}. ${cause.message}`;
    return new HyperSyncError(cause.code, message, { details: { node, mechanism, epoch, source }, cause });
  }

  #emit(error: HyperSyncError): void {
    this.#events.emit({ type: 'node-failed', node: this.#deps.self, error });
    this.#events.notifier.notify();
  }
}

function sourceOf(cause: HyperSyncError): FaultSource {
  return 'plugin' in cause.details ? 'mechanism' : 'store';
}
