/**
 * @file The network between simulated hosts. It follows the rules of the gRPC transport that a node can observe: who
 * dials, who is refused and in which words, when a peer is suspected, and that messages are lost only with their
 * connection. A host's name is its address.
 */
import { codes, type Random } from '@hypersync/base';
import { SUSPECT_PHI, type Lane, type NodeId } from '@hypersync/interface';
import { NOT_CONNECTED_YET } from '@hypersync/network';
import type { HandshakeMessage, PeerAddress, PeerState, Transport, TransportHandlers } from '@hypersync/network';
import { describeDuplicate, type Duplicate } from '../../packages/runtime/network/src/peer/duplicate.ts';
import { describeNonMember } from '../../packages/runtime/network/src/peer/non-member.ts';
import { retryDelay } from '../../packages/runtime/network/src/primitives/backoff.ts';
import type { Simulation } from './simulation.ts';

/** The silence after which the failure detector suspects a peer, and after which the connection times out. */
const SUSPECT_MS = 2500;
const TIMEOUT_MS = 10_000;
/** How long a call waits for a host that does not answer, and the least delay of a request to dial back. */
const CALL_MS = 5000;
const DIAL_BACK_MS = 250;
const HEARTBEAT_MS = 1000;
const TIMED_OUT = 'the connection timed out';

/** What is wrong with the path from one host to another: it resets connections, drops packets or delays them. */
export type PathFault = 'reset' | 'silent' | { readonly delayMs: number };

/** One direction of a connection. Like TCP, it delivers in order, and holds back what a silent path does not carry. */
interface Stream {
  readonly from: Link;
  readonly to: Link;
  readonly arrivals: Record<Lane, number>;
  readonly greetings: Record<Lane, HandshakeMessage | null>;
  readonly held: (() => void)[];
  /** When the path became silent; null while it carries packets. */
  silentSince: number | null;
}

/** What one end knows of a peer. */
interface Link {
  readonly end: End;
  peer: PeerAddress;
  /** The address that the peer has named, while it is used in place of the known one. */
  movedTo: string | null;
  outgoing: Stream | null;
  incoming: Stream | null;
  problem: string | null;
  isHeard: boolean;
  isSuspected: boolean;
  dropped: number;
  attempts: number;
  connectedAt: number;
  /** Counts the plans to call the peer. Only the latest is carried out. */
  plans: number;
  /** When each process that has been refused as a duplicate first called. */
  readonly refusedAt: Map<End, number>;
  /** The last result of `stateOf`, for which a node asks at almost every event. */
  shown: { readonly peer: PeerAddress; readonly state: PeerState } | null;
}

/** The transport of one process. */
interface End {
  readonly host: string;
  readonly self: NodeId;
  readonly handlers: TransportHandlers;
  readonly links: Map<NodeId, Link>;
  epoch: number | undefined;
  clusterId: string | undefined;
}

export class SimulatedNetwork {
  /** For a receiver with a slow link, the bytes per ms. */
  readonly bulkRates = new Map<string, number>();
  /** The delay of every path that is not impaired, beyond that of a local network. */
  latencyMs = 0;
  readonly #simulation: Simulation;
  readonly #random: Random;
  readonly #isPrompt: boolean;
  readonly #ends = new Map<string, End>();
  readonly #faults = new Map<string, PathFault>();
  /** The hosts that have no power, and so do not even refuse a call. */
  readonly #off = new Set<string>();
  readonly #streams = new Set<Stream>();

  /** @param isPrompt Makes a node ask at once to be dialed, so that it is connected as soon as it starts. */
  constructor(simulation: Simulation, random: Random, isPrompt: boolean) {
    this.#isPrompt = isPrompt;
    this.#simulation = simulation;
    this.#random = random;
  }

  get isWhole(): boolean {
    return this.#faults.size === 0;
  }

