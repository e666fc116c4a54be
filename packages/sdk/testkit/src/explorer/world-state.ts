import { createHash } from 'node:crypto';
import { bytesEqual } from '@hypersync/base';
import type { Effects, Input, MechanismPlugin, Member, Micros, Persist, Position, Send } from '@hypersync/interface';
import { SignatureOracle } from '../simulator/environment/crypto.ts';
import { Disk } from '../simulator/environment/disk.ts';
import { violated } from '../simulator/failures/violation.ts';
import { featuresAt, formatAt } from '../feature-version.ts';
import { ExploredNode } from './explored-node.ts';
import type { Budget, ExploreOptions } from './options.ts';
import { pathOracleFor, type PathOracle } from './oracles/index.ts';

/** A message that has been sent but not yet delivered. `from` and `to` are node indexes. */
export interface InFlight {
  readonly from: number;
  readonly to: number;
  readonly bytes: Uint8Array;
  /** True if other messages may overtake this one. See `ExploreOptions.order`. */
  readonly isLate: boolean;
  /** True if the faulty leader's twin sent the message. Delivering it uses up one of `budget.lies`. */
  readonly isFromTwin?: true;
}

const EMPTY_BUDGET: Budget = {
  proposals: 0,
  timeouts: 0,
  crashes: 0,
  losses: 0,
  reads: 0,
  stops: 0,
  mutes: 0,
  late: 0,
  lies: 0,
};

/** The data that all states of one search share. */
interface World {
  readonly plugin: MechanismPlugin;
  readonly members: readonly Member[];
  readonly config: Readonly<Record<string, unknown>>;
  readonly signatures: SignatureOracle;
  /** Message kinds that are delivered immediately. See `ExploreOptions.atOnce`. */
  readonly atOnce: readonly string[];
  /** True if all clocks advance together, as `synchronous-slots` mechanisms assume. */
  readonly oneClock: boolean;
}

/** One global state: all nodes, their disks and the messages in flight. It is cloned before every transition. */
export class WorldState {
  readonly #world: World;
  #nodes: ExploredNode[] = [];
  /** Indexes of the nodes that this state does not share with another state. */
  readonly #own = new Set<number>();
  inFlight: InFlight[] = [];
  budget: Budget;
  /** Indexes of the muted nodes. */
  muted: readonly number[] = [];
  /** Number of successful client requests on the path to this state. */
  granted = 0;
  /** Index of the faulty leader. Its twin is the last element of `#nodes` until `budget.lies` is used up. */
  faultyLeader: number | null = null;
  #oracle: PathOracle;
  #arriving: InFlight[] = [];

  constructor(world: World, budget: Budget, oracle: PathOracle) {
    this.#world = world;
    this.budget = budget;
    this.#oracle = oracle;
  }

  /** Creates the initial state, in which all nodes have just started and only their first messages are in flight. */
  static first(options: ExploreOptions): WorldState {
    const { plugin, config = {}, atOnce = [] } = options;
    const members: Member[] = Array.from({ length: options.nodes }, (_, i) => ({ id: `n${i + 1}`, weight: 1 }));
    const signatures = new SignatureOracle(
      0,
      members.map((member) => member.id),
    );
    const oneClock = plugin.descriptor.timing === 'synchronous-slots';
    const budget = { ...EMPTY_BUDGET, proposals: 1, timeouts: 2, ...options.budget };
    const state = new WorldState(
      { plugin, members, config, signatures, atOnce, oneClock },
      budget,
      pathOracleFor(options),
    );
    for (const index of members.keys()) state.#start(index, 1, new Disk(), 0, 0);
    if (oneClock) for (const index of members.keys()) state.#step(index, []);
    // An agreement needs readings from most members, so every member except the first and the last starts with a
    // reading. A proposal at the first member then completes the agreement.
    if (plugin.descriptor.guarantee === 'approximate')
      for (let index = 1; index < members.length - 1; index++) state.#step(index, [state.#oracle.propose(index)]);
    if (budget.lies > 0) state.#startTwin();
    state.arrive();
    return state;
  }

