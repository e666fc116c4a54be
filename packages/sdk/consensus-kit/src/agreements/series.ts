import { assertOptions, type OptionRules } from '@hypersync/base/options';
import type {
  ConsensusMechanism,
  Descriptor,
  DurableImage,
  Effects,
  Input,
  Micros,
  Position,
  ReadLevel,
  RequestInput,
  Status,
  StopSign,
  Ticket,
} from '@hypersync/interface';
import { EffectsBuilder } from '../effects-builder.ts';
import { decodeStopSign, encodeStopSign } from '../operations/ledger.ts';
import { StateWriter } from '../state-writer.ts';
import type { Agreement } from './agreement.ts';
import { AgreementWindow, STOP_ROUND } from './agreement-window.ts';
import { StatusTimer } from './status-timer.ts';
import { readSeries, writes, type DurableSeries } from './durable-series.ts';
import { EpochStop } from './epoch-stop.ts';
import { Lifetimes } from './lifetimes.ts';
import { Outbox } from './outbox.ts';
import { decisionOf, encodePoint, positionOf, type Output } from './output.ts';
import { PeerClaims } from './peer-claims.ts';
import { PeerExchange, type MemberParts } from './peer-exchange.ts';
import type { AgreementProtocol } from './protocol.ts';
import { Readings } from './readings.ts';
import { serveRequest, trustedResult, type SeriesState } from './requests.ts';
import { RestoredResult } from './restored-result.ts';
import { hasStateRequests, type SeriesSetup } from './series-options.ts';

type G = 'approximate';

/**
 * Part of the stored identity. It must not follow the plugin's version, or an upgrade would reject the node's own data.
 */
const STORAGE_FORMAT = '1.0.0';

const SERIES_SETUP: OptionRules<SeriesSetup> = {
  descriptor: 'object',
  epoch: 'number',
  agreeOn: 'string',
  ids: 'array',
  committee: 'object',
  settings: 'object',
  epsilon: 'number',
  limits: 'object',
  start: 'function',
  admit: 'function',
  space: 'object?',
  featureVersion: 'number?',
};

/**
 * Runs agreements one after another. This is a complete approximate agreement mechanism, except for the protocol of a
 * single agreement.
 *
 * A member's input is its next client reading, or else its previous one until that expires. Without any, it only relays
 * and observes. Its statements are durable before they are sent or counted locally, and are retransmitted to peers that
 * lack them. The protocol therefore sees reliable links, even across crashes.
 */
export class AgreementSeries implements ConsensusMechanism<G> {
  readonly descriptor: Descriptor<G>;
  readonly #options: SeriesSetup;
  #fx = new EffectsBuilder<G>();
  #now: Micros;
  #window: AgreementWindow;
  #readings: Readings;
  #claims: PeerClaims;
  #stop: EpochStop;
  #peers: PeerExchange;
  #restored: RestoredResult;
  #lifetimes: Lifetimes | null;
  #output: Output | null = null;
  #outbox = new Outbox();
  #statusTimer: StatusTimer;
  #pauseUntil: Micros = 0;
  #started = false;
  #contradictions: number[];