  open(host: string, self: NodeId, handlers: TransportHandlers): Transport {
    const end: End = { host, self, handlers, links: new Map(), epoch: undefined, clusterId: undefined };
    this.#ends.set(host, end);
    this.#off.delete(host);
    this.#pathsChanged();
    return {
      self,
      connect: (peers, epoch, clusterId) => this.#connect(end, peers, epoch, clusterId),
      send: (to, channel, bytes, lane) => this.#send(end.links.get(to), channel, bytes, lane),
      peers: () => [...end.links.values()].map(stateOf),
      bulkProgress: (from) => {
        const arrival = end.links.get(from)?.incoming?.arrivals.bulk ?? 0;
        return this.bulkRates.has(host) ? Math.min(this.#simulation.clock.now, arrival) : 0;
      },
      close: async () => this.#close(end),
    };
  }

  /** Call before the transport of a host closes, so that its peers get no word of that. */
  cutPower(host: string): void {
    this.#off.add(host);
  }

  /** Impairs the path in one direction. */
  impair(from: string, to: string, fault: PathFault): void {
    this.#faults.set(`${from} ${to}`, fault);
    this.#pathsChanged();
  }

  /** Repairs all paths. The calls that were waiting for their backoff are made at once. */
  heal(): void {
    this.#faults.clear();
    this.#pathsChanged();
    for (const { links } of this.#ends.values()) for (const link of links.values()) this.#planCall(link, 0);
  }

  /** Tells every node that messages to these members are waiting on a slow link. */
  reportCongestion(members: readonly NodeId[]): void {
    for (const { handlers } of this.#ends.values()) handlers.congestion?.(members);
  }

  #connect(end: End, peers: readonly PeerAddress[], epoch?: number, clusterId?: string): void {
    if (!this.#isOpen(end)) return;
    end.epoch = epoch;
    end.clusterId = clusterId;
    for (const [id, link] of end.links) {
      if (peers.some((peer) => peer.id === id)) continue;
      end.links.delete(id);
      this.#hangUp(link);
    }
    for (const peer of peers.filter(({ id }) => id !== end.self)) {
      const known = end.links.get(peer.id);
      if (known === undefined) {
        const link = newLink(end, peer);
        end.links.set(peer.id, link);
        this.#planCall(link, dials(link) || this.#isPrompt ? 0 : this.#backoff(link));
      } else known.peer = peer;
    }
  }

  #close(end: End): void {
    if (!this.#isOpen(end)) return;
    this.#ends.delete(end.host);
    for (const link of end.links.values()) this.#hangUp(link);
    end.links.clear();
  }

  #isOpen(end: End): boolean {
    return this.#ends.get(end.host) === end;
  }

  #isCurrent(link: Link): boolean {
    return link.end.links.get(link.peer.id) === link;
  }

  #faultOf(from: string, to: string): PathFault | undefined {
    if (this.#off.size > 0 && (this.#off.has(from) || this.#off.has(to))) return 'silent';
    return this.#faults.size === 0 ? undefined : this.#faults.get(`${from} ${to}`);
  }

  /** Draws the time that a packet takes, in microseconds. */
  #latency(from: string, to: string): number {
    const fault = this.#faultOf(from, to);
    return this.#simulation.delay('message') + 1000 * (typeof fault === 'object' ? fault.delayMs : this.latencyMs);
  }

