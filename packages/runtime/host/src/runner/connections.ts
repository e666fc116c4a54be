import type { NodeId } from '@hypersync/interface';
import type { Transport } from '@hypersync/network';
import { periodsSince } from '../epoch/epoch-history.ts';
import type { ClusterMember, Epoch } from '../epoch/epoch.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import { clusterIdOf, followsClusterFile, isMemberOf } from '../lifecycle/knowledge.ts';
import { callersOf } from '../lifecycle/meeting.ts';
import { peerAddresses } from './addresses.ts';
import type { NodeDeps } from './deps.ts';
import type { LifecycleRunner } from './lifecycle-runner.ts';

interface ConnectedNode {
  readonly runner: Pick<LifecycleRunner, 'state' | 'dispatch'>;
  readonly current: () => EpochMember | null;
  readonly previous: () => EpochMember | null;
  readonly transport: () => Pick<Transport, 'connect'> | null;
}

/** Chooses the nodes to which a node is connected. */
export class Connections {
  readonly #deps: NodeDeps;
  readonly #node: ConnectedNode;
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

  /** The nodes that have been invited, and are not members of the current epoch. */
  get prospective(): readonly NodeId[] {
    const epoch = this.#node.current()?.genesis.epoch;
    return epoch === undefined ? [] : this.#invited.flatMap(({ id }) => (isMemberOf(epoch, id) ? [] : id));
  }

  /**
   * Announces this node's new address if a proposed epoch changes it. The change may need the votes of peers that
   * cannot reach the old address.
   */
  onProposal({ members }: Epoch): void {
    if (this.#isMoving || !this.#hasMovedIn(members)) return;
    this.#isMoving = true;
    this.update();
  }

  /** Forgets the invitations and the proposal of the former epoch. The connections change at the next `update`. */
  reset(): void {
    this.#isMoving = false;
    this.#invited = [];
  }

  /** Connects to the members of the current epoch, of the previous one while it runs, to callers and to invitees. */
  update(): void {
    const { runner, previous, transport } = this.#node;
    const { state } = runner;
    const current = this.#node.current();
    const epoch = current?.genesis.epoch;
    const remembered = followsClusterFile(state) ? state.memory.cluster!.members : [];
    const members = [...(epoch ?? this.#deps.bootstrap.epoch).members, ...remembered];
    const all = [...callersOf(state), ...(previous()?.genesis.epoch.members ?? []), ...members, ...this.#invited];
    const announcesMove = this.#isMoving || this.#hasMovedIn([...members, ...this.#invited]);
    const founders = current === null ? [] : foundersBefore(current);
    const peers = peerAddresses(all, this.#deps, current).map((peer) => ({
      ...peer,
      ...(epoch?.members.some(({ id }) => id === peer.id) === true && { listedIn: epoch.number }),
      ...(founders.includes(peer.id) && { isEager: true }),
      ...(announcesMove && { announcesMove }),
    }));
    transport()?.connect(peers, epoch?.number, clusterIdOf(state) ?? undefined);
    runner.dispatch({ kind: 'linked', peers: peers.map(({ id }) => id) });
  }

  #hasMovedIn(members: readonly ClusterMember[]): boolean {
    return members.some(({ id, hasMoved }) => id === this.#deps.self && hasMoved === true);
  }
}

/**
 * Returns the founders of the cluster, or none if this node is a founder. A later member dials the founders often,
 * because a founder that is rebuilt from its configuration listens only briefly.
 */
function foundersBefore({ self, genesis }: EpochMember): readonly NodeId[] {
  const [first] = periodsSince(genesis, 1);
  const founders = first?.members.map(({ id }) => id) ?? [];
  return founders.includes(self) ? [] : founders;
}
