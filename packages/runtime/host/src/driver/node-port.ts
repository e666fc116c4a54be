import type { HyperSyncError } from '@hypersync/base';
import type { Decision, Install, Lane, Membership, Misbehaviour, NodeId, Sealed, Status } from '@hypersync/interface';

/** The driver's outputs. They are called in the order given at `NodeDriver`. */
export interface NodePort {
  /**
   * Called first. If it returns a promise, no effect of the step is carried out, and no step runs, until that resolves.
   */
  prepare?(install: Install | null): Promise<void> | null;
  /** Sends to one node, or to all other members if `to` is `all`. */
  send(to: NodeId, bytes: Uint8Array, lane: Lane): void;
  /** Delivers the next decision. Throwing, for example on a decision out of order, stops the driver. */
  deliver(decision: Decision): void;
  install(snapshot: Install): void;
  evidence(report: Misbehaviour): void;
  sealed(end: Sealed): void;
  /** Called when the role, leader, term or readiness has changed. */
  status(status: Status): void;
  /** Called after every step, so that waiting callers can recheck their conditions. */
  stepped(): void;
  /** Reports the members that the mechanism now counts on (mechanisms with `joint` membership changes). */
  membership(membership: Membership): void;
  failed(error: HyperSyncError): void;
}
