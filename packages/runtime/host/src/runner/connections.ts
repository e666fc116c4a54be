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

  /** Call when an epoch is proposed. If it moves this node, it may need peers that cannot find the node. */
  onProposal({ members }: Epoch): void {
    if (this.#isMoving || !this.#hasMovedIn(members)) return;
    this.#isMoving = true;
    this.update();
  }

  /** Call when the node enters an epoch. It takes effect with the next `update`. */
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
    const unaware = current === null ? [] : foundersWithout(current);
    const peers = peerAddresses(all, this.#deps, current).map((peer) => ({
      ...peer,
      ...(epoch?.members.some(({ id }) => id === peer.id) === true && { listedIn: epoch.number }),
      ...(unaware.includes(peer.id) && { isEager: true }),
      ...(announcesMove && { announcesMove }),
    }));
    transport()?.connect(peers, epoch?.number, clusterIdOf(state) ?? undefined);
    runner.dispatch({ kind: 'linked', peers: peers.map(({ id }) => id) });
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
