import { codes, HyperSyncError } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import type { PeerState } from '@hypersync/network';
import type { Epoch, Genesis } from '../epoch/epoch.ts';
import type { EpochMember } from '../epoch/epoch-member.ts';
import { hasIdentity } from '../epoch/identity.ts';
import { logEpochOf } from '../epoch/lineage.ts';
import type { SendReport } from '../identity/announcer.ts';
import { Identity } from '../identity/identity.ts';
import type { IdentifiedNode, IdentitySettings } from '../identity/view.ts';
import { explainWaiting, identityProblem } from '../identity/waiting.ts';
import type { CatchUp, CatchUpOptions, OwnEpoch } from './catch-up.ts';
import type { EpochManagerEvents, NodeDeps } from './deps.ts';
import { Exclusion } from './exclusion.ts';
import { stateLostError } from './peers.ts';

interface ParticipatingNode {
  readonly member: () => EpochMember | null;
  readonly peers: () => readonly PeerState[];
  readonly catchUp: () => CatchUp | null;
  readonly send: SendReport;
  readonly report: (thrown: unknown) => void;
  readonly enter: (genesis: Genesis) => void;
  /** Tells the peers whether the mechanism is running. */
  readonly announce: () => void;
  /** Delivers the messages that arrived before the node took part. */
  readonly deliverEarly: () => void;
}

/** Decides whether a node takes part in its epoch. It does not if it has lost its data, or has been excluded. */
export class Participation {
  /** Null for a node that cannot lose its data, because it ends with its process. */
  readonly identity: Identity | null;
  readonly exclusion: Exclusion;
  readonly #deps: NodeDeps;
  readonly #node: ParticipatingNode;

  constructor(deps: NodeDeps, events: EpochManagerEvents, node: ParticipatingNode) {
    this.#deps = deps;
    this.#node = node;
    this.exclusion = new Exclusion({ ...node, self: deps.self, storage: deps.storage });
    this.identity = deps.identity === undefined ? null : this.#createIdentity(deps.identity, events);
  }

  /**
   * Whether this node is a founder of a cluster that does not exist yet.
   * @internal
   */
  get isFounding(): boolean {
    return this.identity?.view.standing === 'founding';
  }

  /** Why a node that has an epoch serves no clients; null if it does. */
  get refusal(): HyperSyncError | null {
    const isWaiting = this.identity?.isWaiting === true && this.#node.member() !== null;
    return this.exclusion.reason ?? (isWaiting ? this.waitingError : null);
  }

  /** What clients get from a node that waits for an epoch. Its code makes them try another member. */
  get waitingError(): HyperSyncError {
    const message = this.identity === null ? null : explainWaiting(this.identity.view);
    const fetching = this.#describeTransfer();
    if (message !== null)
      return new HyperSyncError(codes.nodeNotRunning, fetching ?? message, {
        hint: 'Use another member meanwhile.',
        details: { isRejoining: true },
      });
    return new HyperSyncError(
      codes.nodeNotRunning,
      fetching ?? `Node "${this.#deps.self}" is waiting to be added to the cluster.`,
    );
  }

  /** What the node puts into its handshake, and the check of its peers' handshakes. */
  get handshake(): CatchUpOptions['storageIds'] {
    const { identity } = this;
    if (identity === null) return this.#deps.storage.storageIds;
    return {
      get own() {
        return identity.introduction;
      },
      matches: (number, member, introduction) => {
        const epoch = this.#node.member()?.genesis.epoch;
        return epoch?.number !== number || identity.recognizes(epoch, member, introduction);
      },
    };
  }

  /** Whom the node believes while it waits for an epoch: the members that it knows, within their fault bounds. */
  get noEpoch(): OwnEpoch {
    const { self, bootstrap, plugin } = this.#deps;
    const view = this.identity?.view;
    const { members, config } = view?.cluster ?? bootstrap.epoch;
    return {
      self,
      epoch: 0,
      record: '',
      digest: '',
      bytes: new Uint8Array(),
      members: members.filter(({ id }) => id !== self),
      config,
      faults: view?.cluster.faults ?? plugin(bootstrap.epoch.mechanism).descriptor.faults,
      get newcomers() {
        return view?.trustsAnyPeer === true ? view.node.peers().map(({ id }) => id) : [];
      },
    };
  }

