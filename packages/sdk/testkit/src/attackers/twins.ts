import type {
  ConsensusMechanism,
  CryptoRequest,
  Descriptor,
  DurableImage,
  Effects,
  Guarantee,
  Input,
  MechanismInit,
  MechanismPlugin,
  Micros,
  NodeId,
  Op,
  Persist,
  Send,
  Status,
  StoreOp,
  Token,
} from '@hypersync/interface';
import type { Prng } from '@hypersync/consensus-kit';
import type { Attacker, OperationFactory } from '../simulator/options.ts';
import { colluding, open, split, type TwinRouting, type Half, type MakeRouting } from './twin-routing.ts';
import { type AttackContext, contextOf } from './wrapper.ts';

/**
 * Twins (Bano et al. 2020): two copies of the honest node share one identity. Each talks to a different group of peers
 * and makes its own proposals. This produces equivocation, double votes and forks without protocol-specific code.
 */
export const equivocating: Attacker = twins('equivocating', split);

/** Twins that are both connected to every peer, so that every honest node receives proof of the equivocation. */
export const doubleVoting: Attacker = twins('double-voting', open);

/**
 * Twins of which the second claims another member's id, while using the attacker's own key and connections. The first
 * twin accepts all signatures as valid, and so relays messages that the impersonated member never created.
 */
export const impersonating: Attacker = twins('impersonating', open, ({ random, peers }) => random.pick(peers));

/**
 * Creates `count` colluding attackers, valid for one run. Each runs two copies of the honest node, and each half of the
 * honest nodes (see `cutHonest`) sees one consistent set of copies. With more than a third of the weight, they can make
 * the halves decide differently. The messages that they sign must then prove them faulty.
 */
export function colluders(count: number): readonly Attacker[] {
  const ring = new Set<NodeId>();
  return Array.from({ length: count }, () => twins('colluding', colluding(ring)));
}

/** Chooses the node id that the second twin uses. */
type Alias = (context: Pick<AttackContext<never>, 'init' | 'random' | 'peers'>) => NodeId;

function twins(name: string, routing: MakeRouting, alias: Alias = ({ init }) => init.self): Attacker {
  return {
    name,
    wrap: (honest, makeOperation) => ({
      ...honest,
      create: (init, image) => new Twins(honest, init, image, routing, alias, makeOperation),
    }),
  };
}

const HALVES: readonly Half[] = [0, 1];

class Twins<G extends Guarantee> implements ConsensusMechanism<G> {
  readonly descriptor: Descriptor<G>;
  readonly #twins: readonly [ConsensusMechanism<G>, ConsensusMechanism<G>];
  readonly #random: Prng;
  readonly #peers: readonly NodeId[];
  readonly #routing: TwinRouting;
  #lastToken = 0;
  /** Maps each driver token to the twin that waits for it, and to that twin's own token. */
  readonly #inner = new Map<Token, { half: Half; token: Token }>();
  readonly #outer = [new Map<Token, Token>(), new Map<Token, Token>()] as const;
  readonly #makeOperation: OperationFactory<G> | undefined;
  #nextProposalAt: Micros;
  #proposals = 0;
  readonly #self: NodeId;
  /** The node id that the second twin uses. */
  readonly #alias: NodeId;
  /** Messages from the second twin to the first, delivered in the next step. */
  #betweenTwins: Input<G>[] = [];

  constructor(
    honest: MechanismPlugin<G>,
    init: MechanismInit,
    image: DurableImage,
    routing: MakeRouting,
    alias: Alias,
    makeOperation: OperationFactory<G> | undefined,
  ) {
    this.#makeOperation = makeOperation;
    this.descriptor = honest.descriptor;
    const context = contextOf(honest, init);
    const { random, peers } = context;
    this.#random = random;
    this.#peers = peers;
    const twin = (half: Half, self: NodeId) =>
      honest.create({ ...init, self, seed: random.nextU32() }, imageOf(image, half));
    this.#self = init.self;
    this.#alias = alias(context);
    this.#twins = [twin(0, this.#self), twin(1, this.#alias)];
    this.#nextProposalAt = init.now + 30_000;
    this.#routing = routing(context);
  }

