import { assertOptions, type OptionRules } from '@hypersync/base/options';
import type {
  ConsensusMechanism,
  Decision,
  Effects,
  Guarantee,
  Inheritance,
  Input,
  Lane,
  MechanismInit,
  MechanismPlugin,
  Membership,
  Misbehaviour,
  NodeId,
  Outcome,
  ReadLevel,
  Sealed,
  StateRequest,
  StoreOp,
  Ticket,
  Token,
} from '@hypersync/interface';
import { extendLineage, startLineage } from '@hypersync/interface';
import { Prng } from '@hypersync/consensus-kit';
import { featuresAt, formatAt } from '../feature-version.ts';
import { SignatureOracle } from '../simulator/environment/crypto.ts';
import { applyWrites } from '../simulator/environment/disk.ts';

/** A message between two nodes. `text` is the output of `describeMessage`. */
export interface ClusterMessage {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly lane: Lane;
  readonly bytes: Uint8Array;
  readonly text: string;
}

type ContinuedEpoch = Required<Pick<MechanismInit, 'epoch' | 'members' | 'config' | 'lineage'>>;

interface Waiting {
  readonly letter: ClusterMessage;
  readonly after: Token;
}

/** One node of a `Cluster`, with its disk and everything that it has delivered or reported. */
export interface SimulatedNode<G extends Guarantee> {
  readonly id: NodeId;
  mechanism: ConsensusMechanism<G>;
  alive: boolean;
  /** The durable state. Batches that are not yet durable are in `buffered`. */
  disk: Map<string, Uint8Array>;
  buffered: { readonly token: Token; readonly writes: readonly StoreOp[] }[];
  gated: Waiting[];
  /** If true, writes become durable only when the test calls `sync`. */
  slowDisk: boolean;
  decisions: Decision<G>[];
  outcomes: Map<Ticket, Outcome<G>>;
  /** The misbehaviour that this node has reported. */
  evidence: Misbehaviour[];
  sealed: Sealed<G> | null;
  /** The last membership that the mechanism reported. */
  membership: Membership | null;
  installed: { index: number; state: Uint8Array }[];
  applied: number;
}

/** The settings of a scripted `Cluster`. */
export interface ClusterOptions {
  readonly config?: Readonly<Record<string, unknown>>;
  readonly seed?: number;
  readonly latency?: number;
  /**
   * The members at the start of the epoch. The other nodes wait to be added.
   * @default all nodes
   */
  readonly members?: readonly NodeId[];
  /** If set, every step starts with a `clock` input that has this error bound, in microseconds. */
  readonly clockError?: number;
  /**
   * The epoch number.
   * @default 1
   */
  readonly epoch?: number;
  /** The cluster's feature version. The default is the newest. */
  readonly featureVersion?: number;
  /** The mechanism's own format. The default is the newest that it declares. */
  readonly format?: number;
  /** State transferred from the previous epoch. By default, the epoch starts empty. */
  readonly inheritance?: Inheritance;
}

const CLUSTER_OPTIONS: OptionRules<ClusterOptions> = {
  config: 'object?',
  seed: 'number?',
  latency: 'number?',
  members: 'array?',
  clockError: 'number?',
  epoch: 'number?',
  featureVersion: 'number?',
  format: 'number?',
  inheritance: 'any',
};

/**
 * A cluster for scripted scenarios, such as the figures in a paper. Time advances only in `run`, the `passes` filter
 * decides which messages are delivered, and disk syncs can be held back. For randomized tests, use `simulate`.
 */
export class Cluster<G extends Guarantee> {
  readonly sites = new Map<NodeId, SimulatedNode<G>>();
  readonly #plugin: MechanismPlugin<G>;
  readonly #options: ClusterOptions;
  now = 1_000_000;
  /** Message filter. A message for which it returns false is dropped. */
  passes: (message: ClusterMessage) => boolean = () => true;
  /** Every message sent, including dropped ones. */
  log: ClusterMessage[] = [];
  /** The messages in flight, sorted by arrival time. Messages with equal times stay in the order of sending. */
  #inFlight: { readonly at: number; readonly message: ClusterMessage }[] = [];
  #nextTicket = 1;
  #runNumber = 1;
  readonly #rng: Prng;
  readonly #founders: readonly NodeId[];
  /** The latest epoch that `continueEpoch` has started. `#entered` holds the epoch that each node has entered. */
  #latest: ContinuedEpoch | null = null;
  readonly #entered = new Map<NodeId, ContinuedEpoch>();
  readonly oracle: SignatureOracle;