  /** Reads what earlier processes have stored. `stored` is the node's latest epoch, if it has one. */
  async load(stored: Genesis | undefined): Promise<void> {
    const {
      self,
      storage: { storageIds },
    } = this.#deps;
    if ((await this.exclusion.load()) !== null || stored === undefined || !hasIdentity(stored.epoch)) return;
    // The operator has deleted the exclusion, in order to save the node's own writes. Its peers still refuse it.
    if (storageIds.stateLostInEpoch >= logEpochOf(stored, self) && !storageIds.isRenewed) storageIds.markStateLost(0);
  }

  /** Returns why a reachable member is not participating, or null if no reason is known. */
  absenceOf(peer: NodeId): string | null {
    const { identity } = this;
    const problem = identity === null ? null : identityProblem(identity.view, peer, identity.takesPart);
    return problem ?? this.#node.catchUp()?.absenceOf(peer) ?? null;
  }

  /** Whether the node may follow the cluster into an epoch, or out of the cluster if that epoch lacks it. */
  mayEnter(epoch: Epoch): boolean {
    if (this.exclusion.isSuperseded) return false;
    return !epoch.members.some(({ id }) => id === this.#deps.self) || this.identity?.mayEnter(epoch) !== false;
  }

  /** Resolves to whether the member's mechanism may run. If it may not, the member is stopped. */
  async admit(member: EpochMember): Promise<boolean> {
    const { stateLostInEpoch } = this.#deps.storage.storageIds;
    if (this.exclusion.isSuperseded) this.halt(this.exclusion.reason!);
    else if (stateLostInEpoch >= logEpochOf(member.genesis, member.self)) this.#withdraw();
    else await this.identity?.awaitTurn(member);
    return !member.isRetired;
  }

  /** Call when the node turns out to lack votes that it has cast in an epoch. */
  loseState(epoch: number): void {
    if (this.identity !== null) return this.identity.loseState();
    this.#deps.storage.storageIds.markStateLost(epoch);
    this.#withdraw();
  }

  /** Stops serving until the process is restarted or the node enters another epoch. */
  halt(reason: HyperSyncError): void {
    const { member, report, announce } = this.#node;
    member()?.retire(reason).catch(report);
    this.exclusion.exclude(reason);
    announce();
  }

  #describeTransfer(): string | null {
    const progress = this.#node.catchUp()?.progress ?? null;
    if (progress === null) return null;
    const percent = Math.floor((100 * progress.bytes) / progress.totalBytes);
    return `Node "${this.#deps.self}" is waiting for its state transfer (${percent}%).`;
  }

  #withdraw(): void {
    const { self, storage } = this.#deps;
    const { member, catchUp, report, announce } = this.#node;
    const { stateLostInEpoch: epoch } = storage.storageIds;
    const view = this.identity?.view;
    if (view?.awaitsAdmission !== true)
      return this.halt(this.exclusion.reason ?? this.exclusion.record({ kind: 'outdated', epoch }));

    if (view.standing === 'lost') report(stateLostError(self, epoch, true));
    member()?.retire(this.waitingError).catch(report);
    catchUp()?.enter(this.noEpoch);
    announce();
  }

  #createIdentity(settings: IdentitySettings, events: EpochManagerEvents): Identity {
    const { self, storage, random, keys, bootstrap, joins, time, plugin } = this.#deps;
    const { member, peers, catchUp, send, enter, announce, deliverEarly } = this.#node;
    const node: IdentifiedNode = {
      self,
      settings,
      storage,
      random,
      keys,
      member,
      peers,
      configured: bootstrap.epoch,
      now: () => time.monotonic() / 1000,
      descriptorOf: (mechanism) => plugin(mechanism).descriptor,
      isMisconfigured: (peer) => catchUp()?.reasonToIgnore(peer) === 'stranger',
      emit: (change) => events.emit({ type: 'identity', node: self, identity: change }),
    };
    return new Identity(node, {
      send,
      notifier: events.notifier,
      isExcluded: () => this.exclusion.reason !== null,
      introduce: () => {
        catchUp()?.renewHandshake();
        announce();
        deliverEarly();
      },
      startAfresh: () => (joins ? catchUp()?.enter(this.noEpoch) : enter(bootstrap)),
      withdraw: () => this.#withdraw(),
      supersede: (epoch) => this.halt(this.exclusion.record({ kind: 'superseded', epoch })),
      readmit: (current, readmission) => events.readmit?.(current, readmission),
    });
  }
}