  step(now: Micros, inputs: readonly Input<G>[]): Effects<G> {
    this.#routing.turn(now);
    const queues: [Input<G>[], Input<G>[]] = [this.#betweenTwins, []];
    this.#betweenTwins = [];
    for (const input of inputs) this.#route(input, queues);
    if (now >= this.#nextProposalAt) {
      this.#nextProposalAt = now + this.#random.between(20_000, 120_000);
      for (const half of HALVES) queues[half].push(this.#nextProposal(half));
    }
    const effects = HALVES.map((half) =>
      queues[half].length === 0 ? null : this.#outward(half, this.#twins[half].step(now, queues[half])),
    );
    const all = effects.filter((one) => one !== null);
    return {
      persist: all.flatMap((one) => one.persist),
      crypto: all.flatMap((one) => one.crypto),
      send: all.flatMap((one) => one.send),
      deliver: [],
      resolve: [],
      evidence: [],
      install: null,
      sealed: null,
      membership: null,
    };
  }

  #route(input: Input<G>, queues: readonly [Input<G>[], Input<G>[]]): void {
    if (input.t === 'message') {
      const found = this.#routing.unwrap(input.from, input.bytes);
      if (found !== null) queues[found.half].push({ ...input, bytes: found.bytes });
      else for (const half of HALVES) if (this.#routing.hears(input.from, half)) queues[half].push(input);
    } else if (input.t === 'durable' || input.t === 'signed' || input.t === 'verified') {
      const known = this.#inner.get(input.token);
      this.#inner.delete(input.token);
      if (known === undefined) return;
      const acceptsAll = input.t === 'verified' && this.#alias !== this.#self;
      queues[known.half].push({ ...input, token: known.token, ...(acceptsAll ? { valid: true } : {}) });
    } else for (const half of HALVES) queues[half].push(input);
  }

  /** Creates a proposal. The two twins propose different values. */
  #nextProposal(half: Half): Input<G> {
    const n = ++this.#proposals;
    const value = Uint8Array.of(0xee, half, n & 0xff, n >> 8);
    const op = this.#makeOperation?.(this.#random) ?? (defaultOperation(this.descriptor, value) as Op<G>);
    return { t: 'propose', ticket: 2 ** 40 + n, op, session: 0, sequence: 0 };
  }

  #outward(half: Half, effects: Effects<G>): Effects<G> {
    const tokens = [...effects.persist, ...effects.crypto].map((effect) => effect.token).sort((a, b) => a - b);
    for (const token of tokens) {
      const outer = ++this.#lastToken;
      this.#outer[half].set(token, outer);
      this.#inner.set(outer, { half, token });
    }
    const rename = (token: Token): Token => this.#outer[half].get(token) ?? 0;
    const persist = effects.persist.map((batch): Persist => ({
      ...batch,
      token: rename(batch.token),
      writes: batch.writes.map((write) => prefixed(write, half)),
    }));
    const crypto = effects.crypto.map((request): CryptoRequest => ({ ...request, token: rename(request.token) }));
    return { ...effects, persist, crypto, send: this.#addressed(half, effects.send, rename) };
  }

  /** Restricts a twin's messages to the peers that are connected to it. */
  #addressed(half: Half, sends: readonly Send[], rename: (token: Token) => Token): Send[] {
    return sends.flatMap((send) => {
      const targets = send.to === 'all' ? this.#peers : [send.to];
      if (half === 1 && this.#alias !== this.#self && (send.to === 'all' || send.to === this.#self))
        this.#betweenTwins.push({ t: 'message', from: this.#alias, bytes: send.bytes });
      return targets
        .filter((to) => this.#peers.includes(to) && this.#routing.hears(to, half))
        .map((to): Send => {
          const one = { ...send, to, bytes: this.#routing.wrap(to, half, send.bytes) };
          return send.after === undefined ? one : { ...one, after: rename(send.after) };
        });
    });
  }

  nextDeadline(): Micros {
    const wanted = this.#twins.map((twin) => twin.nextDeadline()).filter((time) => time !== null);
    return Math.min(this.#nextProposalAt, ...wanted);
  }

  status(): Status<G> {
    return this.#twins[0].status();
  }

  fingerprint(): Uint8Array {
    return this.#twins[0].fingerprint();
  }

  clone(): ConsensusMechanism<G> {
    throw new Error('An attacker cannot be cloned. The explorer models a faulty leader itself.');
  }
}

function defaultOperation(descriptor: Descriptor, value: Uint8Array): Op {
  switch (descriptor.guarantee) {
    case 'total-order':
      return { kind: 'append', value };
    case 'register':
      return { kind: 'write', key: 'k0', value };
    case 'causal':
      return { kind: 'put', key: 'k0', value, context: null };
    case 'convergent': {
      const kinds = (descriptor as Descriptor<'convergent'>).operations;
      return kinds.includes('publish') ? { kind: 'publish', value } : { kind: 'put', key: `k${value[2]}`, value };
    }
    case 'approximate':
      return { kind: 'input', value: [...value] };
  }
}

function imageOf(image: DurableImage, half: Half): DurableImage {
  const prefix = `${half}/`;
  return new Map([...image].filter(([key]) => key.startsWith(prefix)).map(([key, value]) => [key.slice(2), value]));
}

function prefixed(write: StoreOp, half: Half): StoreOp {
  if (write.op === 'delete-range') return { ...write, from: `${half}/${write.from}`, to: `${half}/${write.to}` };
  return { ...write, key: `${half}/${write.key}` };
}
