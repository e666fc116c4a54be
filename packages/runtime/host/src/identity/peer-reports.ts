import type { NodeId } from '@hypersync/interface';
import type { IdentityReport } from '../epoch/identity.ts';

/** How long a duplicate counts as running after the last sign of it. It is far above the longest reconnect delay. */
const DUPLICATE_MS = 30_000;
const PROCESSES_KEPT = 8;
/** A peer asks to be dialed only while it is disconnected, so this many requests come from another process. */
const DUPLICATE_CALLS = 4;

/** What precedes a peer's other messages on a connection. */
export interface Introduction {
  /** Empty if the peer does not take part in its epoch. */
  readonly incarnation: string;
  readonly clusterId: string | null;
}

/** Both go into one field of the handshake, because a released node drops a handshake with further fields. */
export function formatIntroduction({ incarnation, clusterId }: Introduction): string {
  return clusterId === null ? incarnation : `${incarnation}@${clusterId}`;
}

export function parseIntroduction(text: string): Introduction {
  const [incarnation = '', clusterId = null] = text.split('@');
  return { incarnation, clusterId };
}

interface Peer {
  report: IdentityReport;
  /** The last processes that have reported, oldest first. */
  processes: readonly string[];
  duplicateUntil: number;
  /** The requests to be dialed since the connection last changed, and whether a report has followed the last. */
  calls: number;
  hasReportedSinceCall: boolean;
}

/** What the peers have last said about their identities. It also notices two processes under one name. */
export class PeerReports {
  readonly introductions = new Map<NodeId, Introduction>();
  readonly #peers = new Map<NodeId, Peer>();
  readonly #now: () => number;

  constructor(now: () => number) {
    this.#now = now;
  }

  /** Returns the last report of a peer, even if it has disconnected since. */
  of(id: NodeId): IdentityReport | undefined {
    return this.#peers.get(id)?.report;
  }

  /** Returns the peers whose last report satisfies the predicate. */
  where(predicate: (report: IdentityReport, id: NodeId) => boolean): readonly NodeId[] {
    return [...this.#peers].filter(([id, { report }]) => predicate(report, id)).map(([id]) => id);
  }

  receive(from: NodeId, report: IdentityReport): void {
    const peer = this.#peers.get(from) ?? {
      report,
      processes: [],
      duplicateUntil: Number.NEGATIVE_INFINITY,
      calls: 0,
      hasReportedSinceCall: true,
    };
    this.#peers.set(from, peer);
    peer.report = report;
    peer.hasReportedSinceCall = true;
    if (peer.processes.at(-1) === report.process) return;

    // A process that has been restarted does not speak again.
    if (peer.processes.includes(report.process)) peer.duplicateUntil = this.#now() + DUPLICATE_MS;
    peer.processes = [...peer.processes, report.process].slice(-PROCESSES_KEPT);
  }

  /** Call when a connected peer seems to ask to be dialed. */
  noteCall(from: NodeId): void {
    const peer = this.#peers.get(from);
    if (peer?.hasReportedSinceCall !== true) return;
    peer.hasReportedSinceCall = false;
    peer.calls++;
    if (peer.calls >= DUPLICATE_CALLS) peer.duplicateUntil = this.#now() + DUPLICATE_MS;
  }

  connectionChanged(id: NodeId): void {
    const peer = this.#peers.get(id);
    if (peer !== undefined) peer.calls = 0;
  }

  isDuplicated(id: NodeId): boolean {
    const peer = this.#peers.get(id);
    return peer !== undefined && this.#now() < peer.duplicateUntil;
  }

  /** Forgets all other peers. */
  retain(ids: readonly NodeId[]): void {
    for (const known of [this.#peers, this.introductions])
      for (const id of known.keys()) if (!ids.includes(id)) known.delete(id);
  }
}
