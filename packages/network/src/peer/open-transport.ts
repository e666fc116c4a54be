import type { Socket } from 'node:net';
import { TLSSocket, type SecureContextOptions } from 'node:tls';
import { status } from '@grpc/grpc-js';
import { codes, HyperSyncError, LIMITS, systemRandom, type ErrorCode, type Random } from '@hypersync/base';
import { SUSPECT_PHI, type Lane, type NodeId } from '@hypersync/interface';
import { memberTlsOptions, type Credentials } from '../tls/credentials.ts';
import { discover, type Discovery, type DiscoverySource } from '../discovery/discovery.ts';
import type { DiscoveredPeer } from '../discovery/source.ts';
import type { Names } from '../discovery/dns.ts';
import { dial, type Dialled } from '../grpc/dialer.ts';
import { listen, type Call, type GrpcListener } from '../grpc/listener.ts';
import { nodeOf } from '../tls/identity.ts';
import { FRAME_PAYLOAD } from '../grpc/frame-writer.ts';
import { PeerLink, type PeerContext, type Purpose } from './peer-link.ts';
import { Refusals, type Refusal } from '../primitives/refusals.ts';
import { systemTime, type TransportTime } from '../primitives/time.ts';
import type { PeerAddress, PeerState, Transport, TransportHandlers } from './transport.ts';
import { Whereabouts } from './address-book.ts';

export interface TransportOptions {
  readonly self: NodeId;
  /** `host:port`; port 0 takes a free one. */
  readonly listen: string;
  readonly credentials?: Credentials;
  /** Instead of credentials: plain text, where everybody is who they say. For loopback addresses only. */
  readonly insecure?: true;
  /** What members have in common and others have not, such as the digest of the genesis. */
  readonly cluster: string;
  readonly handlers: TransportHandlers;
  /** Finds members that moved, or that `connect` names with an empty address. */
  readonly discovery?: TransportDiscovery;
  /** Milliseconds between heartbeats; default 1000. */
  readonly heartbeatInterval?: number;
  /** The phi from which a peer counts as suspect; default 8. `suspicion` is told at this, its halves and its double. */
  readonly suspectThreshold?: number;
  /** Default: those of `LIMITS`. */
  readonly limits?: Partial<TransportLimits>;
  readonly time?: TransportTime;
  readonly random?: Random;
  readonly names?: Names;
}

/** `failed` is told HS-2209: the last list stays, and it is tried again. */
export interface TransportDiscovery {
  readonly source: DiscoverySource;
  readonly failed: (error: HyperSyncError) => void;
}

export interface TransportLimits {
  /** Waiting for one peer on one lane. */
  readonly queueBytes: number;
  readonly messageBytes: number;
  /** Connections that are open at once. */
  readonly connections: number;
  /** How long a connection may be open without a call of a member, milliseconds. */
  readonly handshakeMs: number;
}

/** A transport between machines. */
export interface GrpcTransport extends Transport {
  /** `host:port` that it listens on. */
  readonly address: string;
  /** For connections from now on; those that are open stay. Throws HS-2202, and then nothing has changed. */
  reload(credentials: Credentials): void;
  /** Who was refused, by code: HS-2204 to HS-2208. */
  refusals(): ReadonlyMap<ErrorCode, Refusal>;
}

const METHOD = '/hypersync.network.v1.Peers/Exchange';
/** A frame's payload and what surrounds it. */
const FRAME_BYTES = FRAME_PAYLOAD + 1024;
/** How often suspicion is looked at between two heartbeats. */
const LOOKS = 4;

/**
 * gRPC over mutual TLS 1.3. Between two members the one with the smaller id dials, once per lane; the other asks it to. Both know each other by the
 * node that their certificates name, and talk only to members of the same cluster. Throws HS-2201 when it cannot listen,
 * HS-2202 for credentials that are not this node's, HS-2203 for plain text that was not asked for or leaves the machine.
 */