  #startTwin(): void {
    const { leader } = this.#nodes[0]!.status;
    this.faultyLeader = Math.max(
      0,
      this.members.findIndex(({ id }) => id === leader),
    );
    this.#start(this.members.length, 1, new Disk(), 0, 0);
  }

  /** Index of the twin, or null if there is none. */
  get #twin(): number | null {
    return this.#nodes.length > this.members.length ? this.members.length : null;
  }

  #idOf(index: number): string {
    return this.members[index === this.#twin ? this.faultyLeader! : index]!.id;
  }

  get #faultyLeaderId(): string | null {
    return this.faultyLeader === null ? null : this.members[this.faultyLeader]!.id;
  }

  isHonest(index: number): boolean {
    return index !== this.faultyLeader && index < this.members.length;
  }

  #start(index: number, runNumber: number, disk: Disk, now: Micros, applied: number): void {
    const { members, config, plugin } = this.#world;
    const slot = index < members.length ? index : this.faultyLeader!;
    const init = { self: members[slot]!.id, members, epoch: 1, seed: slot + 1, now, config, applied };
    // The bounded scenarios and their recorded results were chosen for the oldest rules.
    const mechanism = plugin.create({ ...init, ...featuresAt(1), ...formatAt(plugin.descriptor) }, disk.image());
    this.#nodes[index] = new ExploredNode(mechanism, disk, runNumber, now, applied);
    this.#own.add(index);
    this.#settleDisk(index);
  }

  clone(): WorldState {
    const copy = new WorldState(this.#world, this.budget, this.#oracle.clone());
    copy.#nodes = [...this.#nodes];
    copy.muted = this.muted;
    copy.faultyLeader = this.faultyLeader;
    copy.granted = this.granted;
    copy.inFlight = [...this.inFlight];
    this.#own.clear();
    return copy;
  }

  /** Indexes of the nodes that have stepped since this state was cloned. */
  get changed(): ReadonlySet<number> {
    return this.#own;
  }

  /** The members' nodes, without the twin. */
  get nodes(): readonly ExploredNode[] {
    return this.#twin === null ? this.#nodes : this.#nodes.slice(0, this.#twin);
  }

  get members(): readonly Member[] {
    return this.#world.members;
  }

  /** Returns a node for modification, copying it first if it is shared. */
  #cloneNode(index: number): ExploredNode {
    if (!this.#own.has(index)) this.#nodes[index] = this.#nodes[index]!.clone();
    this.#own.add(index);
    return this.#nodes[index]!;
  }

  /**
   * Returns a hash that identifies this state. The order of in-flight messages counts only as far as `order` preserves
   * it.
   */
  key(order: ExploreOptions['order']): string {
    const inFlight = this.inFlight.map(({ from, to, bytes, isLate, isFromTwin }) => {
      const link = `${from}>${to}${isLate ? ' late' : ''}${isFromTwin ? ' lie' : ''}`;
      return { link, text: Buffer.from(bytes).toString('latin1') };
    });
    if (order !== 'prompt')
      inFlight.sort((a, b) => compare(a.link, b.link) || (order === 'links' ? 0 : compare(a.text, b.text)));
    const words = inFlight.map(({ link, text }) => `${link}:${text}`);
    const nodes = this.#nodes.map((node) => node.digest);
    return createHash('sha256')
      .update(JSON.stringify([nodes, words, this.budget, this.muted, this.#oracle.key()]))
      .digest('base64');
  }

  propose(index: number): void {
    this.#spend('proposals');
    this.#step(index, [this.#oracle.propose(index)]);
    if (this.#twin !== null) this.#step(this.#twin, [this.#oracle.propose(this.faultyLeader!)]);
  }

  read(index: number): void {
    this.#spend('reads');
    this.#step(index, [this.#oracle.read(index)]);
  }

  /**
   * Asks a node to end the epoch. A Byzantine mechanism needs the request from more than a third of its members, so the
   * following nodes are asked too.
   */
  stop(index: number): void {
    this.#spend('stops');
    const { plugin, members } = this.#world;
    const asked = plugin.descriptor.faults.model === 'byzantine' ? Math.floor(members.length / 3) + 1 : 1;
    for (let i = 0; i < asked; i++) this.#step((index + i) % members.length, [this.#oracle.stop()]);
  }

  #spend(what: keyof Budget): void {
    this.budget = { ...this.budget, [what]: this.budget[what] - 1 };
  }

  deliver(slot: number): void {
    const [inFlight] = this.inFlight.splice(slot, 1);
    this.#receive(inFlight!);
  }

  #receive({ from, to, bytes }: InFlight): void {
    const input = { t: 'message', from: this.members[from]!.id, bytes } as const;
    this.#step(to, [input]);
    if (to === this.faultyLeader && this.#twin !== null) this.#step(this.#twin, [input]);
  }

  /** Delivers a message from the twin. After the last one that the budget allows, the twin is removed. */
  deliverFromTwin(slot: number): void {
    this.#spend('lies');
    const [inFlight] = this.inFlight.splice(slot, 1);
    if (this.budget.lies === 0) {
      this.inFlight = this.inFlight.filter(({ isFromTwin }) => !isFromTwin);
      this.#own.delete(this.#twin!);
      this.#nodes.pop();
    }
    this.#receive(inFlight!);
  }

  drop(slot: number): void {
    this.#spend('losses');
    this.inFlight.splice(slot, 1);
  }

  /** Marks a message as late, so that it may arrive at any time or never. */
  delay(slot: number): void {
    this.#spend('late');
    const [inFlight] = this.inFlight.splice(slot, 1);
    this.inFlight.push({ ...inFlight!, isLate: true });
  }

  /** Advances a node to its next deadline. With a shared clock, advances all nodes to the earliest deadline. */
  timeout(index: number): void {
    this.#spend('timeouts');
    const deadlineOf = (node: ExploredNode): Micros => node.mechanism.nextDeadline() ?? Number.POSITIVE_INFINITY;
    if (!this.#world.oneClock) {
      const node = this.#cloneNode(index);
      node.now = Math.max(node.now, deadlineOf(node));
      this.#step(index, [{ t: 'time' }]);
      if (index !== this.faultyLeader || this.#twin === null) return;
      this.#cloneNode(this.#twin).now = node.now;
      this.#step(this.#twin, [{ t: 'time' }]);
      return;
    }
    const now = Math.max(this.#nodes[0]!.now, Math.min(...this.#nodes.map(deadlineOf)));
    for (const each of this.#nodes.keys()) this.#cloneNode(each).now = now;
    for (const [each, node] of this.#nodes.entries()) if (deadlineOf(node) <= now) this.#step(each, [{ t: 'time' }]);
  }

  /** Drops this node's `atOnce` messages from now on, so that the others wrongly suspect that it has failed. */
  mute(index: number): void {
    this.#spend('mutes');
    this.muted = [...this.muted, index];
  }

  /** Makes all of a node's writes durable. */
  flush(index: number): void {
    const node = this.#cloneNode(index);
    if (!node.disk.beginFlush()) return;
    const tokens = node.disk.endFlush();
    const { durable } = node.disk;
    const ready = node.gated.filter(({ after }) => after <= durable);
    node.gated = node.gated.filter(({ after }) => after > durable);
    for (const { send } of ready) this.#send(index, send);
    this.#step(
      index,
      tokens.map((token) => ({ t: 'durable', token })),
    );
  }

  /** Crashes a node and restarts it immediately. It loses its memory and its unflushed writes. */
  crash(index: number): void {
    this.#spend('crashes');
    const { disk, runNumber, now, applied } = this.#cloneNode(index);
    disk.crash(0);
    this.#oracle.crashed?.(this.members[index]!.id);
    this.#start(index, runNumber + 1, disk, now, applied);
  }

  #step(index: number, inputs: readonly Input[]): void {
    const node = this.#cloneNode(index);
    const clock: Input[] = this.#world.oneClock ? [{ t: 'clock', earliest: node.now, latest: node.now }] : [];
    const effects = node.mechanism.step(node.now, [...clock, ...inputs]);
    for (const batch of effects.persist) node.disk.write(batch);
    for (const send of effects.send) if (send.after === undefined) this.#send(index, send);
    if (this.isHonest(index)) this.#check(node, this.members[index]!.id, effects);
    for (const send of effects.send) if (send.after !== undefined) this.#gate(index, send, send.after);
    this.#answerCrypto(index, effects);
    this.#settleDisk(index);
  }

  /**
   * Flushes immediately if no crashes remain in the budget, because the timing of a flush is then not worth a branch.
   */
  #settleDisk(index: number): void {
    if (this.budget.crashes === 0 && this.#nodes[index]!.disk.pending.some((batch: Persist) => batch.sync))
      this.flush(index);
  }

  #answerCrypto(index: number, effects: Effects): void {
    const { signatures } = this.#world;
    const self = this.#idOf(index);
    const answers = effects.crypto.map((request): Input => {
      const { token, message } = request;
      if (request.op === 'sign') return { t: 'signed', token, signature: signatures.sign(self, message) };
      return { t: 'verified', token, valid: signatures.verify(request.signer, message, request.signature) };
    });
    if (answers.length > 0) this.#step(index, answers);
  }

  #gate(index: number, send: Send, after: number): void {
    const node = this.#cloneNode(index);
    if (after <= node.disk.durable) this.#send(index, send);
    else node.gated = [...node.gated, { after, send }];
  }

  #send(from: number, { to: addressee, bytes }: Send): void {
    const targets = [...this.members.keys()].filter((to) => {
      const { id } = this.members[to]!;
      return id !== this.#idOf(from) && (addressee === 'all' || addressee === id);
    });
    for (const to of targets)
      if (from === this.#twin) this.#sendFromTwin(to, bytes);
      else this.#enqueue({ from, to, bytes, isLate: false });
  }

  /** Queues a message from the twin, unless the leader has an identical one in flight. */
  #sendFromTwin(to: number, bytes: Uint8Array): void {
    const from = this.faultyLeader!;
    const isDuplicate = this.inFlight.some((one) => one.from === from && one.to === to && bytesEqual(one.bytes, bytes));
    if (!isDuplicate) this.inFlight.push({ from, to, bytes, isLate: true, isFromTwin: true });
  }

  #enqueue(inFlight: InFlight): void {
    const { atOnce, plugin } = this.#world;
    if (atOnce.length === 0) return void this.inFlight.push(inFlight);
    const words = plugin.describeMessage(inFlight.bytes).split(/[ (]/);
    if (!atOnce.some((kind) => words.includes(kind))) this.inFlight.push(inFlight);
    else if (!this.muted.includes(inFlight.from)) this.#arriving.push(inFlight);
  }

  /** Delivers the pending `atOnce` messages as part of the transition that sent them. */
  arrive(): void {
    for (let next = this.#arriving.shift(); next !== undefined; next = this.#arriving.shift()) this.#receive(next);
  }

  #check(node: ExploredNode, id: string, effects: Effects): void {
    if (node.sealed !== null && effects.deliver.length > 0)
      violated('order', `Node "${id}" delivered a decision after it had sealed its epoch.`);
    node.applied = this.#oracle.check(id, node.applied, effects);
    node.sealed ??= effects.sealed;
    for (const { outcome } of effects.resolve)
      if (outcome.kind === 'committed' || outcome.kind === 'values') this.granted++;
    const framed = effects.evidence.find(({ culprit, provable }) => provable && culprit !== this.#faultyLeaderId);
    if (framed !== undefined)
      violated(
        'accountability',
        `Node "${id}" claims proof of ${framed.kind} against the honest node "${framed.culprit}".`,
      );
  }

  /** Passes the positions of all honest nodes to the oracle for comparison. */
  compare(): void {
    if (this.#oracle.compare === undefined) return;
    const positions = [...this.members.entries()]
      .filter(([i]) => this.isHonest(i))
      .map(([i, { id }]) => [id, this.#nodes[i]!.status.position] as const);
    this.#oracle.compare(new Map(positions.filter((entry): entry is [string, Position] => entry[1] !== null)));
  }
}

function compare(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