  constructor(options: SeriesSetup, now: Micros, image: DurableImage) {
    assertOptions('AgreementSeries', options, SERIES_SETUP);
    const { committee, settings } = options;
    this.descriptor = options.descriptor;
    this.#options = options;
    this.#now = now;
    this.#window = new AgreementWindow(options);
    const known = readSeries(image, this.#identity);
    this.#readings = new Readings(settings.maxWaiting, known.latest, known.attempts);
    this.#claims = new PeerClaims(committee.n, committee.f, committee.self);
    this.#stop = new EpochStop(options.epoch);
    this.#restored = new RestoredResult(committee.f, known.restore);
    this.#lifetimes = Lifetimes.of(options, known.lifetimes);
    this.#statusTimer = new StatusTimer(settings.retransmitMs * 1000, settings.heartbeatMs * 1000, committee.n, now);
    this.#contradictions = Array.from({ length: committee.n }, () => 0);
    this.#peers = new PeerExchange(options, this.#parts);
    this.#recover(known);
  }

  #recover(known: DurableSeries): void {
    if (known.fresh) this.#outbox.remember(writes.owner(this.#identity));
    const window = this.#window;
    window.last = known.last;
    this.#output = known.output;
    for (const [round, statements] of known.statements) {
      const agreement = window.open(round);
      agreement.restore(this.#now, statements);
      const { output } = agreement.protocol;
      if (round === STOP_ROUND || output === null || round <= (this.#output?.round ?? 0)) continue;
      window.last = Math.max(window.last, round);
      const contributors = known.decided.get(round) ?? [];
      this.#setOutput({ round, value: output, contributors });
    }
    if (known.sealed !== null) this.#stop.resume(known.sealed);
  }

  #setOutput(output: Output): void {
    this.#output = output;
    this.#outbox.remember(writes.output(output.round, output.value), writes.last(this.#window.last));
    if (hasStateRequests(this.#options)) this.#outbox.remember(writes.contributors(output));
  }

  /** Stored in the durable image and compared at every restart, so the text must not change. */
  get #identity(): string {
    const { descriptor, epoch, ids, committee, agreeOn } = this.#options;
    return `${descriptor.id} ${STORAGE_FORMAT}, epoch ${epoch}, ${ids[committee.self]} of ${ids.join()}, ${agreeOn}`;
  }

  /** Returns the protocol instance of a round, or null if it is not retained. For invariant checks and benchmarks. */
  agreement(round: number): AgreementProtocol | null {
    return this.#window.get(round);
  }

  step(now: Micros, inputs: readonly Input<G>[]): Effects<G> {
    this.#now = Math.max(now, this.#now);
    this.#advanceLifetimes(inputs.find((input) => input.t === 'clock')?.earliest);
    if (!this.#started) this.#start();
    for (const input of inputs) this.#handle(input);
    for (const { protocol } of this.#window.all.values())
      if (protocol.deadline !== null && protocol.deadline <= this.#now) protocol.time(this.#now);
    this.#progress();
    for (const input of inputs) if (input.t === 'read') this.#read(input.ticket, input.level);
    for (const agreement of this.#window.all.values()) this.#reportContradictions(agreement);
    this.#outbox.flush(this.#fx, this.#window.all, hasStateRequests(this.#options), this.#lifetimes);
    if (this.#statusTimer.poll(this.#now, this.#busy)) this.#peers.sendStatus('all');
    return this.#fx.take();
  }

  #advanceLifetimes(wall: Micros | undefined): void {
    if (this.#lifetimes === null) return;
    this.#lifetimes.advance(this.#now, wall);
    if (this.#output !== null) this.#lifetimes.settle(this.#output, this.#window.oldest);
    if (this.#lifetimes.ownReadingMs === 0) this.#readings.dropLatest();
  }

  /** Whether so many inputs of an output have expired that it need not lie among the live readings. */
  #isOutdated(output: Output): boolean {
    return (this.#lifetimes?.expiredInputs(output) ?? 0) > this.#options.committee.f;
  }

  /** Whether an input of the last output has expired, and enough members have a live reading to agree without it. */
  get #needsRefresh(): boolean {
    const [output, lifetimes, { n, f }] = [this.#output, this.#lifetimes, this.#options.committee];
    if (output === null || lifetimes === null || this.#stop.frozen) return false;
    return lifetimes.expiredInputs(output) > 0 && lifetimes.live(output.round).length >= n - f;
  }

  /** Runs in the first step after a start. Redelivers the last output, which the application may have missed. */
  #start(): void {
    this.#started = true;
    if (this.#output !== null && !this.#isOutdated(this.#output))
      this.#fx.deliver(decisionOf(this.#options, this.#output, null));
    if (this.#stop.sealed) this.#emitSealed();
  }

  #handle(input: Input<G>): void {
    if (input.t === 'message') this.#peers.receive(this.#now, input.from, input.bytes);
    else if (input.t === 'durable') this.#outbox.durable(this.#fx, this.#now, input.token, this.#window.all);
    else if (input.t === 'propose') this.#propose(input);
    else if (input.t === 'stop') this.#requestStop(input);
    else if (input.t === 'request') this.#request(input);
  }

  get #state(): SeriesState {
    return {
      options: this.#options,
      readings: this.#readings,
      restored: this.#restored,
      lifetimes: this.#lifetimes,
      outbox: this.#outbox,
      output: this.#output,
      present: this.#window.current?.present ?? [],
      last: Math.max(this.#window.last, this.#claims.provenLast),
      isFrozen: this.#stop.frozen,
    };
  }

  #request(input: RequestInput): void {
    const { ticket } = input;
    this.#fx.open(ticket);
    const result = serveRequest(this.#state, input);
    if (result.type === 'refusal') this.#fx.reject(ticket, result.reason, null, result.detail);
    else this.#outbox.answer(this.#fx, { ticket, outcome: { kind: 'result', position: this.#position, result } });
    if (result.type === 'import') this.#statusTimer.sendNow(this.#now);
  }

  #propose({ ticket, op, session, sequence }: Extract<Input<G>, { t: 'propose' }>): void {
    this.#fx.open(ticket);
    if (op.kind !== 'input') {
      this.#fx.reject(ticket, 'unsupported');
      return;
    }
    const bytes = this.#options.admit(op.value);
    if (bytes === null) this.#fx.reject(ticket, 'invalid', null, this.#options.space?.rule);
    else if (this.#stop.frozen) this.#fx.reject(ticket, 'sealed');
    else if (this.#readings.full) this.#fx.reject(ticket, 'overloaded');
    else {
      const expires = this.#now + this.#options.settings.ticketTimeoutMs * 1000;
      this.#readings.add({ ticket, session, sequence, bytes, expires, used: false });
    }
  }

  /** Serves a read. It runs after the step's other inputs, so that it includes everything this node has delivered. */
  #read(ticket: Ticket, level: ReadLevel): void {
    this.#fx.open(ticket);
    const result = trustedResult(this.#state);
    const values =
      result === null ? [] : [result.status === 'agreed' ? this.#output!.value : encodePoint(result.point)];
    if (!this.descriptor.reads.includes(level)) this.#fx.reject(ticket, 'unsupported');
    else this.#fx.resolve(ticket, { kind: 'values', position: this.#position, values });
  }

  get #position(): Position<G> {
    return positionOf(this.#options, this.#output);
  }

  get #parts(): MemberParts {
    return {
      fx: this.#fx,
      window: this.#window,
      claims: this.#claims,
      restored: this.#restored,
      lifetimes: this.#lifetimes,
      outbox: this.#outbox,
      statusTimer: this.#statusTimer,
      stop: this.#stop,
      outputRound: () => this.#position.round,
    };
  }

  #progress(): void {
    this.#expire();
    this.#catchUp();
    const sign = this.#window.get(STOP_ROUND)?.output ?? null;
    if (sign !== null && !this.#stop.frozen) this.#freeze(sign);
    const { attempts } = this.#readings;
    while (this.#finish());
    this.#join();
    if (this.#readings.attempts !== attempts) this.#outbox.remember(writes.attempts(this.#readings.attempts));
    this.#seal();
  }

  #expire(): void {
    for (const { ticket, used } of this.#readings.expire(this.#now))
      if (used) this.#fx.resolve(ticket, { kind: 'unknown' });
      else this.#fx.reject(ticket, 'no-quorum');
  }

  /**
   * Skips ahead if any peer claims to have discarded the agreement that this member is waiting for. A false claim
   * cannot send this member too far, because it resumes at the latest agreement that a correct member is known to have
   * finished. No correct member is then more than one agreement ahead of what f + 1 correct members have finished, so
   * they all meet within the retained window.
   */
  #catchUp(): void {
    const window = this.#window;
    const { provenLast, oldest } = this.#claims;
    if (this.#stop.sealed || oldest <= window.last + 1 || provenLast < window.last + 2) return;
    window.last = provenLast - 1;
    this.#readings.putBack();
    this.#outbox.remember(writes.last(window.last));
    this.#forget();
  }

  /** Delivers the output of the current agreement, if it has one. Returns true if it did. */
  #finish(): boolean {
    const window = this.#window;
    const value = window.current?.output ?? null;
    if (this.#stop.sealed || value === null) return false;
    const output = { round: window.last + 1, value, contributors: window.current?.contributors ?? [] };
    window.last = output.round;
    this.#setOutput(output);
    this.#lifetimes?.settle(output, window.oldest);
    // The agreement may have waited for its last reading until the others expired. A client then waits for the next.
    if (this.#isOutdated(output)) this.#readings.putBack();
    else this.#deliver(output);
    this.#pauseUntil = this.#now + this.#options.settings.pauseMs * 1000;
    this.#statusTimer.noteProgress();
    this.#forget();
    return true;
  }

  #deliver(output: Output): void {
    if (output.contributors.includes(this.#options.committee.self)) this.#readings.noteCounted();
    const done = this.#readings.finish();
    this.#fx.deliver(decisionOf(this.#options, output, done));
    if (done !== null) this.#fx.resolve(done.ticket, { kind: 'committed', position: this.#position });
  }

  #forget(): void {
    this.#window.forget();
    const { oldest } = this.#window;
    if (oldest > 1) this.#outbox.remember(writes.forget(oldest));
  }

  /**
   * Joins the next agreement. This member joins at once if a client reading is waiting, or if its latest reading has
   * attempts left. Otherwise it joins when other members have begun the agreement or the result needs a refresh, and
   * `pauseMs` has passed since the previous one. A member without a live reading only observes.
   */
  #join(): void {
    const { current, last } = this.#window;
    if (this.#stop.sealed || current?.joined === true) return;
    if (this.#readings.latest === null && this.#readings.waiting === 0) return current?.observe?.();
    const isDue = (current?.begun === true || this.#needsRefresh) && this.#now >= this.#pauseUntil;
    if (!isDue && this.#readings.waiting === 0 && this.#readings.attempts === 0) return;
    const reading = this.#readings.take();
    if (reading !== null) {
      this.#outbox.remember(writes.latest(reading.bytes));
      this.#lifetimes?.renewOwn();
    }
    this.#lifetimes?.useOwn(last + 1);
    this.#window.open(last + 1).protocol.join(this.#now, this.#readings.latest!);
    this.#statusTimer.noteProgress();
  }

  #requestStop({ ticket, sign }: Extract<Input<G>, { t: 'stop' }>): void {
    this.#fx.open(ticket);
    if (!this.#stop.request(this.#fx, ticket, sign)) return;
    if (this.#stop.sealed) {
      this.#stop.answer(this.#fx, this.#position);
      return;
    }
    const { protocol } = this.#window.open(STOP_ROUND);
    if (!protocol.joined) protocol.join(this.#now, encodeStopSign(sign));
    this.#statusTimer.noteProgress();
  }

  #freeze(bytes: Uint8Array): void {
    const { retransmitMs } = this.#options.settings;
    this.#stop.freeze(decodeStopSign(bytes)!, this.#now, retransmitMs * 1000);
    for (const { ticket, used } of this.#readings.drain())
      if (used) this.#fx.resolve(ticket, { kind: 'unknown' });
      else this.#fx.reject(ticket, 'sealed');
    this.#statusTimer.sendNow(this.#now);
  }

  /**
   * Seals if `EpochStop` allows it. Before the grace period ends, n - f members including this one must be frozen and
   * idle, and no correct member may be known to have finished a later agreement.
   */
  #seal(): void {
    const { committee } = this.#options;
    const { last } = this.#window;
    const isQuorumIdle = this.#claims.countIdlePeers(last) + 1 >= committee.n - committee.f;
    if (!this.#stop.shouldSeal(this.#now, this.#window.idle, isQuorumIdle && this.#claims.provenLast <= last)) return;
    const active = this.#readings.finish();
    if (active !== null) this.#fx.resolve(active.ticket, { kind: 'unknown' });
    const sign = this.#emitSealed();
    this.#outbox.remember(writes.sealed(sign));
    this.#statusTimer.sendNow(this.#now);
  }

  #emitSealed(): StopSign {
    return this.#stop.seal(this.#fx, this.#position, this.#output?.value ?? new Uint8Array(0));
  }

  /** Reports each self-contradicting member once. Links are authenticated but not signed, so there is no proof. */
  #reportContradictions({ protocol }: Agreement): void {
    const { ids, committee } = this.#options;
    for (const member of protocol.takeContradicting()) {
      if (this.#contradictions[member]!++ > 0 || member === committee.self) continue;
      const culprit = ids[member]!;
      this.#fx.evidence({ culprit, kind: 'contradiction', provable: false, proof: new Uint8Array(0) });
    }
  }

  /** True while there is work in progress, or this member is behind. */
  get #busy(): boolean {
    if (this.#stop.sealed) return false;
    return (
      !this.#window.idle || this.#stop.frozen || this.#outbox.waiting || this.#claims.provenLast > this.#window.last
    );
  }

  nextDeadline(): Micros | null {
    if (!this.#started) return this.#now;
    const { current } = this.#window;
    const waits = current !== null && !current.joined && current.begun && !this.#stop.sealed;
    const wanted = [
      this.#statusTimer.deadline,
      this.#readings.deadline,
      this.#stop.deadline,
      waits && this.#readings.latest !== null ? this.#pauseUntil : null,
    ];
    for (const { protocol } of this.#window.all.values()) wanted.push(protocol.deadline);
    return Math.min(...wanted.filter((time) => time !== null));
  }

  status(): Status<G> {
    const { current, last } = this.#window;
    const shown = current ?? this.#window.get(last);
    return {
      role: this.#stop.sealed ? 'sealed' : 'member',
      leader: null,
      term: last,
      position: this.#position,
      ready: !this.#stop.frozen,
      detail: {
        last,
        output: this.#output?.round ?? 0,
        members: this.#options.committee.n,
        tolerates: this.#options.committee.f,
        waiting: this.#readings.waiting,
        dropped: this.#peers.dropped,
        frozen: this.#stop.frozen,
        ...shown?.detail(),
      },
    };
  }

  fingerprint(): Uint8Array {
    const state = new StateWriter(1024);
    state.data([this.#now, this.#position.round, this.#output?.value ?? null, this.#output?.contributors ?? null]);
    state.data([this.#pauseUntil, this.#started]);
    state.data(this.#contradictions);
    this.#window.writeTo(state);
    this.#restored.writeTo(state);
    this.#lifetimes?.writeTo(state);
    const parts = [this.#fx, this.#readings, this.#claims, this.#stop, this.#peers, this.#outbox, this.#statusTimer];
    for (const part of parts) part.writeTo(state);
    return state.digest();
  }

  clone(): AgreementSeries {
    const copy = new AgreementSeries(this.#options, this.#now, new Map());
    copy.#fx = this.#fx.clone();
    copy.#window = this.#window.clone();
    copy.#readings = this.#readings.clone();
    copy.#claims = this.#claims.clone();
    copy.#stop = this.#stop.clone();
    copy.#restored = this.#restored.clone();
    copy.#lifetimes = this.#lifetimes?.clone() ?? null;
    copy.#output = this.#output;
    copy.#outbox = this.#outbox.clone();
    copy.#statusTimer = this.#statusTimer.clone();
    copy.#pauseUntil = this.#pauseUntil;
    copy.#started = this.#started;
    copy.#peers = this.#peers.clone(copy.#parts);
    copy.#contradictions = [...this.#contradictions];
    return copy;
  }
}
