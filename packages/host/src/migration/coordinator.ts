import { canonicalJson, codes, HyperSyncError, isHyperSyncError, type JsonValue } from '@hypersync/base';
import type { Descriptor, Member, NodeId } from '@hypersync/interface';
import { readmitted, tellConviction } from '../epoch/convictions.ts';
import { decodeEpoch, encodeEpoch, type Epoch } from '../epoch/epoch.ts';
import type { EpochMember } from '../epoch/epoch-member.ts';
import { endsAlike, endsWithAll, faultyStores, isHonest } from '../epoch/fault-model.ts';
import type { MigrationMessage, PeerMessage } from '../epoch/peer-messages.ts';
import type { News } from '../primitives/notifier.ts';
import { askersOf, canGoOn, judgeMove, type Move } from './compatibility.ts';

/** What the cluster is to go on with. */
export interface MigrationTarget {
  readonly mechanism: string;
  /** Over the present configuration, where the mechanism stays, else over the defaults of mechanism and tier. */
  readonly config?: Epoch['config'];
  /** Default: the present members. */
  readonly members?: Epoch['members'];
}

/** What a migration would do, and what is in its way; nothing has changed yet. */
export interface MigrationPlan {
  readonly from: { readonly epoch: number; readonly mechanism: string };
  readonly to: Epoch;
  /** Away, and no member of the next epoch: the present one ends without them. */
  readonly lost: readonly NodeId[];
  readonly move: Move;
  /** So many members have to be asked to start it, at least. */
  readonly askers: number;
  /** By member: empty for ready, else why not. */
  readonly members: Readonly<Record<NodeId, string>>;
  /** Why it cannot begin; null when it can. */
  readonly problem: string | null;
}

/**
 * `idle`; `preparing` while members are asked; `sealing` from the stop sign on; `draining` while members are still on their way into the
 * epoch.
 */
export type MigrationPhase = 'idle' | 'preparing' | 'sealing' | 'draining';

/** `awaited`: just started, never spoken to, or silent only for a moment; it may come yet. */
export type Presence = 'here' | 'awaited' | 'gone';

export interface MigrationParts {
  readonly self: NodeId;
  readonly member: () => EpochMember;
  /** Why this node takes part in nothing any more; null while it does. */
  readonly ended: () => HyperSyncError | null;
  readonly behind: () => readonly NodeId[];
  readonly agreement: () => Readonly<Record<NodeId, boolean | null>>;
  readonly news: News;
  readonly send: (to: NodeId, message: PeerMessage) => boolean;
  readonly presence: (member: NodeId) => Presence;
  /** Reaches members who are to come; an empty list lets them go. */
  readonly invite: (members: Epoch['members']) => void;
  /** Both throw HS-2012 for what is not installed. */
  readonly descriptorOf: (mechanism: string) => Descriptor;
  readonly defaultsOf: (mechanism: string) => Epoch['config'];
  /** Loads the plugin and asks it. Throws what speaks against taking part in the epoch. */
  readonly rehearse: (epoch: Epoch) => Promise<void>;
}

/** As long as a lost connection may wait before it is tried again, and a little. */
const CONNECT_MS = 6_000;
const PREPARE_MS = 10_000;
const RETRY_MS = 100;
const AWAY = 'is away';
/** Questions of one member that wait for an answer. */
const MOST_QUESTIONS = 4;
/** Longer than others prepare: one that is lost meanwhile never says that it is over. */
const HEARD_MS = CONNECT_MS + PREPARE_MS;

/**
 * Moves a running cluster to its next epoch, asked by whoever wants it. Until the stop sign is decided nothing has changed and
 * it can be given up; from then on every member goes on by itself, whatever becomes of this one.
 */
export class Migration {
  readonly #parts: MigrationParts;
  /** Open questions by their ids, and who has answered what. */
  readonly #asked = new Map<number, { readonly epoch: Uint8Array; readonly answers: Map<NodeId, string> }>();
  /** Questions of others that are not answered yet, and the end of answering them, one after the other. */
  readonly #questions = new Map<NodeId, number>();
  #answering = Promise.resolve();
  #lastId = 0;
  #phase: 'idle' | 'preparing' | 'sealing' = 'idle';
  #isGivenUp = false;
  /** When other members asked, and for which epoch. */
  readonly #heard = new Map<NodeId, { readonly at: number; readonly epoch: number }>();
  /** Who was asked by this node, and not yet told that it is over. */
  readonly #told = new Set<NodeId>();

  constructor(parts: MigrationParts) {
    this.#parts = parts;
  }

