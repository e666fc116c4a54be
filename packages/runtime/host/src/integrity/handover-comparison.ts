import { createHash } from 'node:crypto';
import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import { count, decode, encode, record, text } from '@hypersync/base/shape';
import type { NodeId } from '@hypersync/interface';
import type { Epoch, Genesis, TransferredState } from '../epoch/epoch.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import { ChangeNotifier } from '../primitives/notifier.ts';
import { UnknownTopicError } from '../requests/peer-calls.ts';
import { currentMember, type IntegrityContext } from './context.ts';
import { isConsent, isFinal, isObjection, judge, type Objection, type Verdict } from './verdict.ts';

const onCallFailed = bestEffortErrorHandler('Asking a member for the digest of its final state');

/** The call in which two members swap their claims. The reply is empty if the member has ended no epoch yet. */
const TOPIC = 'handover-digest';
const RETRY_MS = 500;
/** How long a member waits for a verdict while nobody contradicts it. The others may have left for good. */
const PATIENCE_MS = 5000;

/** The digest of what a member hands over at the end of an epoch. It is empty for a release that does not say. */
interface Claim {
  readonly epoch: number;
  readonly digest: string;
}

const isClaim = record<Claim>({ epoch: count, digest: text });

/**
 * Compares the state that a member hands over, before it starts the next epoch from it. Later would be too late: a new
 * member may have copied the state, and a mechanism without a log merges the states instead of comparing them.
 */
export class HandoverComparison {
  readonly #context: IntegrityContext;
  /** The latest claim of each member, including this one. */
  readonly #claims = new Map<NodeId, Claim>();
  readonly #changes = new ChangeNotifier();

  constructor(context: IntegrityContext) {
    this.#context = context;
    context.signal.addEventListener('abort', () => this.#changes.notify());
    context.calls.serve(TOPIC, async (request, from) => {
      this.#record(from, decode(request, isClaim));
      const own = this.#claims.get(context.self);
      return own === undefined ? new Uint8Array() : encode(own);
    });
  }

  /**
   * Resolves to whether the member may go on with its genesis. A dispute that would carry over holds it back for as
   * long as an absent member could decide that dispute.
   */
  async compare(member: EpochMember, next: Genesis, object: (verdict: Objection) => void): Promise<boolean> {
    const own = { epoch: member.genesis.epoch.number, digest: digestOf(next.transferred) };
    const current = (): [NodeId, Claim][] => [...this.#claims].filter(([, { epoch }]) => epoch === own.epoch);
    const verdict = (): Verdict =>
      judge(member, new Map(current().flatMap(([id, { digest }]) => (digest === '' ? [] : [[id, digest]]))));
    const isSettled = (): boolean =>
      isFinal(verdict()) || isConsent(verdict()) || current().length > member.peers.length;
    const isOver = (): boolean => member !== currentMember(this.#context) || this.#context.signal.aborted;
    const patientUntil = performance.now() + PATIENCE_MS;
    this.#claims.set(member.self, own);
    while (!isOver()) {
      for (const peer of member.peers) void this.#swap(peer, own);
      await this.#changes.until(() => isSettled() || isOver(), RETRY_MS);
      if (isOver() || (!isSettled() && performance.now() < patientUntil)) continue;
      const found = verdict();
      if (!isObjection(found)) return true;
      const isStaying = stays(next.epoch, member.self);
      if (isStaying) object(found);
      const absent = member.peers.filter((peer) => this.#claims.get(peer)?.epoch !== own.epoch);
      if (isSettled() || !carriesDispute(next.epoch, member.self, found.others, absent))
        return found.kind !== 'differs' || !isStaying;
    }
    return false;
  }

  async #swap(peer: NodeId, own: Claim): Promise<void> {
    try {
      this.#record(peer, decode(await this.#context.calls.call(peer, TOPIC, encode(own)), isClaim));
    } catch (thrown) {
      if (thrown instanceof UnknownTopicError) this.#record(peer, { ...own, digest: '' });
      else onCallFailed(thrown);
    }
  }

  #record(id: NodeId, claim: Claim | null): void {
    if (claim === null) return;
    this.#claims.set(id, claim);
    this.#changes.notify();
  }
}

/** Whether an epoch may start from two states: both sides stay, or an absent member does, who may take either side. */
export function carriesDispute(
  next: Epoch,
  self: NodeId,
  rivals: readonly NodeId[],
  absent: readonly NodeId[],
): boolean {
  const isKept = (id: NodeId): boolean => stays(next, id);
  return rivals.length > 0 && ((isKept(self) && rivals.some(isKept)) || absent.some(isKept));
}

const stays = ({ members }: Epoch, id: NodeId): boolean => members.some((member) => member.id === id);

function digestOf(transferred: TransferredState): string {
  const hash = createHash('sha256').update(transferred.kind);
  if (transferred.kind === 'checkpoint') hash.update(transferred.checkpoint.head.hash);
  if (transferred.kind === 'application') hash.update(transferred.snapshot);
  // An application may list equal states in different orders.
  const entries = transferred.kind === 'keyed' ? transferred.entries.toSorted((a, b) => (a.key < b.key ? -1 : 1)) : [];
  for (const { key, values } of entries) {
    hash.update(JSON.stringify([key, ...values.map(({ length }) => length)]));
    for (const value of values) hash.update(value);
  }
  return hash.digest('hex');
}
