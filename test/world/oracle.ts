import type { Decision, NodeId } from '@hypersync/interface';
import type { NodeEvent } from '../../packages/runtime/host/src/epoch/node-event.ts';

/** The test oracle: it checks invariants on each member and between members. */
export class Oracle {
  readonly #signs = new Map<number, string>();
  readonly #mechanisms = new Map<number, string>();
  readonly #decisions = new Map<string, string>();
  readonly #sealed = new Map<NodeId, number>();
  /** The last epoch in which each node has sent a mechanism's message, and the last of which it has lost its log. */
  readonly #voted = new Map<NodeId, number>();
  readonly #forgotten = new Map<NodeId, number>();

  /** No plugin is slow here, so a node may fail only because it was stopped or removed, or its disk is full. */
  readonly #allowedFailures = ['HS-2021', 'HS-2027', 'HS-2052'];

  /** Lets nodes also fail because their data is damaged, and while they reload it. */
  allowDamage(): void {
    this.#allowedFailures.push('HS-2020', 'HS-2024');
  }

  /** Lets nodes also fail because of their application's state machine. */
  allowApplicationFaults(): void {
    this.#allowedFailures.push('HS-2064', 'HS-2065');
  }

  saw(event: NodeEvent): void {
    if (event.type === 'node-failed' && !this.#allowedFailures.includes(event.error.code))
      throw new Error(`${event.node} fails: ${event.error.message}`, { cause: event.error });
    if (event.type === 'sealed') {
      const { position, sign } = event.end;
      // M1
      this.#agree(
        this.#signs,
        position.epoch,
        Buffer.from(sign.metadata).toString('hex'),
        'ended by two different stop signs',
      );
      this.#sealed.set(event.node, position.epoch);
    }
    if (event.type === 'node-failed') this.startsAgain(event.node);
    if (event.type === 'epoch') this.#agree(this.#mechanisms, event.epoch, event.mechanism, 'of two mechanisms'); // M6
    if (event.type === 'decision' && event.decision.position.epoch <= (this.#sealed.get(event.node) ?? 0))
      throw new Error(`${event.node} decides in epoch ${event.decision.position.epoch} after its end`); // M2
    if (event.type === 'decision') this.#sameNumbering(event.decision);
  }

  /** Each member numbers the writes of packed entries itself, also after a restart or a state transfer. */
  #sameNumbering({ position, session, sequence }: Decision): void {
    if (position.class !== 'total-order') return;
    const [place, write] = [`${position.epoch}/${position.index}`, `${session}/${sequence}`];
    if ((this.#decisions.get(place) ?? write) !== write) throw new Error(`members differ in decision ${place}`);
    this.#decisions.set(place, write);
  }

  voted(node: NodeId, epoch: number): void {
    if (epoch <= (this.#forgotten.get(node) ?? 0))
      throw new Error(`${node} votes in epoch ${epoch} as its former self`);
    this.#voted.set(node, Math.max(epoch, this.#voted.get(node) ?? 0));
  }

  wiped(node: NodeId): void {
    this.#forgotten.set(node, this.#voted.get(node) ?? 0);
  }

  /** Call when no node knows the former self of one that has been wiped, so that no rule could keep it from voting. */
  excuseWiped(node: NodeId): void {
    this.#forgotten.delete(node);
  }

  /** Call before the same nodes found another cluster. */
  forgetCluster(): void {
    for (const known of [this.#signs, this.#mechanisms, this.#decisions, this.#voted, this.#forgotten]) known.clear();
  }

  mechanismOf(epoch: number): string | undefined {
    return this.#mechanisms.get(epoch);
  }

  #agree(known: Map<number, string>, epoch: number, what: string, broken: string): void {
    if ((known.get(epoch) ?? what) !== what) throw new Error(`epoch ${epoch} is ${broken}`);
    known.set(epoch, what);
  }

  /** Call after a restart, when the node delivers the decisions since its last snapshot again. */
  startsAgain(node: NodeId): void {
    this.#sealed.delete(node);
  }

  /** M5: every acknowledged command took effect, and none twice. */
  history(commands: readonly string[], acknowledged: readonly string[]): void {
    const all = new Set(commands);
    if (all.size < commands.length) throw new Error(`${commands.length - all.size} commands took effect twice`);
    const lost = acknowledged.filter((command) => !all.has(command));
    if (lost.length > 0) throw new Error(`acknowledged and lost: ${lost.slice(0, 9).join(', ')}`);
  }
}
