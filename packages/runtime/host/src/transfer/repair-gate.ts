import type { Micros, NodeId } from '@hypersync/interface';
import type { Time } from '../primitives/time.ts';

/** The size from which a repair is held back. Smaller messages are cheap to repeat. */
const MIN_BYTES = 32 * 1024;
/** Unbroken congestion of this length shows a slow link, which is remembered for a while. */
const SLOW_AFTER: Micros = 700_000;
const SLOW_FOR: Micros = 5_000_000;
/** The transport takes up to this long to report the congestion that a message causes. */
const REPORT_DELAY: Micros = 50_000;
/**
 * A request for the next part can arrive before the transport reports that the previous part was delivered, so the
 * answer waits this long.
 */
const HOLD: Micros = 300_000;
/** After congestion, the member that was sending gets this long to continue before another one may. */
const HEAD_START: Micros = 700_000;
/** A repair passes after this long in any case, because a faulty member can keep another one congested. */
const MAX_REFUSAL: Micros = 30_000_000;

interface Repair {
  readonly bytes: Uint8Array;
  readonly send: () => void;
}

interface Recipient {
  congestedSince: Micros | null;
  clearedAt: Micros;
  slowUntil: Micros;
  /** Whether this node has sent a repair, and has seen no other member sending since. */
  isOurTurn: boolean;
  refusedSince: Micros | null;
  held: Repair | null;
  justSent: Repair | null;
}

/**
 * Drops large repairs for a member that is already receiving over a slow link. Every peer sees which data that member
 * lacks, but no peer sees that the data is already on its way. Each peer would therefore send a copy. The mechanism
 * asks again for what is still missing.
 */
export class RepairGate {
  readonly #time: Time;
  readonly #isSendingTo: (id: NodeId) => boolean;
  readonly #recipients = new Map<NodeId, Recipient>();

  constructor(time: Time, isSendingTo: (id: NodeId) => boolean) {
    this.#time = time;
    this.#isSendingTo = isSendingTo;
  }

  /** Calls `send` now, shortly or never. */
  offer(to: NodeId, bytes: Uint8Array, send: () => void): void {
    if (bytes.length < MIN_BYTES) return send();
    const recipient = this.#recipient(to);
    if (recipient.justSent !== null && Buffer.compare(recipient.justSent.bytes, bytes) === 0) return;
    const now = this.#time.monotonic();
    const isOverdue = now - (recipient.refusedSince ?? now) >= MAX_REFUSAL;
    if (isBusy(recipient, now) && !isOverdue) this.#hold(recipient, { bytes, send }, this.#isSendingTo(to));
    else this.#pass(recipient, { bytes, send });
  }

  /** Takes the transport's report of the congested members. */
  update(congested: readonly NodeId[]): void {
    const now = this.#time.monotonic();
    for (const id of congested) {
      const recipient = this.#recipient(id);
      if (recipient.congestedSince === null && now >= recipient.slowUntil) recipient.refusedSince = null;
      recipient.congestedSince ??= now;
    }
    for (const [id, recipient] of this.#recipients) {
      if (recipient.congestedSince === null || congested.includes(id)) continue;
      if (now - recipient.congestedSince >= SLOW_AFTER) recipient.slowUntil = now + SLOW_FOR;
      recipient.congestedSince = null;
      recipient.clearedAt = now;
      if (recipient.held !== null && recipient.isOurTurn) this.#pass(recipient, recipient.held);
    }
  }

  /**
   * Keeps the latest repair for `HOLD`, and then drops it if the recipient is still congested. Otherwise the repair is
   * sent, but no sooner than `HEAD_START` after the congestion. `update` sends it earlier if it is this node's turn.
   */
  #hold(recipient: Recipient, repair: Repair, isSending: boolean): void {
    const now = this.#time.monotonic();
    recipient.refusedSince ??= now;
    // The request was made before the last repair arrived, so it asks for the same data again.
    if (isSending) return;
    recipient.held = repair;
    this.#time.wake(now + HOLD, () => {
      const { congestedSince, clearedAt } = recipient;
      // This node was not sending, so congestion that has not cleared since is taken for another member's repair.
      if (congestedSince !== null && clearedAt < now) recipient.isOurTurn = false;
      if (congestedSince === null) this.#time.wake(clearedAt + HEAD_START, () => this.#release(recipient, repair));
      else this.#release(recipient, repair);
    });
  }

  #release(recipient: Recipient, repair: Repair): void {
    if (recipient.held !== repair) return;
    recipient.held = null;
    if (recipient.congestedSince === null) this.#pass(recipient, repair);
  }

  #pass(recipient: Recipient, repair: Repair): void {
    recipient.refusedSince = null;
    recipient.held = null;
    recipient.isOurTurn = true;
    recipient.justSent = repair;
    this.#time.wake(this.#time.monotonic() + REPORT_DELAY, () => {
      if (recipient.justSent === repair) recipient.justSent = null;
    });
    repair.send();
  }

  #recipient(id: NodeId): Recipient {
    const known = this.#recipients.get(id);
    if (known !== undefined) return known;
    const recipient = {
      congestedSince: null,
      clearedAt: 0,
      slowUntil: 0,
      isOurTurn: false,
      refusedSince: null,
      held: null,
      justSent: null,
    };
    this.#recipients.set(id, recipient);
    return recipient;
  }
}

/**
 * Whether a repair must wait. On a link that is known to be slow, it waits during any congestion, just after this
 * node's last repair, and during another member's head start. On other links, it waits only after `SLOW_AFTER` of
 * congestion.
 */
function isBusy({ congestedSince, clearedAt, slowUntil, isOurTurn, justSent }: Recipient, now: Micros): boolean {
  const mustYield = !isOurTurn && now < clearedAt + HEAD_START;
  if (now < slowUntil) return congestedSince !== null || justSent !== null || mustYield;
  return congestedSince !== null && now - congestedSince >= SLOW_AFTER;
}
