import type { Socket } from 'node:net';
import { TLSSocket, type PeerCertificate, type SecureContextOptions } from 'node:tls';
import { status } from '@grpc/grpc-js';
import {
  codes,
  HyperSyncError,
  isHyperSyncError,
  LIMITS,
  systemRandom,
  toHex,
  type ErrorCode,
  type Random,
} from '@hypersync/base';
import { planForProcess, type MemoryPlan } from '@hypersync/base/memory-plan';
import { SUSPECT_PHI, type Lane, type NodeId } from '@hypersync/interface';
import { ChunkExchange } from '../chunks/chunk-exchange.ts';
import { CertificateCheck, type Objection } from '../tls/certificate-check.ts';
import { parsePresented, presentedOn, type Presented } from '../tls/presented.ts';
import { LinkCertificates } from './link-certificates.ts';
import { memberTlsOptions, plaintextNotEnabled, type Credentials } from '../tls/credentials.ts';
import type { Identification } from '../tls/member-identity.ts';
import { discover, type Discovery, type DiscoverySource } from '../discovery/discovery.ts';
import type { DiscoveredPeer } from '../discovery/source.ts';
import type { Resolver } from '../discovery/dns.ts';
import { dial, type Dialled } from '../grpc/dialer.ts';
import { listen, type Call, type GrpcListener } from '../grpc/listener.ts';
import { describeNode } from '../tls/identity.ts';
import { FRAME_PAYLOAD } from '../grpc/frame-writer.ts';
import { PROCESS_HEADER, processIn } from './lane-link.ts';
import { PeerLink, type PeerContext, type Purpose } from './peer-link.ts';
import { listenerOf } from '../primitives/address.ts';
import { describeDuplicate } from './duplicate.ts';
import { describeNonMember } from './non-member.ts';
import { Refusals, type Refusal } from '../primitives/refusals.ts';
import { systemTime, type TransportTime } from '../primitives/time.ts';
import type { PeerAddress, PeerState, Transport, TransportHandlers } from './transport.ts';
import { AddressBook } from './address-book.ts';
import type { DuplicateLimits } from './duplicate-filter.ts';
import { ProgressMonitor } from './progress-monitor.ts';
import { PeerIdentities } from './peer-identities.ts';
import { SendQuota } from './send-quota.ts';

/** Options for {@link openTransport}. */
export interface TransportOptions {
  readonly self: NodeId;
  /** `host:port` to listen on. Port 0 picks a free port. */
  readonly listen: string;
  /**
   * `host:port` at which the other members reach this node. It is needed only if the certificate identifies the node by
   * that host name. @default listen
   */
  readonly advertisedAddress?: string;
  readonly credentials?: Credentials;
  /**
   * Use plaintext instead of `credentials`. Peers are then not authenticated, so only loopback addresses are allowed.
   */
  readonly insecure?: true;
  /** Decides which certificates are accepted after their handshake, also on open connections. */
  readonly check?: CertificateCheck;
  /** Cluster identity, such as the genesis digest. Peers with a different one are rejected. */
  readonly cluster: string;
  readonly handlers: TransportHandlers;
  /** Finds members that changed address, or that were passed to `connect` with an empty address. */
  readonly discovery?: TransportDiscovery;
  /** Returns the address of a relay through which to dial a peer, wherever the peer says that it listens. */
  readonly relayTo?: ((peer: NodeId) => string | undefined) | undefined;
  /** Interval between heartbeats, in ms. @default 1000 */
  readonly heartbeatInterval?: number;
  /**
   * Phi at which a peer is suspected. `suspicion` is called when phi crosses 1/8, 1/4, 1/2, 1 and 2 times this value.
   * @default 8
   */
  readonly suspectThreshold?: number;
  /** Overrides for the defaults in `LIMITS`. */
  readonly limits?: Partial<TransportLimits>;
  /** The node's memory plan. */
  readonly plan?: MemoryPlan;
  readonly time?: TransportTime;
  readonly random?: Random;
  readonly names?: Resolver;
}

/** Discovery settings. `failed` receives HS-2209; the last list stays in use and the lookup is retried. */
export interface TransportDiscovery {
  readonly source: DiscoverySource;
  readonly failed: (error: HyperSyncError) => void;
}

