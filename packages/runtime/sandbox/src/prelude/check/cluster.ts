import {
  SUSPECT_PHI,
  type Effects,
  type Input,
  type MechanismInit,
  type Micros,
  type Outcome,
  type Send,
  type Ticket,
} from '@hypersync/interface';
import { CheckFailure } from './failure.ts';
import { Member, type Installation } from './member.ts';

/** What all members of an epoch have in common. */
export type EpochPlan = Pick<MechanismInit, 'members' | 'epoch' | 'featureVersion' | 'format' | 'lineage'>;

/** The simulated time that a step takes. It lets timers fire while the members keep each other busy. */
const STEP_TIME: Micros = 50;
/** Limits on one wait. Settings can make timers slow, so the limit on steps is the one that usually applies. */
const MAX_STEPS = 20_000;
const MAX_WAIT: Micros = 24 * 3600 * 1e6;
const SIGNATURE = new Uint8Array(64).fill(1);
/**
 * The words with which `describeMessage` reports bytes that it cannot decode. The released interface gives only text,
 * so the check has to match it.
 */
const UNREADABLE = /\b(?:malformed|unknown|invalid|undecodable)\b/i;

/** Members on simulated time, with a driver, disk and network that have no faults. All signatures are valid. */
export class Cluster {
  readonly members: readonly Member[];
  plan: EpochPlan;
  now: Micros = 0;
  /** The members that have inputs, in the order in which they got the first. */
  readonly #ready = new Set<Member>();
  readonly #requests = new Map<Ticket, { readonly member: Member; readonly resolve: (outcome: Outcome) => void }>();
  #timers: { readonly at: Micros; readonly fire: () => void }[] = [];
  /** For each build and message size, whether the build could describe the first such message that it sent. */
  readonly #described = new Map<Member['build'], Map<number, boolean>>();
  #tickets = 0;
  #seeds = 0;

  constructor(plan: EpochPlan, installation: Installation) {
    this.plan = plan;
    this.members = plan.members.map(({ id }) => new Member(id, installation));
  }

  initOf({ id, installation: { config } }: Member): MechanismInit {
    return { ...this.plan, self: id, seed: ++this.#seeds, now: this.now, config, applied: 0 };
  }

  start(member: Member): void {
    member.start(this.initOf(member));
    if (member.build.descriptor.timing === 'synchronous-slots') this.offer(member, { t: 'time' });
  }

  /** Stops a member. Messages to it are lost, and the outcomes of its open requests are unknown. */
  stop(member: Member): void {
    member.stop();
    this.#ready.delete(member);
    for (const [ticket, request] of this.#requests)
      if (request.member === member) this.#resolve(ticket, { kind: 'unknown' });
  }

  /** Tells the other members what their failure detectors would say about a member. */
  announce({ id, isRunning }: Member): void {
    const input = { t: 'suspicion', node: id, phi: isRunning ? 0 : SUSPECT_PHI } as const;
    for (const other of this.members) if (other.id !== id) this.offer(other, input);
  }

  offer(member: Member, input: Input): void {
    if (!member.isRunning) return;
    member.inbox.push(input);
    this.#ready.add(member);
  }

  request(member: Member, inputOf: (ticket: Ticket) => Input, resolve: (outcome: Outcome) => void): void {
    const ticket = ++this.#tickets;
    this.#requests.set(ticket, { member, resolve });
    if (member.isRunning) this.offer(member, inputOf(ticket));
    else this.#resolve(ticket, { kind: 'unknown' });
  }

  after(delay: Micros, fire: () => void): void {
    this.#timers.push({ at: this.now + delay, fire });
  }

  /**
   * Runs the members until a condition holds.
   * @param missing Returns null once the condition holds. Until then, it returns the finding to report if the members
   * get no further.
   */
  runUntil(missing: () => string | null): void {
    const end = this.now + MAX_WAIT;
    for (let steps = 0; ; steps++) {
      const finding = missing();
      if (finding === null) return;
      if (steps === MAX_STEPS || this.now > end || !this.#advance()) throw new CheckFailure(finding);
    }
  }

  runFor(duration: Micros): void {
    let isOver = false;
    this.after(duration, () => (isOver = true));
    this.runUntil(() => (isOver ? null : 'the members never come to rest'));
  }

  /** Fires the timers that are due, and steps one member. Returns false if nothing will ever happen. */
  #advance(): boolean {
    if (this.#ready.size === 0) {
      const times = [...this.#timers.map(({ at }) => at), ...this.members.map(({ deadline }) => deadline ?? Infinity)];
      const next = Math.min(...times);
      if (next === Infinity) return false;
      this.now = Math.max(this.now, next);
    }
    const due = this.#timers.filter(({ at }) => at <= this.now);
    if (due.length > 0) this.#timers = this.#timers.filter(({ at }) => at > this.now);
    for (const { fire } of due) fire();
    for (const member of this.members) {
      if (member.deadline === null || member.deadline > this.now) continue;
      member.deadline = null;
      this.offer(member, { t: 'time' });
    }
    const [member] = this.#ready;
    if (member === undefined) return true;
    this.#ready.delete(member);
    this.#perform(member, member.step(this.now));
    this.now += STEP_TIME;
    return true;
  }

  #perform(member: Member, { persist, crypto, send, resolve }: Effects): void {
    for (const { sync, token } of persist) if (sync) this.offer(member, { t: 'durable', token });
    for (const { op, token } of crypto) {
      const signed = { t: 'signed', token, signature: SIGNATURE } as const;
      this.offer(member, op === 'sign' ? signed : { t: 'verified', token, valid: true });
    }
    for (const message of send) this.#transmit(member, message);
    for (const { ticket, outcome } of resolve) this.#resolve(ticket, outcome);
  }

  #transmit(sender: Member, { to, bytes }: Send): void {
    // Describing every message would take as long as handling it. Those of one kind tend to have the same size.
    const described = this.#described.get(sender.build) ?? new Map<number, boolean>();
    this.#described.set(sender.build, described);
    if (!described.has(bytes.length)) described.set(bytes.length, !UNREADABLE.test(sender.build.describe(bytes)));
    const peers = this.members.filter((peer) => peer !== sender && (to === 'all' || to === peer.id));
    const other = peers.find(({ build }) => build !== sender.build)?.build;
    if (other !== undefined && UNREADABLE.test(other.describe(bytes))) {
      const description = sender.build.describe(bytes);
      const message = JSON.stringify(description.slice(0, 80));
      // Some builds describe every message as unreadable. The description counts only if the sender can read this
      // message, or the receiver can read its own.
      const own = [...(this.#described.get(other)?.values() ?? [])];
      if (!UNREADABLE.test(description) || (own.length > 0 && own.every(Boolean)))
        throw new CheckFailure(
          `${sender.name} sent the message ${message}, which ${other.name} cannot decode (${bytes.length} bytes, starting with ${bytes.subarray(0, 4).join(', ')})`,
        );
    }
    for (const peer of peers) this.offer(peer, { t: 'message', from: sender.id, bytes });
  }

  #resolve(ticket: Ticket, outcome: Outcome): void {
    const request = this.#requests.get(ticket);
    this.#requests.delete(ticket);
    request?.resolve(outcome);
  }
}
