import type { Lane, NodeId } from '@hypersync/interface';
import type { Transport, TransportHandlers } from '@hypersync/network';
import { MechanismClock } from '../driver/mechanism-clock.ts';
import type { Epoch } from '../epoch/epoch.ts';
import { encodePeerMessage, PEER_CHANNEL, type PeerMessage } from '../epoch/peer-messages.ts';
import { Congestion } from '../primitives/congestion.ts';
import type { Time } from '../primitives/time.ts';
import { RepairGate } from './repair-gate.ts';

/** A queue this short may hold only the small messages of the current step. */
const SMALL_MESSAGES_BYTES = 4096;

/** The connections through which a transfer reaches the peers. */
export interface TransferPeers {
  readonly send: (to: NodeId, message: PeerMessage) => boolean;
  readonly connected: () => readonly NodeId[];
  /** Returns a number that changes while a large message from the peer is arriving. */
  readonly progress: (from: NodeId) => number;
}

/** Sends the host's own messages to peers, and tracks how large messages progress. */
export class Links implements TransferPeers {
  readonly #transport: () => Transport | null;
  readonly congestion = new Congestion();
  readonly clock: MechanismClock;
  readonly repairs: RepairGate;

  constructor(self: NodeId, time: Time, transport: () => Transport | null) {
    this.#transport = transport;
    this.clock = new MechanismClock(self, time);
    this.repairs = new RepairGate(time, (to) => this.#isSendingTo(to));
  }

  send(to: NodeId, message: PeerMessage, lane: Lane = laneOf(message)): boolean {
    return this.#transport()?.send(to, PEER_CHANNEL, encodePeerMessage(message), lane) ?? false;
  }

  connected(): NodeId[] {
    const peers = this.#transport()?.peers() ?? [];
    return peers.flatMap((peer) => (peer.connected && !peer.suspected ? peer.id : []));
  }

  progress(from: NodeId): number {
    return this.#transport()?.bulkProgress?.(from) ?? 0;
  }

  /** Returns the transport's handlers for slow links. */
  createHandlers(currentEpoch: () => Epoch | undefined): Pick<TransportHandlers, 'congestion'> {
    return {
      congestion: (congested) => this.#onCongestion(congested, currentEpoch()?.members ?? []),
    };
  }

  #onCongestion(congested: readonly NodeId[], members: readonly { readonly id: NodeId }[]): void {
    this.congestion.update(congested);
    this.clock.update(congested, members);
    this.repairs.update(congested);
  }

  #isSendingTo(to: NodeId): boolean {
    const peers = this.#transport()?.peers() ?? [];
    return peers.some(({ id, queued }) => id === to && queued > SMALL_MESSAGES_BYTES);
  }
}

function laneOf({ t }: PeerMessage): Lane {
  return t === 'part' || t === 'blob' ? 'bulk' : 'control';
}