/** The limits of a transport. The defaults are in `LIMITS`. */
export interface TransportLimits {
  /** Maximum queued bytes per peer and lane. The memory limit also bounds the queues of all peers together. */
  readonly queueBytes: number;
  readonly messageBytes: number;
  /** Maximum number of open incoming connections. */
  readonly connections: number;
  /** How long a connection may stay open without an accepted call from a member, in ms. */
  readonly handshakeMs: number;
}

/** A transport between machines, over gRPC. */
export interface GrpcTransport extends Transport {
  /** The bound `host:port`. */
  readonly address: string;
  /**
   * Replaces the credentials for new connections. A link ends only if its peer has no certificate from the new CAs.
   * @throws HS-2202 for invalid credentials; the old ones stay in use.
   */
  reload(credentials: Credentials): void;
  /** Counts of rejected connections, by error code (HS-2204 to HS-2208). */
  refusals(): ReadonlyMap<ErrorCode, Refusal>;
}

const METHOD = '/hypersync.network.v1.Peers/Exchange';
/** No node serves this method. Calling it shows a peer's certificate, and has no effect on that peer. */
const HANDSHAKE_ONLY = '/hypersync.network.v1.Peers/Handshake';
/** Maximum size of an encoded frame: the payload plus framing overhead. */
const FRAME_BYTES = FRAME_PAYLOAD + 1024;
/** Failure detector checks per heartbeat interval. */
const CHECKS_PER_BEAT = 4;
const LANES_PER_PEER = 2;

/** A call that names its sender, with the certificate that came with it. */
interface IncomingCall {
  /** Returns the value of the header `hypersync-<key>`, or an empty string. */
  readonly header: (key: string) => string;
  /** The node that the certificate identifies. In plaintext, it is the node that the caller claims to be. */
  readonly named: Identification;
  readonly objection: Objection | null;
}

/** Why a call is refused. */
interface CallRefusal {
  readonly code: ErrorCode;
  readonly message: string;
}
/**
 * Opens a transport that uses gRPC over mutual TLS 1.3. Of each pair of members, the one with the smaller ID dials,
 * once per lane, and the other sends dial-back requests. Peers are identified by their certificates (see
 * `identifyMember`) and must belong to the same cluster.
 * @throws HS-2201 if it cannot listen.
 * @throws HS-2202 if the credentials are invalid or belong to another node.
 * @throws HS-2203 for plaintext without `insecure` or on a non-loopback address.
 */
export async function openTransport(options: TransportOptions): Promise<GrpcTransport> {
  if (options.credentials === undefined && options.insecure !== true) throw plaintextNotEnabled();
  const transport = new MemberTransport(options, options.plan ?? planForProcess());
  if (options.credentials !== undefined) transport.reload(options.credentials);
  await transport.listen(options.listen);
  if (options.discovery !== undefined) transport.follow(options.discovery, options.names);
  return transport;
}

class MemberTransport implements GrpcTransport {
  readonly self: NodeId;
  readonly #cluster: string;
  readonly #context: PeerContext;
  readonly #limits: TransportLimits & DuplicateLimits;
  readonly #links = new Map<NodeId, PeerLink>();
  readonly #refusals = new Refusals();
  readonly #addressBook: AddressBook;
  readonly #ownAddress: string;
  readonly #relayTo: TransportOptions['relayTo'];
  readonly #identities: PeerIdentities;
  readonly #check: CertificateCheck;
  readonly #certificates: LinkCertificates;
  readonly #progress: ProgressMonitor;
  #discovery: Discovery | null = null;
  #tls: SecureContextOptions | null = null;
  #listener: GrpcListener | null = null;
  #cancelTick = (): void => {};
  #epoch: number | undefined;
  #clusterId: string | undefined;
  #ticks = 0;
  #nextTickAt = Number.POSITIVE_INFINITY;
  #closed = false;

