import { bytesEqual } from '@hypersync/base';
import type { Guarantee, Micros, Sealed, StopSign } from '@hypersync/interface';
import type { Administration } from './administration.ts';
import type { Clients } from './clients.ts';
import type { SimNode } from './node.ts';
import { FINAL_READ_CLIENT } from './operations.ts';
import { violated } from './failures/violation.ts';
import type { WorldContext } from './world-context.ts';

const POLL: Micros = 20_000;
/** How long to watch a sealed cluster for further deliveries. */
const QUIET: Micros = 400_000;

/**
 * The guarantees under which all nodes must seal with identical state. Register replicas may differ in unacknowledged
 * writes, and approximate outputs are only close to each other.
 */
const HANDS_OVER_ONE_STATE: readonly Guarantee[] = ['total-order', 'causal', 'convergent'];

type Phase = 'faults' | 'core-serving' | 'core-settling' | 'serving' | 'settling' | 'reading' | 'sealing' | 'done';

/** The world, with the components that `Recovery` calls. */
interface RecoveryContext<G extends Guarantee> extends WorldContext<G> {
  readonly administration: Administration<G>;
  readonly clients: Clients<G>;
}

/**
 * Checks that the cluster recovers after the fault phase. Each stage must finish within `recoverWithin`, or the run
 * ends with a liveness violation.
 * 1. With the `core` option, the core serves writes and converges while the other nodes stay down.
 * 2. Every live node serves a write.
 * 3. All nodes converge and resolve their pending requests.
 * 4. Every live node answers the final reads.
 * 5. With the `seal` option, every live node seals the epoch.
 */
export class Recovery<G extends Guarantee> {
  readonly #world: RecoveryContext<G>;
  #phase: Phase = 'faults';
  #deadline: Micros = 0;
  #outstanding = 0;
  #outside: readonly SimNode<G>[] = [];
  #served = new Set<string>();
  #sealedAt: Micros = 0;
  readonly #sealed = new Map<SimNode<G>, Sealed<G>>();

  constructor(world: RecoveryContext<G>) {
    this.#world = world;
  }

  /** Starts recovery. The nodes in `outside` stay down until the core has recovered without them. */
  begin(outside: readonly SimNode<G>[]): void {
    this.#outside = outside;
    this.#enter(outside.length === 0 ? 'serving' : 'core-serving');
    for (const node of this.#world.live) this.#serve(node);
    this.#poll();
  }

  #restartOutside(): void {
    this.#enter('serving');
    this.#world.restartOutside(this.#outside);
    for (const node of this.#outside) if (node.honest) this.#serve(node);
  }

  #enter(phase: Phase): void {
    this.#phase = phase;
    this.#deadline = this.#world.now + (this.#world.options.recoverWithin ?? 30_000_000);
    this.#world.log(() => `recovery: ${phase}`);
  }

