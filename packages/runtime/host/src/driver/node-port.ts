import type { HyperSyncError } from '@hypersync/base';
import type { Decision, Install, Lane, Membership, Misbehaviour, NodeId, Sealed, Status } from '@hypersync/interface';
import type { Work } from '@hypersync/state';

/** The driver's outputs. They are called in the order given at `NodeDriver`. */
export interface NodePort {
  /**
   * Called first. If it returns a promise, no effect of the step is carried out, and no step runs, until that resolves.
   * With a snapshot to install, it is called only when all earlier decisions have been delivered.
   */
  prepare?(install: Install | null): Promise<void> | null;
  /** Sends to one node, or to all other members if `to` is `all`. */
  send(to: NodeId, bytes: Uint8Array, lane: Lane): void;
  /**
   * Delivers the next decision, or returns the work that does. Throwing, for example on a decision out of order, stops
   * the driver.
   */
  deliver(decision: Decision): Work | void;
  install(snapshot: Install): void;
  evidence(report: Misbehaviour): void;
  sealed(end: Sealed): void;
  /** Called when the role, leader, term or readiness has changed. */
  status(status: Status): void;
  /**
   * Called after every step and every later slice of its deliveries, so that waiting callers can recheck their
   * conditions.
   */
  stepped(): void;
  /** Reports the members that the mechanism now counts on (mechanisms with `joint` membership changes). */
  membership(membership: Membership): void;
  failed(error: HyperSyncError): void;
}