  constructor(plugin: MechanismPlugin<G>, ids: readonly NodeId[], options: ClusterOptions = {}) {
    assertOptions('Cluster', options, CLUSTER_OPTIONS);
    this.#plugin = plugin;
    this.#options = options;
    this.#founders = (options.members ?? ids).toSorted();
    this.#rng = new Prng(options.seed ?? 1, 99);
    this.oracle = new SignatureOracle(options.seed ?? 1, ids);
    for (const id of ids) this.sites.set(id, blankNode(id));
    if (options.inheritance !== undefined) for (const id of ids) this.#inherit(id, options.inheritance);
    for (const id of ids) this.start(id);
  }

  #inherit(id: NodeId, inheritance: Inheritance): void {
    const image = this.#plugin.heritage?.image(inheritance, this.#initOf(id)) ?? null;
    if (image === null)
      throw new Error(
        `Mechanism "${this.#plugin.descriptor.id}" cannot import the state given in the inheritance option.`,
      );
    this.site(id).disk = new Map(image);
  }

  #initOf(id: NodeId): MechanismInit {
    const members = this.#founders.map((member) => ({ id: member, weight: 1 }));
    const seed = (this.#options.seed ?? 1) * 1000 + this.#runNumber;
    const { config = {}, epoch = 1, featureVersion } = this.#options;
    return {
      self: id,
      members,
      epoch,
      seed,
      now: this.now,
      config,
      applied: this.site(id).applied,
      ...featuresAt(featureVersion),
      ...formatAt(this.#plugin.descriptor, this.#options),
      ...this.#entered.get(id),
    };
  }

  site(id: NodeId): SimulatedNode<G> {
    return this.sites.get(id)!;
  }

  start(id: NodeId): void {
    const node = this.site(id);
    const image = new Map([...node.disk].sort(([a], [b]) => (a < b ? -1 : 1)));
    node.mechanism = this.#plugin.create(this.#initOf(id), image);
    this.#runNumber++;
    node.alive = true;
    this.step(id, []);
  }

  /**
   * Starts an epoch with these members that continues the current epoch, as a majority of real hosts would. The
   * `absent` nodes stay in their epoch until `enter` is called. Other nodes that are no longer members stop.
   */
  continueEpoch(
    ids: readonly NodeId[],
    options: { absent?: readonly NodeId[] } & Pick<ClusterOptions, 'config'> = {},
  ): void {
    const { epoch: first = 1, config = {} } = this.#options;
    const last = this.#latest ?? { epoch: first, config, lineage: startLineage(first, this.#founders) };
    const members = ids.toSorted();
    this.#latest = {
      epoch: last.epoch + 1,
      members: members.map((id) => ({ id, weight: 1 })),
      config: { ...last.config, ...options.config },
      lineage: extendLineage(last.lineage, last.epoch + 1, members),
    };
    for (const id of new Set([...this.sites.keys(), ...members]))
      if (options.absent?.includes(id) !== true) this.enter(id);
  }

  /** Restarts a node in the latest epoch, or stops it if it is not a member. A new writer gets an empty disk. */
  enter(id: NodeId): void {
    const latest = this.#latest;
    if (latest === null) throw new Error('Call continueEpoch before enter.');
    if (this.sites.has(id)) this.crash(id);
    const writer = latest.lineage.writers.find(({ node, isRetired }) => node === id && !isRetired);
    if (writer === undefined) return;

    if (writer.since > (this.#entered.get(id)?.epoch ?? latest.lineage.since)) this.sites.set(id, blankNode(id));
    this.oracle.add(id);
    this.#entered.set(id, latest);
    this.#inFlight = this.#inFlight.filter(({ message }) => message.to !== id);
    this.start(id);
  }

  /** Stops a node. It loses its memory and all writes that were not synced. */
  crash(id: NodeId): void {
    const node = this.site(id);
    node.alive = false;
    node.buffered = [];
    node.gated = [];
    node.outcomes = new Map(node.outcomes);
  }

  step(id: NodeId, inputs: readonly Input<G>[]): void {
    const node = this.site(id);
    if (!node.alive) return;
    this.#absorb(node, node.mechanism.step(this.now, [...this.#clock(), ...inputs]));
    if (!node.slowDisk) this.sync(id);
  }

  /** Returns the `clock` input that starts each batch, if enabled. Virtual time serves as the true time. */
  #clock(): readonly Input<G>[] {
    const error = this.#options.clockError;
    return error === undefined ? [] : [{ t: 'clock', earliest: this.now - error, latest: this.now + error }];
  }

  /** Makes all of a node's buffered writes durable, and sends the messages that waited for them. */
  sync(id: NodeId): void {
    const node = this.site(id);
    while (node.alive && node.buffered.length > 0) {
      const { token, writes } = node.buffered.shift()!;
      applyWrites(node.disk, writes);
      const released = node.gated.filter((waiting) => waiting.after <= token);
      node.gated = node.gated.filter((waiting) => waiting.after > token);
      for (const { letter: message } of released) this.#send(message);
      this.#absorb(node, node.mechanism.step(this.now, [...this.#clock(), { t: 'durable', token }]));
    }
  }

  #absorb(node: SimulatedNode<G>, effects: Effects<G>): void {
    for (const { token, writes } of effects.persist) node.buffered.push({ token, writes });
    for (const { to, lane, bytes, after } of effects.send) {
      const targets = to === 'all' ? [...this.sites.keys()].filter((id) => id !== node.id) : [to];
      const text = this.#plugin.describeMessage(bytes);
      for (const target of targets) {
        const message = { from: node.id, to: target, lane, bytes, text };
        if (after === undefined) this.#send(message);
        else node.gated.push({ letter: message, after });
      }
    }
    if (effects.install !== null) {
      node.installed.push(effects.install);
      node.applied = effects.install.index;
    }
    for (const decision of effects.deliver) {
      node.decisions.push(decision);
      if (decision.position.class === 'total-order') node.applied = decision.position.index;
    }
    for (const { ticket, outcome } of effects.resolve) {
      if (node.outcomes.has(ticket)) throw new Error(`Ticket ${ticket} was resolved twice.`);
      node.outcomes.set(ticket, outcome);
    }
    node.evidence.push(...effects.evidence);
    if (effects.sealed !== null) node.sealed = effects.sealed;
    if (effects.membership !== null) node.membership = effects.membership;
    this.#answerCrypto(node, effects);
  }

  /** Completes sign and verify requests immediately. */
  #answerCrypto(node: SimulatedNode<G>, { crypto }: Effects<G>): void {
    if (crypto.length === 0 || !node.alive) return;
    const answers = crypto.map((request): Input<G> =>
      request.op === 'sign'
        ? { t: 'signed', token: request.token, signature: this.oracle.sign(node.id, request.message) }
        : {
            t: 'verified',
            token: request.token,
            valid: this.oracle.verify(request.signer, request.message, request.signature),
          },
    );
    this.#absorb(node, node.mechanism.step(this.now, [...this.#clock(), ...answers]));
  }

  #send(message: ClusterMessage): void {
    this.log.push(message);
    if (this.#entered.get(message.from) !== this.#entered.get(message.to) || !this.passes(message)) return;
    const jitter = this.#rng.nextInt(200);
    const at = this.now + (this.#options.latency ?? 1000) + jitter;
    let [place, end] = [0, this.#inFlight.length];
    while (place < end) {
      const middle = (place + end) >> 1;
      if (this.#inFlight[middle]!.at <= at) place = middle + 1;
      else end = middle;
    }
    this.#inFlight.splice(place, 0, { at, message });
  }

  /** Advances time by `micros`, firing timers and delivering messages in time order. */
  run(micros: number): void {
    const end = this.now + micros;
    for (;;) {
      const arrival = this.#inFlight[0];
      let due: { at: number; id: NodeId } | null = null;
      for (const node of this.sites.values()) {
        const at = node.alive ? node.mechanism.nextDeadline() : null;
        if (at !== null && (due === null || at < due.at)) due = { at, id: node.id };
      }
      const next = Math.min(arrival?.at ?? Infinity, due?.at ?? Infinity);
      if (next > end) break;
      this.now = Math.max(this.now, next);
      if (arrival !== undefined && arrival.at <= (due?.at ?? Infinity)) {
        this.#inFlight.shift();
        this.step(arrival.message.to, [{ t: 'message', from: arrival.message.from, bytes: arrival.message.bytes }]);
      } else {
        this.step(due!.id, [{ t: 'time' }]);
      }
    }
    this.now = end;
  }

  /**
   * Runs until `done` returns true.
   * @throws If that takes more than `micros` of virtual time.
   */
  until(done: () => boolean, micros = 20_000_000): void {
    const end = this.now + micros;
    while (!done()) {
      if (this.now >= end) throw new Error(`The condition was not met within ${micros} us of virtual time.`);
      this.run(1000);
    }
  }

  /**
   * Replaces `passes` with a filter that holds back bulk messages from `from` to `to`, so that control messages
   * overtake them. Returns the list that collects the held messages.
   */
  holdBulk(from: NodeId, to: NodeId): ClusterMessage[] {
    const held: ClusterMessage[] = [];
    this.passes = (message) => {
      const isHeld = message.from === from && message.to === to && message.lane === 'bulk';
      if (isHeld) held.push(message);
      return !isHeld;
    };
    return held;
  }

  deliver(message: Pick<ClusterMessage, 'from' | 'to' | 'bytes'>): void {
    this.step(message.to, [{ t: 'message', from: message.from, bytes: message.bytes }]);
  }

  propose(id: NodeId, op: Extract<Input<G>, { t: 'propose' }>['op']): Ticket {
    const ticket = this.#nextTicket++;
    this.step(id, [{ t: 'propose', ticket, op, session: 1, sequence: ticket }]);
    return ticket;
  }

  read(id: NodeId, key = '', level: ReadLevel = 'linearizable'): Ticket {
    const ticket = this.#nextTicket++;
    this.step(id, [{ t: 'read', ticket, level, key }]);
    return ticket;
  }

  request(id: NodeId, request: StateRequest): Ticket {
    const ticket = this.#nextTicket++;
    this.step(id, [{ t: 'request', ticket, request, session: 1, sequence: ticket } as Input<G>]);
    return ticket;
  }

  stop(id: NodeId, nextEpoch = 2, lost: readonly NodeId[] = []): Ticket {
    const ticket = this.#nextTicket++;
    this.step(id, [{ t: 'stop', ticket, sign: { nextEpoch, metadata: new Uint8Array([7]) }, lost }]);
    return ticket;
  }

  transfer(id: NodeId, to: NodeId | null): Ticket {
    const ticket = this.#nextTicket++;
    this.step(id, [{ t: 'transfer', ticket, to }]);
    return ticket;
  }

  /** Asks node `id` to change the membership. Every voter gets weight 1. */
  reconfigure(id: NodeId, voters: readonly NodeId[], learners: readonly NodeId[] = []): Ticket {
    const ticket = this.#nextTicket++;
    const membership = { voters: voters.map((voter) => ({ id: voter, weight: 1 })), learners };
    this.step(id, [{ t: 'reconfigure', ticket, membership }]);
    return ticket;
  }

  outcome(id: NodeId, ticket: Ticket): Outcome<G> | undefined {
    return this.site(id).outcomes.get(ticket);
  }

  /** Drops all messages except those within one of the groups. */
  partition(...groups: readonly (readonly NodeId[])[]): void {
    this.passes = ({ from, to }) => groups.some((group) => group.includes(from) && group.includes(to));
  }

  heal(): void {
    this.passes = () => true;
  }
}

function blankNode<G extends Guarantee>(id: NodeId): SimulatedNode<G> {
  return {
    id,
    mechanism: null as unknown as ConsensusMechanism<G>,
    alive: false,
    disk: new Map(),
    buffered: [],
    gated: [],
    slowDisk: false,
    decisions: [],
    outcomes: new Map(),
    evidence: [],
    sealed: null,
    membership: null,
    installed: [],
    applied: 0,
  };
}

/**
 * Runs a scenario that tests whether a slow follower catches up under continuous writes. Node `slow` misses a large
 * snapshot and then receives only one large message per 100 ms, while the leader accepts seven writes per second and
 * keeps compacting its log.
 */
export function writeBeside(cluster: Cluster<'total-order'>, leader: NodeId, slow: NodeId): void {
  const op = { kind: 'append', value: new Uint8Array(900) } as const;
  const compact = (bytes: number): void =>
    cluster.step(leader, [{ t: 'compact', index: cluster.site(leader).applied, state: new Uint8Array(bytes) }]);
  cluster.passes = ({ to }) => to !== slow;
  for (let i = 0; i < 10; i++) cluster.propose(leader, op);
  cluster.run(1_000_000);
  compact(100_000);
  const held = cluster.holdBulk(leader, slow);
  for (let tenth = 0; tenth < 450; tenth++) {
    const large = held.findIndex(({ bytes }) => bytes.length > 800); // Small messages are not rate-limited.
    for (const message of held.splice(0, large < 0 ? held.length : large + 1)) cluster.deliver(message);
    if (tenth % 10 < 7) cluster.propose(leader, op);
    cluster.run(100_000);
    if (tenth % 20 === 19) compact(1000);
  }
}