  /** As this node knows, also where another one was asked. */
  get phase(): MigrationPhase {
    if (this.#phase !== 'idle') return this.#phase;
    const { sealed, beginning } = this.#parts.member();
    if (sealed) return 'sealing';
    const isAsked = this.#heard
      .values()
      .some(({ at, epoch }) => epoch > beginning.epoch.number && performance.now() - at < HEARD_MS);
    if (isAsked) return 'preparing';
    return this.#parts.behind().length > 0 ? 'draining' : 'idle';
  }

  /** As `CatchUp.agreement`: what `hypersync migrate verify` is after. */
  get agreement(): Readonly<Record<NodeId, boolean | null>> {
    return this.#parts.agreement();
  }

  /** Gives up the migration that this node was asked for. False when there is none, or it has asked for the end of the epoch already. */
  cancel(): boolean {
    this.#isGivenUp = this.#phase === 'preparing';
    return this.#isGivenUp;
  }

  /** Members that are still on their way into the present epoch, as far as this node knows. */
  get behind(): readonly NodeId[] {
    return this.#parts.behind();
  }

  /** Asks every member whether it could go on so. Throws HS-2054 while this node is preparing a migration. */
  async plan(target: MigrationTarget): Promise<MigrationPlan> {
    this.#demandIdle();
    try {
      return await this.#plan(target, Number.POSITIVE_INFINITY);
    } finally {
      if (this.#phase === 'idle') this.#letGo();
    }
  }

  #letGo(): void {
    for (const other of this.#told) this.#parts.send(other, { t: 'over' });
    this.#told.clear();
    this.#parts.invite([]);
  }

  #demandIdle(): void {
    if (this.#phase !== 'idle')
      throw new HyperSyncError(codes.migrationSuperseded, 'This node is preparing a migration already.');
  }

  async #plan(target: MigrationTarget, until: number): Promise<MigrationPlan> {
    const { beginning, descriptor } = this.#parts.member();
    const present = beginning.epoch;
    const { mechanism, members: wanted = present.members } = target;
    const base = mechanism === present.mechanism ? present.config : this.#parts.defaultsOf(mechanism);
    const config = { ...base, ...target.config };
    const to = { number: present.number + 1, mechanism, config, members: wanted };
    const members = await this.#rehearseAll(to, present, until);
    const goesOn = new Set(to.members.map(({ id }) => id));
    const lost = Object.keys(members).filter((id) => members[id] === AWAY && !goesOn.has(id));
    const next = this.#parts.descriptorOf(to.mechanism);
    const back = readmitted(beginning.convictions ?? [], present.members, to.members);
    const move = withLosses(judgeMove(descriptor, next), [
      ...lostWith(lost, descriptor),
      ...lostToOneWord(descriptor, present.config, next),
      ...back.map((convicted) => `the exclusion of ${tellConviction(convicted)}`),
    ]);
    const problem = move.kind === 'refused' ? move.reason : this.#inTheWay(members, lost, present, to);
    const askers = askersOf(descriptor, present.members, present.config);
    const from = { epoch: present.number, mechanism: present.mechanism };
    return { from, to, lost, move, askers, members, problem };
  }

  /**
   * Plans, seals the epoch and waits until this node is in the next one. Where members may lie, others have to be asked the same
   * meanwhile (`MigrationPlan.askers`). Throws HS-2053 where something is in the way, HS-2055 where a loss needs consent, HS-2054
   * when another migration was first, HS-2057 when it was given up, HS-2017 when members do not answer or the epoch does not end in time, HS-2021 when this
   * node is stopped meanwhile: the others may go on. One that asks for its own removal is done when it is out.
   */
  async start(
    target: MigrationTarget,
    options: { readonly allowWeaker?: boolean; readonly timeoutMs?: number } = {},
  ): Promise<MigrationPlan> {
    this.#demandIdle();
    const until = performance.now() + (options.timeoutMs ?? 30_000);
    this.#phase = 'preparing';
    this.#isGivenUp = false;
    try {
      await this.#stateIsHere(until);
      const plan = await this.#plan(target, until);
      if (plan.problem !== null)
        throw new HyperSyncError(codes.migrationNotPossible, `${plan.problem}.`, { details: { plan } });
      if (plan.move.kind === 'consent' && options.allowWeaker !== true) {
        const what = `${plan.to.mechanism} in place of ${plan.from.mechanism} gives up ${plan.move.losses.join('; ')}.`;
        throw new HyperSyncError(codes.migrationNeedsConsent, what, { details: { losses: plan.move.losses } });
      }
      if (this.#isGivenUp)
        throw new HyperSyncError(codes.migrationCancelled, 'The migration was given up before the epoch ended.');
      this.#phase = 'sealing';
      await this.#seal(plan, until);
      await this.#stateIsHere(until);
      return plan;
    } finally {
      this.#letGo();
      this.#phase = 'idle';
      this.#parts.news.tell();
    }
  }

  /**
   * Members that ended an epoch with different states agree on one as the next begins. Before that there is nothing that could be
   * handed on. Throws HS-2017.
   */
  async #stateIsHere(until: number): Promise<void> {
    const { member } = this.#parts;
    if (await this.#until(() => member().state.complete, until - performance.now())) return;
    const { number } = member().beginning.epoch;
    throw new HyperSyncError(codes.requestTimeout, `Epoch ${number} has not yet taken over what the one before left.`);
  }

  /** As `News.until`. Throws what ended this node: it would wait for what cannot come. */
  async #until(condition: () => boolean, timeoutMs: number): Promise<boolean> {
    const { ended, news } = this.#parts;
    const isOver = await news.until(() => ended() !== null || condition(), timeoutMs);
    if (!isOver || condition()) return isOver;
    throw ended()!;
  }

  receive(from: NodeId, message: MigrationMessage): void {
    if (message.t === 'prepare') return this.#queue(from, message);
    if (message.t === 'over') this.#heard.delete(from);
    else this.#asked.get(message.id)?.answers.set(from, message.problem);
    this.#parts.news.tell();
  }

  /** @internal A peer is connected again: a question to it, or its answer, may have gone with the last connection. */
  askAgain(peer: NodeId): void {
    for (const [id, { epoch, answers }] of this.#asked)
      if (this.#told.has(peer) && !answers.has(peer)) this.#parts.send(peer, { t: 'prepare', id, epoch });
  }

  async #rehearseAll(to: Epoch, present: Epoch, until: number): Promise<Record<NodeId, string>> {
    const { self, send, presence } = this.#parts;
    const answers = new Map<NodeId, string>();
    const known = new Set(present.members.map((member) => member.id));
    const newcomers = to.members.filter((member) => !known.has(member.id));
    const everybody = [...known, ...newcomers.map((member) => member.id)].sort();
    if (newcomers.length > 0) this.#parts.invite(newcomers);
    const others = everybody.filter((member) => member !== self);
    // A newcomer that replaces a member has its name, under which it may still count as gone.
    const isAwaited = (id: NodeId): boolean => (known.has(id) ? presence(id) === 'awaited' : presence(id) !== 'here');
    await this.#waitFor(() => others.filter(isAwaited), CONNECT_MS, until);
    const id = ++this.#lastId;
    const epoch = encodeEpoch(to);
    this.#asked.set(id, { epoch, answers });
    for (const other of others) {
      this.#told.add(other);
      send(other, { t: 'prepare', id, epoch });
    }
    if (everybody.includes(self)) answers.set(self, await this.#problemWith(to));
    // whoever is lost on the way was not asked, or cannot answer
    const silent = (): NodeId[] => others.filter((other) => !answers.has(other) && presence(other) === 'here');
    await this.#waitFor(silent, PREPARE_MS, until).finally(() => this.#asked.delete(id));
    return Object.fromEntries(everybody.map((member) => [member, answers.get(member) ?? AWAY]));
  }

  /** Who is still missing after `patienceMs` counts as away. Not so where the caller's time ends before that: HS-2017. */
  async #waitFor(missing: () => readonly NodeId[], patienceMs: number, until: number): Promise<void> {
    const leftMs = until - performance.now();
    const areHere = await this.#until(() => missing().length === 0, Math.min(patienceMs, leftMs));
    if (!areHere && leftMs < patienceMs)
      throw new HyperSyncError(
        codes.requestTimeout,
        `${missing().join(', ')} did not answer in time; nothing has changed.`,
      );
  }

  /** Both epochs must be able to work with those that are ready. */
  #inTheWay(
    members: Readonly<Record<NodeId, string>>,
    lost: readonly NodeId[],
    present: Epoch,
    to: Epoch,
  ): string | null {
    // Who leaves has no say: a liar, or one whose disk is full, could otherwise never be removed.
    const goesOn = new Set(to.members.map(({ id }) => id));
    const unable = Object.entries(members).filter(([id, problem]) => problem !== '' && goesOn.has(id));
    const said = unable.map(([id, problem]) => `${id} ${problem}`).join('; ');
    const refusal = unable.find(([, problem]) => problem !== AWAY);
    if (refusal !== undefined) return said;
    const unknown = unable.filter(([id]) => !present.members.some((member) => member.id === id));
    if (unknown.length > 0)
      return `${unknown.map(([id]) => id).join(', ')} does not answer: a new member is started first (join: true), then taken in`;
    const { descriptor } = this.#parts.member();
    if (endsWithAll(descriptor) && unable.length > 0)
      return `${said}, and an epoch of ${descriptor.id} ends only with all of its members: who is gone for good has to be removed`;
    const away = new Set([...lost, ...unable.map(([id]) => id)]);
    const here = (members: Epoch['members']): Epoch['members'] => members.filter(({ id }) => !away.has(id));
    const next = this.#parts.descriptorOf(to.mechanism);
    const stays = ({ id }: Member): boolean => !away.has(id) && goesOn.has(id);
    const hasNewcomers = to.members.some(({ id }) => !present.members.some((member) => member.id === id));
    if (hasNewcomers && !isHonest({ ...present, faults: descriptor.faults }, stays))
      return 'too few present members stay to hand the state to the new ones: take those in first, then remove the others';
    const enough =
      canGoOn(descriptor, present.config, present.members, here(present.members)) &&
      canGoOn(next, to.config, to.members, here(to.members));
    return enough ? null : `${said}: without them there is no quorum`;
  }

  #queue(from: NodeId, { id, epoch }: Extract<PeerMessage, { t: 'prepare' }>): void {
    const waiting = this.#questions.get(from) ?? 0;
    if (waiting >= MOST_QUESTIONS) return this.#answer(from, id, 'is asked too much at once');
    this.#questions.set(from, waiting + 1);
    this.#answering = this.#answering.then(async () => {
      this.#answer(from, id, await this.#problemWithProposal(from, epoch));
      this.#questions.set(from, this.#questions.get(from)! - 1);
    });
  }

  #answer(to: NodeId, id: number, problem: string): void {
    this.#parts.send(to, { t: 'ready', id, problem: problem.slice(0, 1000).toWellFormed() });
  }

  async #problemWithProposal(from: NodeId, bytes: Uint8Array): Promise<string> {
    try {
      const epoch = decodeEpoch(bytes, `What ${from} proposes`);
      this.#heard.set(from, { at: performance.now(), epoch: epoch.number });
      return await this.#problemWith(epoch);
    } catch (thrown) {
      return (thrown as Error).message;
    }
  }

  async #problemWith(epoch: Epoch): Promise<string> {
    try {
      await this.#parts.rehearse(epoch);
      return '';
    } catch (thrown) {
      return isHyperSyncError(thrown) ? `says ${thrown.code}: ${thrown.message}` : `failed: ${String(thrown)}`;
    }
  }

  async #seal({ to, lost, askers }: MigrationPlan, until: number): Promise<void> {
    const { self, member, ended } = this.#parts;
    const sign = { nextEpoch: to.number, metadata: encodeEpoch(to) };
    const stays = to.members.some(({ id }) => id === self);
    const mayConvict = member().descriptor.faults.model !== 'crash';
    const arrived = (): boolean =>
      member().beginning.epoch.number >= to.number || (!stays && ended()?.code === codes.nodeNotInCluster);
    while (!arrived() && performance.now() < until) {
      const inTime = this.#until(arrived, until - performance.now()).then(() => null);
      const outcome = await Promise.race([member().driver.seal(sign, lost), inTime]);
      if (outcome === null) break;
      if (outcome.kind === 'rejected' && !outcome.retryable && outcome.reason !== 'superseded')
        throw new HyperSyncError(codes.operationRejected, `The epoch was not ended: ${outcome.reason}.`);
      // Once this member's word is decided, the rest is up to the others.
      if (outcome.kind === 'committed') await this.#until(arrived, until - performance.now());
      if (outcome.kind === 'rejected') await this.#until(arrived, RETRY_MS);
    }
    if (!arrived()) {
      const others = askers > 1 ? `: at least ${askers} members have to be asked, each by the operator` : '';
      throw new HyperSyncError(codes.requestTimeout, `Epoch ${to.number - 1} did not end in time${others}.`);
    }
    const now = member().beginning.epoch;
    const members = to.members.filter(({ id }) => !mayConvict || now.members.some((one) => one.id === id));
    const wanted = canonicalJson({ ...to, number: now.number, members } as unknown as JsonValue);
    // Also a later one: this node may have been away while the others went through several.
    if (now.number >= to.number && canonicalJson(now as unknown as JsonValue) !== wanted)
      throw new HyperSyncError(
        codes.migrationSuperseded,
        `Epoch ${now.number}, of ${now.mechanism}, is not the one asked for: another was first or came after, or the state had outgrown it.`,
      );
  }
}

function withLosses(move: Move, more: readonly string[]): Move {
  if (more.length === 0 || move.kind === 'refused') return move;
  return { kind: 'consent', losses: [...(move.kind === 'consent' ? move.losses : []), ...more] };
}

/** What nobody else has heard of goes with those who are lost. */
function lostWith(lost: readonly NodeId[], from: Descriptor): readonly string[] {
  return lost.length === 0 || !endsWithAll(from) ? [] : [`what only ${lost.join(', ')} had heard of`];
}

/** Stores that may lie are outvoted within an epoch. After it the next one goes on with what the first member offers it. */
function lostToOneWord(from: Descriptor, config: Epoch['config'], to: Descriptor): readonly string[] {
  const isOneWord = faultyStores(config) > 0 && !endsAlike(from) && to.guarantee === 'total-order';
  return isOneWord ? ['protection against stores that lie, while the state is handed on'] : [];
}