  #send(link: Link | undefined, channel: number, bytes: Uint8Array, lane: Lane): boolean {
    if (link === undefined) return false;
    const { outgoing: stream, end } = link;
    if (stream === null) {
      link.dropped++;
      return false;
    }
    const greeting = end.handlers.greeting?.() ?? null;
    const message = { channel, bytes };
    const messages = greeting !== null && greeting !== stream.greetings[lane] ? [greeting, message] : [message];
    stream.greetings[lane] = greeting;
    this.#simulation.work.messages++;
    this.#simulation.work.bytes += bytes.length;
    this.#carry(stream, lane, bytes.length, () => {
      for (const one of messages)
        if (stream.to.incoming === stream) stream.to.end.handlers.message(end.self, one.channel, one.bytes, lane);
    });
    return true;
  }

  #carry(stream: Stream, lane: Lane, size: number, arrive: () => void): void {
    if (stream.silentSince !== null) return void stream.held.push(() => this.#carry(stream, lane, size, arrive));
    const { clock } = this.#simulation;
    const [from, to] = [stream.from.end.host, stream.to.end.host];
    const rate = (lane === 'bulk' ? this.bulkRates.get(to) : undefined) ?? Number.POSITIVE_INFINITY;
    const start = Math.max(stream.arrivals[lane], clock.now + this.#latency(from, to));
    stream.arrivals[lane] = start + Math.ceil((1000 * size) / rate);
    clock.after(stream.arrivals[lane] - clock.now, arrive);
  }

  /** Closes a link's connection. The peer learns of that after the control messages that are on their way. */
  #hangUp(link: Link): void {
    const { outgoing } = link;
    link.outgoing = link.incoming = null;
    if (outgoing === null) return;
    this.#checkPath(outgoing);
    this.#carry(outgoing, 'control', 0, () => this.#lose(outgoing, 'the peer closed the connection'));
  }

  /** Tells the receiver of a stream that its connection has ended. */
  #lose(stream: Stream, problem: string): void {
    this.#streams.delete(stream);
    const link = stream.to;
    if (link.incoming !== stream) return;
    this.#hangUp(link);
    link.problem = problem;
    link.movedTo = null;
    if (this.#simulation.ms - link.connectedAt > TIMEOUT_MS) link.attempts = 0;
    this.#planCall(link, this.#backoff(link));
    this.#suspect(link, true);
    link.end.handlers.changed(stateOf(link));
  }

  #suspect(link: Link, isSuspected: boolean): void {
    if (link.isSuspected === isSuspected) return;
    link.isSuspected = isSuspected;
    link.end.handlers.suspicion(link.peer.id, isSuspected ? SUSPECT_PHI : 0);
  }

  #pathsChanged(): void {
    for (const stream of this.#streams) this.#checkPath(stream);
  }

  #checkPath(stream: Stream): void {
    const { clock } = this.#simulation;
    const fault = this.#faultOf(stream.from.end.host, stream.to.end.host);
    if (fault === 'reset' || fault === 'silent') {
      if (stream.silentSince !== null) return;
      const since = (stream.silentSince = clock.now);
      const ifSilent = (ms: number, act: () => void): unknown =>
        clock.after(1000 * ms, () => stream.silentSince === since && act());
      ifSilent(SUSPECT_MS, () => stream.to.incoming === stream && this.#suspect(stream.to, true));
      ifSilent(fault === 'reset' ? 0 : TIMEOUT_MS, () => this.#lose(stream, TIMED_OUT));
    } else if (stream.silentSince !== null) {
      stream.silentSince = null;
      if (!this.#isCurrent(stream.from)) stream.held.splice(0, stream.held.length - 1);
      this.#carry(stream, 'control', 0, () => stream.to.incoming === stream && this.#suspect(stream.to, false));
      for (const resend of stream.held.splice(0)) resend();
    }
  }

  #backoff(link: Link): number {
    const delay = retryDelay(link.attempts++, this.#random, link.peer.isEager === true);
    return dials(link) ? delay : DIAL_BACK_MS + delay;
  }

  #planCall(link: Link, inMs: number): void {
    const plan = ++link.plans;
    const isDue = (): boolean => link.plans === plan && link.outgoing === null && this.#isCurrent(link);
    const { clock } = this.#simulation;
    const { host } = link.end;
    const failed = (problem: string | null): void => {
      this.#planCall(link, this.#backoff(link));
      if (problem === null || problem === link.problem) return;
      link.problem = problem;
      link.end.handlers.changed(stateOf(link));
    };
    const address = link.movedTo ?? (this.#ends.has(link.peer.address) ? link.peer.address : link.peer.id);
    clock.after(1000 * inMs + this.#latency(host, address), () => {
      if (!isDue()) return;
      const faults = [this.#faultOf(host, address), this.#faultOf(address, host)];
      const callee = this.#ends.get(address);
      if (faults.includes('silent')) clock.after(1000 * CALL_MS, () => isDue() && failed(TIMED_OUT));
      else if (faults.includes('reset')) failed('the connection was reset');
      else if (callee === undefined) failed(`connect ECONNREFUSED ${address}`);
      else {
        const refusal = this.#answer(callee, link);
        if (isDue()) failed(refusal);
      }
    });
  }

  /** Handles a call, which is a request to dial back if the caller has the greater ID. Returns why it is refused. */
  #answer(callee: End, caller: Link): string | null {
    const { self: id, host: address, clusterId = null } = caller.end;
    const known = callee.links.get(id);
    const duplicate = known === undefined ? null : this.#checkCaller(known, caller.end);
    const isDuplicate = duplicate === 'proven';
    if (isDuplicate || known === undefined)
      callee.handlers.unexpected?.({ id, address, listedIn: caller.peer.listedIn ?? 0, clusterId, isDuplicate });
    const link = callee.links.get(id);
    if (link === undefined)
      return `${codes.peerNotAMember}: ${describeNonMember(callee.self, id, callee.epoch, callee.clusterId, callee.handlers.expulsionOf?.(id))}`;
    if (duplicate !== null) return `${codes.duplicateProcess}: ${describeDuplicate(callee.self, id, duplicate)}`;
    if (link.incoming !== null && link.incoming.from.end !== caller.end)
      this.#lose(link.incoming, 'the peer has restarted');
    if (dials(caller)) this.#join(caller, link);
    else if (link.outgoing === null) {
      // The named address takes turns with the known one.
      if (link.peer.mayMove === true) link.movedTo = link.movedTo === null ? address : null;
      this.#planCall(link, 0);
    }
    return null;
  }

  /** Returns null unless another process than the caller holds the link, and keeps it. */
  #checkCaller(link: Link, caller: End): Duplicate | null {
    const { incoming, outgoing, end, refusedAt } = link;
    if (incoming === null || incoming.from.end === caller || link.isSuspected) return null;
    if (caller.handlers.votes?.(caller.self) === true && end.handlers.votes?.(caller.self) === false) return null;
    const now = this.#simulation.ms;
    const isDue = now - refusedAt.getOrInsert(caller, now) >= HEARTBEAT_MS;
    const answers = this.#isCurrent(incoming.from) && incoming.silentSince === null && outgoing?.silentSince === null;
    return isDue && answers ? 'proven' : 'unproven';
  }

  #join(caller: Link, callee: Link): void {
    if (callee.incoming !== null) this.#lose(callee.incoming, 'the peer reconnected');
    for (const [from, to] of [
      [caller, callee],
      [callee, caller],
    ] as const) {
      const [arrivals, greetings] = [
        { control: 0, bulk: 0 },
        { control: null, bulk: null },
      ];
      from.outgoing = to.incoming = { from, to, arrivals, greetings, held: [], silentSince: null };
      Object.assign(from, { problem: null, isHeard: true, connectedAt: this.#simulation.ms });
      this.#streams.add(from.outgoing);
    }
    for (const link of [callee, caller]) {
      this.#suspect(link, false);
      if (link.outgoing !== null) link.end.handlers.changed(stateOf(link));
    }
  }
}

/** Of two members, the one with the smaller ID dials. */
const dials = ({ end, peer }: Link): boolean => end.self < peer.id;

function newLink(end: End, peer: PeerAddress): Link {
  const connection = { movedTo: null, outgoing: null, incoming: null, connectedAt: 0, problem: NOT_CONNECTED_YET };
  const counts = { dropped: 0, attempts: 0, plans: 0 };
  return { end, peer, ...connection, ...counts, isHeard: false, isSuspected: false, refusedAt: new Map(), shown: null };
}

function stateOf(link: Link): PeerState {
  const { peer, outgoing, isHeard, isSuspected, dropped, problem, shown } = link;
  const phi = isHeard ? Number(isSuspected) * SUSPECT_PHI : Number.POSITIVE_INFINITY;
  const connected = outgoing !== null;
  if (shown?.peer === peer) {
    const { state } = shown;
    const isSameHealth = state.connected === connected && state.phi === phi && state.suspected === isSuspected;
    if (isSameHealth && state.dropped === dropped && state.problem === problem) return state;
  }
  const state = { ...peer, connected, phi, suspected: isSuspected, roundTrip: 0, queued: 0, dropped, problem };
  link.shown = { peer, state };
  return state;
}