export async function openTransport(options: TransportOptions): Promise<GrpcTransport> {
  if (options.credentials === undefined && options.insecure !== true) {
    throw new HyperSyncError(codes.plaintextRejected, 'There are no credentials, and plain text was not asked for.');
  }
  const tls = options.credentials === undefined ? null : memberTlsOptions(options.self, options.credentials);
  const transport = new MemberTransport(options, tls);
  await transport.listen(options.listen);
  if (options.discovery !== undefined) transport.follow(options.discovery, options.names);
  return transport;
}

class MemberTransport implements GrpcTransport {
  readonly self: NodeId;
  readonly #cluster: string;
  readonly #context: PeerContext;
  readonly #limits: TransportLimits;
  readonly #links = new Map<NodeId, PeerLink>();
  readonly #refusals = new Refusals();
  readonly #whereabouts: Whereabouts;
  #discovery: Discovery | null = null;
  #tls: SecureContextOptions | null;
  #listener: GrpcListener | null = null;
  #cancelTick = (): void => {};
  #ticks = 0;
  #closed = false;

  constructor(options: TransportOptions, tls: SecureContextOptions | null) {
    const { self, cluster, handlers, heartbeatInterval = 1000, suspectThreshold = SUSPECT_PHI } = options;
    const { time = systemTime, random = systemRandom } = options;
    this.self = self;
    this.#cluster = encodeURIComponent(cluster);
    this.#tls = tls;
    const { peerQueueBytes: queueBytes, messageBytes, connections, handshakeMs } = LIMITS;
    this.#limits = { queueBytes, messageBytes, connections, handshakeMs, ...options.limits };
    const interval = heartbeatInterval * 1000;
    this.#context = {
      time,
      random,
      handlers,
      interval,
      limits: this.#limits,
      threshold: suspectThreshold,
      fault: (peer, what) => this.#refusals.add(codes.protocolViolation, `${peer.id} sent ${what}`),
    };
    this.#whereabouts = new Whereabouts(random);
  }

  async listen(address: string): Promise<void> {
    this.#listener = await listen({
      address,
      tls: this.#tls,
      certificateNeeded: true,
      path: METHOD,
      frameBytes: FRAME_BYTES,
      connections: this.#limits.connections,
      handshakeMs: this.#limits.handshakeMs,
      accept: (call, socket) => this.#accept(call, socket),
      refused: (reason, from) => this.#refusals.add(codes.handshakeFailed, reason, from),
    });
    this.#tick();
  }

  follow({ source, failed }: TransportDiscovery, names?: Names): void {
    const { time, random } = this.#context;
    const found = (peers: readonly DiscoveredPeer[]): void => {
      this.#whereabouts.found(peers);
      for (const [id, link] of this.#links) link.redirect((address) => this.#whereabouts.hasLeft(id, address));
    };
    this.#discovery = discover(source, { found, failed }, { time, random, ...(names && { names }) });
  }

  get address(): string {
    return this.#listener?.address ?? '';
  }

  connect(peers: readonly PeerAddress[]): void {
    if (this.#closed) return;
    const wanted = new Map(peers.filter(({ id }) => id !== this.self).map((peer) => [peer.id, peer]));
    for (const [id, link] of this.#links) {
      if (wanted.has(id)) continue;
      this.#links.delete(id);
      void link.end();
      link.hangUp('no member any more');
    }
    for (const [id, peer] of wanted) {
      const link = this.#links.get(id);
      if (link !== undefined) link.peer = peer;
      else this.#links.set(id, new PeerLink(peer, this.#context, this.self < id, this.#dial));
    }
  }

  send(to: NodeId, channel: number, bytes: Uint8Array, lane: Lane): boolean {
    return this.#links.get(to)?.send(channel, bytes, lane) ?? false;
  }

  peers(): readonly PeerState[] {
    return [...this.#links.values()].map((link) => link.state);
  }

  refusals(): ReadonlyMap<ErrorCode, Refusal> {
    return this.#refusals.counts;
  }

  reload(credentials: Credentials): void {
    this.#tls = memberTlsOptions(this.self, credentials);
    this.#listener?.reload(this.#tls);
  }

  async close({ drainMs = 1000 }: { readonly drainMs?: number } = {}): Promise<void> {
    this.#closed = true;
    this.#cancelTick();
    this.#discovery?.stop();
    const links = [...this.#links.values()];
    const { time } = this.#context;
    const cancel = time.wake(time.monotonic() + drainMs * 1000, () => {
      for (const link of links) link.hangUp('closed');
    });
    await Promise.all(links.map((link) => link.end()));
    cancel();
    this.#links.clear();
    await this.#listener?.close();
  }

  readonly #dial = (peer: PeerAddress, purpose: Purpose): Dialled => {
    const { id } = peer;
    this.#discovery?.miss();
    const address = this.#whereabouts.of(peer);
    return dial({
      address,
      tls: this.#tls,
      path: METHOD,
      frameBytes: FRAME_BYTES,
      metadata: {
        'hypersync-from': this.self,
        'hypersync-to': id,
        'hypersync-cluster': this.#cluster,
        'hypersync-lane': purpose,
      },
      mismatch: ({ subjectaltname }) => {
        const named = nodeOf(subjectaltname);
        if (named !== null) this.#whereabouts.met(named, address);
        if (named === id) return;
        return new HyperSyncError(
          codes.peerIdentityMismatch,
          `HS-2206: ${address} is ${named ?? 'no node'}, not ${id}`,
        );
      },
    });
  };

  /** The certificate says who calls; what the call says must agree with it. */
  #accept(call: Call, socket: Socket): boolean {
    const said = (key: string): string => String(call.metadata.get(`hypersync-${key}`)[0] ?? '');
    const from = socket instanceof TLSSocket ? nodeOf(socket.getPeerCertificate().subjectaltname) : said('from');
    const lane = said('lane');
    const link = this.#links.get(from ?? '');
    const refuse = (code: ErrorCode, message: string): false => {
      this.#refusals.add(code, message, socket.remoteAddress);
      link?.refuse(`${code}: ${message}`);
      call.emit('error', { code: status.PERMISSION_DENIED, details: `${code}: ${message}` });
      return false;
    };
    if (from === null || from !== said('from'))
      return refuse(codes.peerIdentityMismatch, `the certificate is of ${from ?? 'no node'}, not of ${said('from')}`);
    if (said('to') !== this.self) return refuse(codes.peerIdentityMismatch, `this is ${this.self}, not ${said('to')}`);
    if (said('cluster') !== this.#cluster)
      return refuse(codes.clusterMismatch, `${this.self} and ${from} are of different clusters`);
    if (link === undefined) return refuse(codes.peerNotAMember, `${this.self} knows no member ${from}`);
    if (lane === 'knock' && from > this.self) {
      call.end();
      this.#discovery?.miss();
      link.knocked();
      return false;
    }
    if (from > this.self)
      return refuse(codes.protocolViolation, `between ${this.self} and ${from}, ${this.self} dials`);
    if (lane !== 'control' && lane !== 'bulk') return refuse(codes.protocolViolation, `there is no lane ${lane}`);
    link.accept(lane, call, () => socket.destroy());
    return true;
  }

  /** `late`: how long after its time this runs; as long as that, this process heard nobody, and blames none. */
  #tick(late = 0): void {
    for (const link of this.#links.values()) {
      link.excuse(late);
      if (this.#ticks % LOOKS === 0) link.beat();
      link.watch();
    }
    this.#ticks++;
    const { time, interval } = this.#context;
    const due = time.monotonic() + interval / LOOKS;
    this.#cancelTick = time.wake(due, () => this.#tick(Math.max(0, time.monotonic() - due)));
  }
}
