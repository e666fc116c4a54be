import { toHex } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { encodeVote, NO_VOTE, type Vote } from '../continuation/votes.ts';
import { needsAllToSeal } from '../epoch/fault-model.ts';
import { quorumOf } from '../epoch/quorum.ts';
import { acceptedId, chosenId, newBallot, nextVote, parseVote, type Votes } from './founding-vote.ts';
import type { IdentityView } from './view.ts';

/** How long a founder waits for a peer that neither answers nor refuses the connection. */
const ASK_MS = 3_000;
/** Slightly longer than the longest delay between a member's attempts to connect. */
const LISTEN_MS = 6_000;
/** Likewise for a member of this release that was added later. It must do where this is most likely a first start. */
const BRIEF_LISTEN_MS = 1_500;
/** A founder starts a ballot after this long without progress, times its place among those that are connected. */
const BALLOT_MS = 1_000;

type Outcome =
  | { readonly kind: 'pending' }
  | { readonly kind: 'founded'; readonly clusterId: string }
  /** The cluster exists, and must admit this node before it votes. */
  | { readonly kind: 'too-late' };

const PENDING: Outcome = { kind: 'pending' };

/**
 * Decides what a node with an empty data directory and no cluster file does. It first asks its peers. If none knows of
 * a cluster, a quorum of founders chooses an ID. Otherwise it takes its place only if nobody has used that before.
 */
export class Founding {
  readonly #view: IdentityView;
  #vote: Vote;
  #beganAt: number | null = null;
  #votedAt = 0;
  #hasAsked = false;
  #isWitness = false;

  constructor(view: IdentityView) {
    const { foundingVote } = view.node.storage.storageIds;
    this.#view = view;
    this.#vote = (foundingVote === null ? null : parseVote(foundingVote)) ?? NO_VOTE;
  }

  /** The node's durable vote, in hex. */
  get vote(): string {
    return toHex(encodeVote(this.#vote));
  }

  /** Whether every peer has answered, is not running, or has had its time. */
  get hasAsked(): boolean {
    return this.#hasAsked;
  }

  /** Whether this process has voted before it heard of a founded cluster. */
  get isWitness(): boolean {
    return this.#isWitness;
  }

  /** Mechanisms that need no quorum choose the ID by a majority. */
  readonly isQuorum = (founders: readonly NodeId[]): boolean => {
    const { cluster } = this.#view;
    if (needsAllToSeal(cluster.descriptor)) return 2 * founders.length > cluster.members.length;
    return quorumOf(cluster.descriptor, cluster).isMetBy(founders);
  };

  /** Takes the next steps that the peers' reports allow. Calls must not overlap. */
  async advance(): Promise<Outcome> {
    const view = this.#view;
    const { remembered, reports } = view;
    if (remembered !== null && remembered.incarnation !== view.incarnation) return { kind: 'too-late' };
    if (view.isCredible(reports.where((report) => view.isObjection(report)))) return { kind: 'too-late' };
    this.#hasAsked ||= this.#isAskingOver();

    const isFirst = !view.hasSignsOfCluster;
    if (this.#hasAsked && (isFirst || this.#vote !== NO_VOTE)) await this.#cast(isFirst);
    const clusterId = chosenId(this.#votes());
    return clusterId === null ? this.#followFounded() : { kind: 'founded', clusterId };
  }

  #isAskingOver(): boolean {
    const { node, reports } = this.#view;
    this.#beganAt ??= node.now();
    this.#votedAt = node.now();
    const waitedMs = node.now() - this.#beganAt;
    if (waitedMs < this.#listenMs()) return false;
    const silent = node
      .peers()
      .filter(({ id, problem }) => reports.of(id) === undefined && problem?.includes('ECONNREFUSED') !== true);
    return silent.length === 0 || waitedMs >= ASK_MS;
  }

  #listenMs(): number {
    const { node, reports, others } = this.#view;
    if (!node.settings.listensFirst) return 0;
    if (!node.settings.clusterFile.isWritable) return LISTEN_MS;
    const haveAllAnswered = others.length > 0 && others.every((id) => reports.of(id) !== undefined);
    return haveAllAnswered ? 0 : BRIEF_LISTEN_MS;
  }

  #votes(own = this.#vote): Votes {
    const { node, others, reports } = this.#view;
    const votes = new Map([[node.self, own]]);
    for (const id of others) {
      const text = reports.of(id)?.vote;
      const vote = text == null || node.isMisconfigured(id) ? null : parseVote(text);
      if (vote !== null) votes.set(id, vote);
    }
    return { self: node.self, votes, isQuorum: this.isQuorum };
  }

  async #cast(mayPropose: boolean): Promise<void> {
    const { random, storage, now } = this.#view.node;
    const react = (own: Vote): Vote => nextVote(this.#votes(own), () => random.bytes(16));
    if (chosenId(this.#votes()) !== null) return;
    let vote = react(this.#vote);
    if (vote === this.#vote && mayPropose && this.#isBallotDue()) vote = react(newBallot(this.#votes()));
    if (vote === this.#vote) return;

    storage.storageIds.setFoundingVote(toHex(encodeVote(vote)));
    await storage.storageIds.flush();
    this.#vote = vote;
    this.#isWitness ||= mayPropose;
    this.#votedAt = now();
  }

  #isBallotDue(): boolean {
    const { node, connected } = this.#view;
    const present = [...this.#votes().votes.keys()].filter((id) => id === node.self || connected.includes(id));
    if (!this.isQuorum(present)) {
      this.#votedAt = node.now();
      return false;
    }
    // The delay grows with the round, so that slow disks get their time.
    const turns = present.sort().indexOf(node.self) + Math.min(this.#vote.promised.round, 10);
    return node.now() - this.#votedAt >= turns * BALLOT_MS;
  }

  #followFounded(): Outcome {
    const view = this.#view;
    const { reports, node } = view;
    const members = reports.where((report, id) => report.standing === 'member' && !node.isMisconfigured(id));
    for (const clusterId of new Set(members.map((id) => reports.of(id)!.clusterId))) {
      const founded = members.filter((id) => reports.of(id)!.clusterId === clusterId);
      if (clusterId === null || !view.isCredible(founded)) continue;
      if (acceptedId(this.#vote) === clusterId) return { kind: 'founded', clusterId };
      // A node that can write by itself follows a later epoch like any member that was away.
      const hasMovedOn = view.isCredible(founded.filter((id) => reports.of(id)!.epoch > 1));
      if (hasMovedOn && !needsAllToSeal(view.cluster.descriptor)) return { kind: 'too-late' };
      if (this.#hasAsked && this.#isFirstStart(founded)) return { kind: 'founded', clusterId };
    }
    return PENDING;
  }

  /**
   * It is certain if one of `founded` must be in any quorum that this node was in. A late founder may be needed for the
   * quorum, so it also goes by a missing cluster file, or by a member that has always been running and has not met it.
   */
  #isFirstStart(founded: readonly NodeId[]): boolean {
    const view = this.#view;
    const { node, others, reports, cluster } = view;
    const denying = founded.filter((id) => !view.isObjection(reports.of(id)!));
    const unsure = others.filter((id) => !denying.includes(id));
    if (unsure.length === 0 || !this.isQuorum([node.self, ...unsure])) return true;
    if (denying.length < founded.length) return false;
    const hasWitness = view.isCredible(denying.filter((id) => reports.of(id)!.isWitness));
    return hasWitness || node.settings.clusterFile.isWritable || needsAllToSeal(cluster.descriptor);
  }
}
