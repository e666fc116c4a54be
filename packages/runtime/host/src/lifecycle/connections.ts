import type { NodeId } from '@hypersync/interface';
import type { PeerAddress, UnexpectedCall } from '@hypersync/network';
import { periodsSince } from '../epoch/epoch-history.ts';
import type { ClusterMember, Epoch } from '../epoch/epoch.ts';
import type { EpochMember } from '../epoch/epoch-member.ts';
import type { IdentityView } from '../identity/view.ts';
import type { NodeDeps } from './deps.ts';
import { peerAddresses } from './peers.ts';

const MAX_CALLERS = 64;

interface ConnectedNode {
  readonly current: () => EpochMember | null;
  readonly previous: () => EpochMember | null;
  readonly identity: IdentityView | undefined;
  readonly connect: (peers: readonly PeerAddress[], epoch: number | undefined) => void;
}

/** Chooses the nodes to which a node is connected. */
export class Connections {
  readonly #deps: NodeDeps;
  readonly #node: ConnectedNode;
  /** Nodes that list this one as a member of an epoch which it does not know. */
  readonly #callers = new Map<NodeId, PeerAddress>();
  #invited: readonly ClusterMember[] = [];
  /** Whether an epoch has been proposed in which this node has moved. */
  #isMoving = false;

  constructor(deps: NodeDeps, node: ConnectedNode) {
    this.#deps = deps;
    this.#node = node;
  }

  /** Connects to prospective members, and to members at their prospective addresses. An empty list undoes that. */
  invite(members: readonly ClusterMember[]): void {
    this.#invited = members;
    this.update();
  }

  /** Whether a node has been invited, and is not a member of the current epoch. */
  isProspective(node: NodeId): boolean {
    const isNode = ({ id }: ClusterMember): boolean => id === node;
    return this.#invited.some(isNode) && this.#node.current()?.genesis.epoch.members.some(isNode) === false;
  }

  /** Call when an epoch is proposed. If it moves this node, it may need peers that cannot find the node. */
  onProposal({ members }: Epoch): void {
    if (this.#isMoving || !this.#hasMovedIn(members)) return;
    this.#isMoving = true;
    this.update();
  }

  /** Call when the node has entered an epoch. */
  reset(): void {
    this.#callers.clear();
    this.#isMoving = false;
    this.invite([]);
  }

  /** A node that may have lost its data answers members that were added after its configuration was written. */
  onUnexpectedCall({ id, address, listedIn, isConnected }: UnexpectedCall): void {
    const { identity } = this.#node;
    if (isConnected) return identity?.reports.noteCall(id);
    if (identity === undefined || listedIn <= 1 || this.#callers.size >= MAX_CALLERS) return;
    if (!identity.awaitsAdmission && identity.lastEpoch > 1) return;
    this.#callers.set(id, { id, address });
    this.update();
  }

  /** Connects to the members of the current epoch, of the previous one while it runs, and to prospective members. */
  update(): void {
    const { identity, previous, connect } = this.#node;
    const current = this.#node.current();
    const epoch = current?.genesis.epoch;
    const members = epoch?.members ?? [...this.#deps.bootstrap.epoch.members, ...(identity?.remembered?.members ?? [])];
    const all = [...this.#callers.values(), ...(previous()?.genesis.epoch.members ?? []), ...members, ...this.#invited];
    const announcesMove = this.#isMoving || this.#hasMovedIn([...members, ...this.#invited]);
    const unaware = current === null ? [] : foundersWithout(current);
    const peers = peerAddresses(all, this.#deps, current).map((peer) => ({
      ...peer,
      ...(epoch?.members.some(({ id }) => id === peer.id) === true && { listedIn: epoch.number }),
      ...(unaware.includes(peer.id) && { isEager: true }),
      ...(announcesMove && { announcesMove }),
    }));
    identity?.reports.retain(peers.map(({ id }) => id));
    connect(peers, epoch?.number);
  }

  #hasMovedIn(members: readonly ClusterMember[]): boolean {
    return members.some(({ id, hasMoved }) => id === this.#deps.self && hasMoved === true);
  }
}

/** Returns the founders if this node came later. One that is rebuilt from its configuration listens only briefly. */
function foundersWithout({ self, genesis }: EpochMember): readonly NodeId[] {
  const [first] = periodsSince(genesis, 1);
  const founders = first?.members.map(({ id }) => id) ?? [];
  return founders.includes(self) ? [] : founders;
}