  constructor(options: TransportOptions, plan: MemoryPlan) {
    const { self, cluster, handlers, heartbeatInterval = 1000, suspectThreshold = SUSPECT_PHI } = options;
    const { time = systemTime, random = systemRandom } = options;
    this.self = self;
    this.#cluster = encodeURIComponent(cluster);
    this.#ownAddress = options.advertisedAddress ?? options.listen;
    this.#relayTo = options.relayTo;
    this.#identities = new PeerIdentities({ id: self, address: this.#ownAddress });
    const { peerQueueBytes: queueBytes, messageBytes, connections, handshakeMs } = LIMITS;
    const links = this.#links;
    this.#limits = {
      queueBytes,
      messageBytes,
      connections,
      handshakeMs,
      ...options.limits,
      get duplicateFilterBytes(): number {
        return plan.duplicateFilterBytes / (LANES_PER_PEER * links.size);
      },
    };
    const interval = heartbeatInterval * 1000;
    this.#context = {
      time,
      random,
      process: toHex(random.bytes(8)),
      handlers,
      chunks: new ChunkExchange(time, plan.recentMessageBytes),
      interval,
      limits: this.#limits,
      sendQuota: new SendQuota(plan.sendQueueBytes, () => this.peers()),
      threshold: suspectThreshold,
      pendingPause: () => Math.max(0, time.monotonic() - this.#nextTickAt),
      fault: (peer, what) => this.#refusals.add(codes.protocolViolation, `node "${peer.id}" sent ${what}`),
      congestionChanged: () => this.#progress.reportCongestion(),
    };
    this.#progress = new ProgressMonitor(self, this.#links, this.#context);
    this.#addressBook = new AddressBook(random);
    this.#check = options.check ?? new CertificateCheck();
    this.#certificates = new LinkCertificates(this.#check, {
      now: () => time.monotonic() / 1000,
      isDeparting: (id) => this.#epoch !== undefined && this.#links.get(id)?.peer.listedIn === undefined,
      fetchCurrent: (id) => this.#fetchCertificate(id),
      hangUp: (id, { reason }) =>
        this.#links.get(id)?.hangUp(`${codes.peerIdentityMismatch}: the certificate of node "${id}" ${reason}`),
    });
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
    this.#progress.start();
  }

  follow({ source, failed }: TransportDiscovery, names?: Resolver): void {
    const { time, random } = this.#context;
    const found = (peers: readonly DiscoveredPeer[]): void => {
      this.#addressBook.update(peers, source.kind === 'srv');
      for (const [id, link] of this.#links) link.redirect((address) => this.#addressBook.hasLeft(id, address));
    };
    this.#discovery = discover(source, { found, failed }, { time, random, ...(names && { names }) });
  }

  get address(): string {
    return this.#listener?.address ?? '';
  }

  connect(peers: readonly PeerAddress[], epoch?: number, clusterId?: string): void {
    if (this.#closed) return;
    this.#epoch = epoch;
    this.#clusterId = clusterId;
    const wanted = new Map(peers.filter(({ id }) => id !== this.self).map((peer) => [peer.id, peer]));
    for (const [id, link] of this.#links) {
      if (wanted.has(id)) continue;
      this.#links.delete(id);
      this.#certificates.forget(id);
      void link.end();
      link.hangUp('the peer is no longer a member');
    }
    for (const id of this.#identities.setPeers([...wanted.values()]))
      this.#links.get(id)?.hangUp(`${codes.peerIdentityMismatch}: the certificate no longer identifies node "${id}"`);
    for (const [id, peer] of wanted) {
      const link = this.#links.get(id);
      if (link !== undefined) link.update(peer);
      else this.#links.set(id, new PeerLink(peer, this.#context, this.self < id, this.#dial));
    }
  }

  send(to: NodeId, channel: number, bytes: Uint8Array, lane: Lane): boolean {
    return this.#links.get(to)?.send(channel, bytes, lane) ?? false;
  }

  peers(): readonly PeerState[] {
    return [...this.#links.values()].map((link) => link.state);
  }

  bulkProgress(from: NodeId): number {
    return this.#links.get(from)?.fragmentBytes ?? 0;
  }

  refusals(): ReadonlyMap<ErrorCode, Refusal> {
    return this.#refusals.counts;
  }

  reload(credentials: Credentials): void {
    this.#tls = memberTlsOptions(this.self, credentials, this.#ownAddress);
    this.#identities.setOwnCertificate(credentials.certificate);
    this.#listener?.reload(this.#tls);
    this.#check.setCredentials(credentials);
  }

  async close({ drainMs = 1000 }: { readonly drainMs?: number } = {}): Promise<void> {
    this.#closed = true;
    this.#cancelTick();
    this.#progress.stop();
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

  readonly #dial = (peer: PeerAddress, purpose: Purpose, movedTo: string | null = null): Dialled => {
    const { id } = peer;
    this.#discovery?.miss();
    const address = movedTo ?? this.#addressBook.nextAddress(peer);
    const dialled = dial({
      address: this.#relayTo?.(id) ?? address,
      tls: this.#tls,
      path: METHOD,
      frameBytes: FRAME_BYTES,
      metadata: {
        'hypersync-from': this.self,
        'hypersync-to': id,
        'hypersync-cluster': this.#cluster,
        'hypersync-lane': purpose,
        'hypersync-address': this.address,
        [PROCESS_HEADER]: this.#context.process,
        'hypersync-votes': String(this.#context.handlers.votes?.(this.self) === true),
        'hypersync-epoch': String(peer.listedIn ?? 0),
        ...(this.#clusterId !== undefined && { 'hypersync-cluster-id': this.#clusterId }),
        ...(peer.announcesMove === true && { 'hypersync-moved': 'true' }),
      },
      mismatch: (certificate) => {
        const presented = parsePresented(certificate);
        const objection = this.#check.objectionTo(presented);
        if (objection !== null)
          return new HyperSyncError(
            codes.peerIdentityMismatch,
            `HS-2206: the certificate at ${address} ${objection.reason}`,
          );
        const { id: named, description } = this.#identities.identify(certificate);
        if (named !== null) this.#addressBook.confirm(named, address);
        if (named === id) {
          this.#identities.record(id, purpose, certificate);
          if (purpose !== 'knock') this.#certificates.record(id, purpose, presented);
          return;
        }
        return new HyperSyncError(
          codes.peerIdentityMismatch,
          `HS-2206: the certificate at ${address} names ${description}, not node "${id}"`,
        );
      },
    });
    // Without certificates, only an accepted call shows who is at an address.
    if (this.#tls === null) dialled.stream.once('metadata', () => this.#addressBook.confirm(id, address));
    return dialled;
  };

  async #fetchCertificate(id: NodeId): Promise<Presented | null> {
    const state = this.#links.get(id)?.state;
    if (state?.connected !== true) return null;
    let current: Presented | null = null;
    const mismatch = (certificate: PeerCertificate): undefined => {
      const presented = parsePresented(certificate);
      if (this.#identities.identify(certificate).id === id && this.#check.objectionTo(presented) === null)
        current = presented;
    };
    try {
      const address = this.#addressBook.bestAddress(state);
      const { stream, close } = dial({
        address,
        tls: this.#tls,
        path: HANDSHAKE_ONLY,
        frameBytes: FRAME_BYTES,
        metadata: {},
        mismatch,
      });
      using _ = setTimeout(close, this.#limits.handshakeMs);
      await new Promise((resolve) => stream.resume().once('status', resolve));
      close();
    } catch (thrown) {
      // A peer that dials this node need not have a known address.
      if (!isHyperSyncError(thrown)) throw thrown;
    }
    return current;
  }

  /** Hands an incoming call to its peer's link, or refuses it. Returns whether the call has become a lane. */
  #accept(call: Call, socket: Socket): boolean {
    const header = (key: string): string => String(call.metadata.get(`hypersync-${key}`)[0] ?? '');
    const from = header('from');
    const lane = header('lane');
    const presented = socket instanceof TLSSocket ? presentedOn(socket) : null;
    const certificate = socket instanceof TLSSocket ? (presented?.names ?? {}) : null;
    const objection = presented && this.#check.objectionTo(presented);
    const named =
      certificate === null ? { id: from, description: describeNode(from) } : this.#identities.identify(certificate);
    const refuse = (code: ErrorCode, message: string): false => {
      this.#refusals.add(code, message, socket.remoteAddress);
      // A refused certificate says nothing about the link, which may belong to a new holder of the name.
      if (objection === null) this.#links.get(named.id ?? '')?.refuse(`${code}: ${message}`);
      call.emit('error', { code: status.PERMISSION_DENIED, details: `${code}: ${message}` });
      return false;
    };

    const refusal = this.#authenticate({ header, named, objection });
    if (refusal !== null) return refuse(refusal.code, refusal.message);

    const address = listenerOf(header('address'), socket.remoteAddress);
    const takesOver = header('votes') === 'true' && this.#context.handlers.votes?.(from) === false;
    const duplicate = takesOver ? null : (this.#links.get(from)?.checkCaller(processIn(call.metadata)) ?? null);
    const isDuplicate = duplicate === 'proven';
    if (named.id === from && (isDuplicate || !this.#links.has(from)))
      this.#context.handlers.unexpected?.({
        id: from,
        address: address ?? '',
        // Epochs start at 1, so 0 means that the peer has named no epoch.
        listedIn: Number(header('epoch')) || 0,
        clusterId: header('cluster-id') || null,
        isDuplicate,
      });

    // The handler may have made the caller a peer, so the link is looked up only now.
    const link = this.#links.get(named.id ?? '');
    if (link === undefined) return refuse(codes.peerNotAMember, this.#describeNonMember(from));
    if (duplicate !== null) return refuse(codes.duplicateProcess, describeDuplicate(this.self, from, duplicate));
    if (lane === 'knock' && from > this.self) {
      call.end();
      this.#discovery?.miss();
      link.onDialBack(address, header('moved') === 'true', processIn(call.metadata));
      return false;
    }
    if (from > this.self)
      return refuse(
        codes.protocolViolation,
        `node "${from}" must not dial node "${this.self}": the node with the smaller ID dials`,
      );
    if (lane !== 'control' && lane !== 'bulk') return refuse(codes.protocolViolation, `lane "${lane}" does not exist`);

    if (certificate !== null) this.#identities.record(from, lane, certificate);
    if (presented !== null) this.#certificates.record(from, lane, presented);
    link.accept(lane, call, () => socket.destroy());
    return true;
  }

  /** Checks a call's headers against its certificate and against this node. Returns null if they agree. */
  #authenticate({ header, named, objection }: IncomingCall): CallRefusal | null {
    const from = header('from');
    const mismatch = (message: string): CallRefusal => ({ code: codes.peerIdentityMismatch, message });
    // DNS names identify only members, and a removed member must still learn that it was removed.
    const isNonMember = named.id === null && from !== this.self && !this.#links.has(from);
    if (named.id !== from && !isNonMember)
      return mismatch(`the certificate names ${named.description}, not node "${from}"`);
    if (header('to') !== this.self)
      return mismatch(`the call is addressed to node "${header('to')}" but reached node "${this.self}"`);
    if (header('cluster') !== this.#cluster)
      return {
        code: codes.clusterMismatch,
        message: `nodes "${this.self}" and "${from}" belong to different clusters`,
      };
    if (objection === null) return null;
    if (objection.kind === 'outdated') return mismatch(`the certificate of node "${from}" ${objection.reason}`);
    return {
      code: codes.peerNotAMember,
      message: `${this.#describeNonMember(from)}: its certificate ${objection.reason}`,
    };
  }

  #describeNonMember(id: NodeId): string {
    return describeNonMember(this.self, id, this.#epoch, this.#clusterId, this.#context.handlers.expulsionOf?.(id));
  }

  /**
   * Sends heartbeats and checks the peers. If the timer fires late, this process was paused, and the delay does not
   * count against any peer.
   */
  #tick(): void {
    const { time, interval, pendingPause } = this.#context;
    const pause = pendingPause();
    for (const link of this.#links.values()) link.discountPause(pause);
    this.#nextTickAt = time.monotonic() + interval / CHECKS_PER_BEAT;
    for (const link of this.#links.values()) {
      if (this.#ticks % CHECKS_PER_BEAT === 0) link.beat();
      link.checkSuspicion();
    }
    this.#context.chunks.check();
    this.#certificates.review();
    this.#ticks++;
    this.#cancelTick = time.wake(this.#nextTickAt, () => this.#tick());
  }
}
