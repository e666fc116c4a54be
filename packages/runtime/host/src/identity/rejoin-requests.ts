import { toUtf8 } from '@hypersync/base';
import { TokenBucket } from '@hypersync/base/token-bucket';
import type { NodeId } from '@hypersync/interface';
import { mayDecide } from '../continuation/proposer.ts';
import type { ClusterMember, Epoch } from '../epoch/epoch.ts';
import type { EpochMember } from '../epoch/epoch-member.ts';
import { needsAllToSeal } from '../epoch/fault-model.ts';
import {
  foundingEpochOf,
  hasIdentity,
  incarnationIn,
  type IdentityReport,
  type RejoinRefusal,
} from '../epoch/identity.ts';
import { quorumOf } from '../epoch/quorum.ts';
import type { IdentityView } from './view.ts';

/** How long a request must stand. If the former incarnation is still running, it reconnects in that time. */
const SETTLE_MS = 1_500;
/** A member may rejoin this often in a row, and then once a minute, so that it cannot force epoch after epoch. */
const BURST = 3;
const PER_SECOND = 1 / 60;

interface Request {
  readonly incarnation: string;
  readonly process: string;
  readonly since: number;
  state: 'settling' | 'supported' | RejoinRefusal;
}

/** Returns what a node signs to prove that an incarnation is its own. */
export function rejoinStatement(id: NodeId, incarnation: string): Uint8Array {
  return toUtf8(`hypersync: node ${id} rejoins as ${incarnation}`);
}

/** A member's judgement of the other members' requests to rejoin. */
export class RejoinRequests {
  readonly #view: IdentityView;
  readonly #budgets = new Map<NodeId, { readonly bucket: TokenBucket; charged: string }>();
  #requests: ReadonlyMap<NodeId, Request> = new Map();

  constructor(view: IdentityView) {
    this.#view = view;
  }

  get supported(): IdentityReport['supported'] {
    const supported = [...this.#requests].filter(([, { state }]) => state === 'supported');
    return supported.map(([id, { incarnation }]) => ({ id, incarnation }));
  }

  refusalOf(peer: NodeId): RejoinRefusal | null {
    const state = this.#requests.get(peer)?.state ?? null;
    return state === 'settling' || state === 'supported' ? null : state;
  }

  /** Judges the last reports. `epoch` is null if this node does not take part in one. Calls must not overlap. */
  async update(epoch: Epoch | null): Promise<void> {
    const requests = new Map<NodeId, Request>();
    for (const member of epoch?.members ?? []) {
      const report = this.#view.reports.of(member.id);
      if (report !== undefined && this.#needsEpoch(epoch!, member.id, report))
        requests.set(member.id, await this.#judge(member, report));
    }
    this.#requests = requests;
  }

  /** Returns the incarnations that this member and enough others to end the epoch support. */
  approved({ genesis: { epoch }, descriptor, driver }: EpochMember): ReadonlyMap<NodeId, string> {
    const pending = this.supported.filter(({ id, incarnation }) => incarnationIn(epoch, id) !== incarnation);
    const lost = pending.map(({ id }) => id);
    const isQuorum = (ids: readonly NodeId[]): boolean =>
      needsAllToSeal(descriptor)
        ? mayDecide(epoch, ids, lost)
        : quorumOf(descriptor, epoch, driver.lastStatus?.detail, driver.lastStatus?.leader).isMetBy(ids);
    const approved = pending.filter(({ id, incarnation }) => isQuorum(this.#supportersOf(id, incarnation)));
    return new Map(approved.map(({ id, incarnation }) => [id, incarnation]));
  }

  #supportersOf(id: NodeId, incarnation: string): readonly NodeId[] {
    const { node, reports, connected } = this.#view;
    const supports = (peer: NodeId): boolean =>
      reports.of(peer)?.supported.some((one) => one.id === id && one.incarnation === incarnation) === true;
    return [node.self, ...connected.filter((peer) => peer !== id && !this.#view.isForeign(peer) && supports(peer))];
  }

  #needsEpoch(epoch: Epoch, id: NodeId, report: IdentityReport): boolean {
    const view = this.#view;
    if (!report.asksToRejoin || !hasIdentity(epoch) || !view.connected.includes(id)) return false;
    if (report.clusterId !== null && report.clusterId !== view.clusterId) return false;
    const hasUnusedPlace =
      epoch.number === foundingEpochOf(epoch) && view.expectedOf(id) === null && report.epoch < epoch.number;
    return !hasUnusedPlace && incarnationIn(epoch, id) !== report.incarnation;
  }

  async #judge(member: ClusterMember, report: IdentityReport): Promise<Request> {
    const { node, reports } = this.#view;
    const known = this.#requests.get(member.id);
    const isKnown = known?.incarnation === report.incarnation && known.process === report.process;
    const request = isKnown ? known : await this.#open(member, report);
    if (request.state === 'wrong-key') return request;
    if (reports.isDuplicated(member.id)) request.state = 'duplicate';
    else if (request.state !== 'supported' && node.now() - request.since >= SETTLE_MS)
      request.state = this.#isWithinRate(member.id, request.incarnation) ? 'supported' : 'too-often';
    return request;
  }

  async #open(member: ClusterMember, { incarnation, process, signature }: IdentityReport): Promise<Request> {
    const { keys, now } = this.#view.node;
    const statement = rejoinStatement(member.id, incarnation);
    const isProved =
      member.publicKey === '' || (await keys([member]).verify(member.id, statement, Buffer.from(signature, 'hex')));
    return { incarnation, process, since: now(), state: isProved ? 'settling' : 'wrong-key' };
  }

  /** An incarnation is charged once, however often it reconnects. */
  #isWithinRate(id: NodeId, incarnation: string): boolean {
    const clock = { monotonic: () => this.#view.node.now() * 1000 };
    const budget = this.#budgets.get(id) ?? { bucket: new TokenBucket(PER_SECOND, clock, BURST), charged: '' };
    this.#budgets.set(id, budget);
    if (budget.charged !== incarnation && budget.bucket.take()) budget.charged = incarnation;
    return budget.charged === incarnation;
  }
}
