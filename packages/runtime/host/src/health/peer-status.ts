/** @file The one record of what a peer has last announced about its build, its progress and its health. */
import type { Vitals } from '../epoch/messages/vitals.ts';
import type { FeatureSupport, FrontierReport, PeerMessage, Progress, StartHistory } from '../epoch/peer-messages.ts';

/**
 * What one process of a peer has revealed about its build. Nothing carries over to the peer's next process, which may
 * have been rolled back.
 */
interface Build {
  readonly run: number;
  readonly declared?: FeatureSupport;
}

/** The last announcements of one peer. A field is missing until the peer has sent it. */
export interface PeerStatus {
  readonly build?: Build;
  /** `at` is the time of its arrival. */
  readonly progress?: Progress & { readonly at: number };
  readonly starts?: StartHistory;
  readonly frontier?: FrontierReport;
  readonly vitals?: Vitals & { readonly at: number };
}

/** Returns the status after a control message, or the same object if the message says nothing about the build. */
export function withBuild(status: PeerStatus, message: PeerMessage): PeerStatus {
  if (message.t === 'supports') {
    const { run, runtime, plugin } = message;
    return { ...status, build: { run, declared: { runtime, plugin } } };
  }
  const isNewRun = message.t === 'progress' && message.run !== status.build?.run;
  return isNewRun ? { ...status, build: { run: message.run } } : status;
}