  #serve(node: SimNode<G>): void {
    const key = `k${node.index % this.#world.clients.keys.length}`;
    this.#world.clients.ask(-2 - node.index, 'write', null, key, node, (ok) => {
      if (ok) this.#served.add(node.id);
      else if (!this.#world.done) this.#world.at(this.#world.now + POLL, () => this.#serve(node));
    });
  }

  #poll(): void {
    const missing = this.#missing();
    if (missing === null) this.#advance();
    else if (this.#world.now > this.#deadline) {
      const bound = ((this.#world.options.recoverWithin ?? 30_000_000) / 1_000_000).toFixed(1);
      violated('liveness', `The cluster did not recover within ${bound} s (phase ${this.#phase}). ${missing}`);
      this.#finish();
    }
    if (!this.#world.done) this.#world.at(this.#world.now + POLL, () => this.#poll());
  }

  #missing(): string | null {
    const { live, oracle, operations, clients, administration } = this.#world;
    switch (this.#phase) {
      case 'core-serving':
      case 'serving': {
        const waiting = live.filter((node) => !this.#served.has(node.id)).map((node) => node.id);
        const unserved = waiting.length === 0 ? null : `These nodes acknowledged no write: ${waiting.join(', ')}.`;
        return administration.unsettled() ?? unserved;
      }
      case 'core-settling':
      case 'settling': {
        const owed = operations.attempts.entries().next().value;
        if (owed !== undefined) {
          const node = this.#world.nodes[owed[1].node]!;
          return `Node "${node.id}" has not resolved ticket ${owed[0]} (operation ${owed[1].operation.id}).`;
        }
        // A removal that timed out can take effect this late, and the node must then be added again.
        return administration.unsettled() ?? oracle.unsettled();
      }
      case 'reading':
        if (this.#outstanding === 0) return null;
        return (
          administration.unsettled() ?? `${this.#outstanding} reads at level "${clients.bestLevel}" are unanswered.`
        );
      case 'sealing': {
        const open = live.filter((node) => !this.#sealed.has(node)).map((node) => node.id);
        if (open.length > 0) return `These nodes did not seal the epoch: ${open.join(', ')}.`;
        return this.#world.now < this.#sealedAt + QUIET
          ? 'The simulator is still watching for deliveries after the seal.'
          : null;
      }
      case 'faults':
      case 'done':
        return null;
    }
  }

  #advance(): void {
    switch (this.#phase) {
      case 'core-serving':
        this.#enter('core-settling');
        return;
      case 'core-settling':
        this.#restartOutside();
        return;
      case 'serving':
        this.#enter('settling');
        return;
      case 'settling':
        this.#enter('reading');
        this.#readEverywhere();
        return;
      case 'reading':
        if (this.#world.options.seal === true) this.#seal();
        else this.#finish();
        return;
      case 'sealing':
        this.#checkSeals();
        this.#finish();
        return;
      case 'faults':
      case 'done':
        return;
    }
  }

  #finish(): void {
    this.#phase = 'done';
    this.#world.done = true;
  }

  #readEverywhere(): void {
    const { clients, oracle, live } = this.#world;
    const level = clients.bestLevel;
    if (level === null) return;
    const keys = oracle.readsAllKeys ? clients.keys : clients.keys.slice(0, 1);
    this.#outstanding = live.length * keys.length;
    for (const node of live) for (const key of keys) this.#read(node, key);
  }

  #read(node: SimNode<G>, key: string): void {
    this.#world.clients.ask(FINAL_READ_CLIENT, 'read', this.#world.clients.bestLevel, key, node, (ok) => {
      if (ok) this.#outstanding--;
      else if (!this.#world.done) this.#world.at(this.#world.now + POLL, () => this.#read(node, key));
    });
  }

  #seal(): void {
    this.#enter('sealing');
    if (this.#world.lost.size > 0) this.#world.driver.coverage.count('seal without the lost');
    const sign: StopSign = { nextEpoch: 2, metadata: new Uint8Array([7, 7, 7]) };
    this.#world.clients.stopEpoch(sign);
  }

  sealed(node: SimNode<G>, sealed: Sealed<G>): void {
    this.#world.log(() => `node ${node.id} seals its epoch at ${JSON.stringify(sealed.position)}`);
    if (this.#phase !== 'sealing') violated('contract', `Node "${node.id}" sealed its epoch without a stop request.`);
    if (this.#sealed.has(node)) violated('contract', `Node "${node.id}" sealed its epoch twice.`);
    this.#sealed.set(node, sealed);
    this.#sealedAt = this.#world.now;
  }

  /** Checks that a node delivers nothing after it has sealed its epoch. */
  delivered(node: SimNode<G>): void {
    if (this.#sealed.has(node))
      violated('order', `Node "${node.id}" delivered a decision after it had sealed its epoch.`);
  }

  /**
   * Checks that all nodes sealed with the same stop sign and kept the transferred state. Where the guarantee requires
   * it, their positions and states must also be equal.
   */
  #checkSeals(): void {
    for (const [node, { state }] of this.#sealed) this.#checkInheritance(node, state);
    const [first, ...others] = [...this.#sealed];
    const { guarantee } = this.#world.options.plugin.descriptor;
    for (const [node, sealed] of others) {
      const [firstNode, firstSealed] = first!;
      if (sealed.sign.nextEpoch !== 2 || !bytesEqual(sealed.sign.metadata, firstSealed.sign.metadata))
        violated('agreement', `Nodes "${node.id}" and "${firstNode.id}" sealed with different stop signs.`);
      if (HANDS_OVER_ONE_STATE.includes(guarantee) && !bytesEqual(sealed.state, firstSealed.state))
        violated('agreement', `Nodes "${node.id}" and "${firstNode.id}" sealed with different states.`);
      if (guarantee === 'total-order' && JSON.stringify(sealed.position) !== JSON.stringify(firstSealed.position))
        violated(
          'agreement',
          `Node "${node.id}" sealed at ${JSON.stringify(sealed.position)}, but node "${firstNode.id}" at ${JSON.stringify(firstSealed.position)}.`,
        );
    }
  }

  #checkInheritance(node: SimNode<G>, state: Uint8Array): void {
    const { plugin, inheritance = [] } = this.#world.options;
    const left = inheritance.length === 0 ? [] : (plugin.heritage?.entries(state) ?? []);
    for (const { key, values } of inheritance) {
      const kept = left.find((entry) => entry.key === key)?.values.at(-1);
      if (kept === undefined || !bytesEqual(kept, values.at(-1)!))
        violated(
          'durability',
          `Node "${node.id}" lost or changed the transferred value of key "${key}", which no client wrote.`,
        );
    }
  }
}
