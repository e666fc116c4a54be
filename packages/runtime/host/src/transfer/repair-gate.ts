import type { Descriptor, Micros, NodeId } from '@hypersync/interface';
import type { Time } from '../primitives/time.ts';

/** Smaller messages are cheap to repeat. */
const MIN_BYTES = 32 * 1024;
/** Unbroken congestion of this length shows a slow link, which is remembered for a while. */
const SLOW_AFTER: Micros = 700_000;
const SLOW_FOR: Micros = 5_000_000;
/** The transport takes up to this long to report the congestion that a message causes. */
const REPORT_DELAY: Micros = 50_000;
/** A request for the next part can overtake the news that the last one has arrived, so its answer waits this long. */
const HOLD: Micros = 300_000;
/** A repair passes after this long in any case, because a faulty member can keep another one congested. */
const MAX_REFUSAL: Micros = 30_000_000;

interface Repair {
  readonly bytes: Uint8Array;
  readonly send: () => void;
}

interface Recipient {
  congestedSince: Micros | null;
  slowUntil: Micros;
  refusedSince: Micros | null;
  held: Repair | null;
  justSent: Repair | null;
}

/** Whether a mechanism broadcasts its writes, and any member can supply those that another one lacks. */
export function repairsFromAnyMember({ guarantee, faults }: Descriptor): boolean {
  if (guarantee === 'total-order') return faults.model !== 'crash';
  return guarantee === 'convergent' || guarantee === 'causal';
}

/**
 * Drops large repairs for a member that is already receiving over a slow link. Every peer sees what that member lacks,
 * and none sees that it is on its way, so each would send a copy. The mechanism asks again for what is still missing.
 */
export class RepairGate {
  readonly #time: Time;
  readonly #recipients = new Map<NodeId, Recipient>();

  constructor(time: Time) {
    this.#time = time;
  }

  /** Calls `send` now, shortly or never. */
  offer(to: NodeId, bytes: Uint8Array, send: () => void): void {
    if (bytes.length < MIN_BYTES) return send();
    const recipient = this.#recipient(to);
    if (recipient.justSent !== null && Buffer.compare(recipient.justSent.bytes, bytes) === 0) return;
    const now = this.#time.monotonic();
    const isOverdue = now - (recipient.refusedSince ?? now) >= MAX_REFUSAL;
    if (isBusy(recipient, now) && !isOverdue) this.#hold(recipient, { bytes, send });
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
      if (recipient.held !== null) this.#pass(recipient, recipient.held);
    }
  }

  #hold(recipient: Recipient, repair: Repair): void {
    const now = this.#time.monotonic();
    recipient.refusedSince ??= now;
    recipient.held = repair;
    this.#time.wake(now + HOLD, () => {
      if (recipient.held === repair) recipient.held = null;
    });
  }

  #pass(recipient: Recipient, repair: Repair): void {
    recipient.refusedSince = null;
    recipient.held = null;
    recipient.justSent = repair;
    this.#time.wake(this.#time.monotonic() + REPORT_DELAY, () => {
      if (recipient.justSent === repair) recipient.justSent = null;
    });
    repair.send();
  }

  #recipient(id: NodeId): Recipient {
    const known = this.#recipients.get(id);
    if (known !== undefined) return known;
    const recipient = { congestedSince: null, slowUntil: 0, refusedSince: null, held: null, justSent: null };
    this.#recipients.set(id, recipient);
    return recipient;
  }
}

function isBusy({ congestedSince, slowUntil, justSent }: Recipient, now: Micros): boolean {
  if (now < slowUntil) return congestedSince !== null || justSent !== null;
  return congestedSince !== null && now - congestedSince >= SLOW_AFTER;
}
