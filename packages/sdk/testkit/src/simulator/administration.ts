import { Prng } from '@hypersync/consensus-kit';
import type { Guarantee, Input, Membership, Micros, NodeId, Outcome, Ticket } from '@hypersync/interface';
import type { SimNode } from './node.ts';
import { violated } from './failures/violation.ts';
import type { WorldContext } from './world-context.ts';

const STREAM = 8;
const BACKOFF: Micros = 50_000;

/**
 * Simulates an operator who changes the membership and transfers leadership at random times, if the mechanism has those
 * capabilities. After the faults end, it restores the full membership.
 */
export class Administration<G extends Guarantee> {
  readonly #world: WorldContext<G>;
  readonly #random: Prng;
  /** The node that holds each pending ticket. */
  readonly #open = new Map<Ticket, SimNode<G>>();
  #hasChangedMembership = false;
  #isRestoreScheduled = false;

  constructor(world: WorldContext<G>) {
    this.#world = world;
    this.#random = new Prng(world.options.seed, STREAM);
  }

  plan(): void {
    const { options, duration, plan } = this.#world;
    const { membership, transfer, resign } = options.plugin.descriptor.capabilities;
    if (options.faults === 'none') return;
    const times = (): number => (this.#random.chance(1, 2) ? this.#random.between(1, 3) : 0);
    const at = (act: () => void): void =>
      this.#world.at(this.#random.between(Math.floor(duration / 10), Math.floor((duration * 9) / 10)), act);
    if (transfer === true || resign === true)
      for (let left = times(); left > 0; left--) at(() => this.#transferLeadership(transfer === true));
    // Skip membership changes if nodes can be lost or kept down, because they could be the majority of a smaller
    // cluster.
    if (membership !== 'joint' || plan['bit-rot'] !== undefined || options.core === true) return;
    for (let left = times(); left > 0; left--) at(() => this.#change());
  }

  #transferLeadership(mayNameSuccessor: boolean): void {
    const leader = this.#world.honest.find((node) => node.mechanism?.status().leader === node.id);
    if (leader === undefined || this.#world.healed) return;
    const to: NodeId | null =
      !mayNameSuccessor || this.#random.chance(1, 4) ? null : this.#random.pick(this.#world.nodes).id;
    this.#world.driver.coverage.count('hand-over');
    this.#ask(leader, (ticket) => ({ t: 'transfer', ticket, to }));
  }

  #change(): void {
    const { members, healed } = this.#world;
    if (healed) return;
    const size = this.#random.between(1, members.length);
    const voters = this.#random.sample(members, size);
    const rest = members.filter((member) => !voters.includes(member));
    const learners = rest.filter(() => this.#random.chance(1, 2)).map((member) => member.id);
    this.#hasChangedMembership = true;
    this.#reconfigure({ voters: sorted(voters), learners });
  }

  #reconfigure(membership: Membership): void {
    const up = this.#world.honest.filter((node) => node.up);
    if (up.length === 0) return;
    this.#world.driver.coverage.count('reconfiguration');
    // Prefer nodes that know a leader. A request to a removed node would only time out.
    const informed = up.filter((node) => node.mechanism!.status().leader !== null);
    const node = this.#random.pick(informed.length > 0 ? informed : up);
    this.#ask(node, (ticket) => ({ t: 'reconfigure', ticket, membership }));
  }

  #ask(node: SimNode<G>, inputOf: (ticket: Ticket) => Input<G>): void {
    const ticket = this.#world.operations.ticket();
    const input = inputOf(ticket);
    this.#open.set(ticket, node);
    this.#world.log(() => `an administrator asks node ${node.id}: ${describe(input)} (ticket ${ticket})`);
    this.#world.driver.later(node, input);
  }

  /** Handles an outcome. Returns false if the ticket is not an administrator's. */
  resolved(node: SimNode<G>, ticket: Ticket, outcome: Outcome<G>): boolean {
    const asked = this.#open.get(ticket);
    if (asked === undefined) return false;
    if (asked !== node)
      violated('ticket', `Node "${node.id}" resolved ticket ${ticket}, which is pending on node "${asked.id}".`);
    if (outcome.kind === 'values')
      violated('contract', `Node "${node.id}" answered an administrative request with values.`);
    this.#open.delete(ticket);
    if (outcome.kind === 'committed') this.#world.driver.coverage.count('administration done');
    return true;
  }

  crashed(node: SimNode<G>): void {
    node.membership = null;
    for (const [ticket, asked] of this.#open) if (asked === node) this.#open.delete(ticket);
  }

  /**
   * Returns null once every live node reports the full membership, and otherwise describes what is missing. It requests
   * the full membership when no other request is pending. An earlier request can still take effect later, so only the
   * nodes' own reports count.
   */
  unsettled(): string | null {
    const open = this.#open.entries().next().value;
    if (open !== undefined) return `Node "${open[1].id}" has not resolved the administrator's ticket ${open[0]}.`;
    const outside = this.#hasChangedMembership
      ? this.#world.live.find((node) => !this.#hasFullMembership(node))
      : undefined;
    if (outside === undefined) return null;
    if (!this.#isRestoreScheduled) {
      this.#isRestoreScheduled = true;
      this.#world.at(this.#world.now + BACKOFF, () => {
        this.#isRestoreScheduled = false;
        if (!this.#world.done) this.#reconfigure({ voters: this.#world.members, learners: [] });
      });
    }
    return `Node "${outside.id}" has not returned to the full membership.`;
  }

  #hasFullMembership({ membership }: SimNode<G>): boolean {
    return membership === null || membership.voters.length === this.#world.members.length;
  }
}

function sorted<T extends { readonly id: string }>(items: readonly T[]): T[] {
  return [...items].sort((a, b) => (a.id < b.id ? -1 : 1));
}

function describe(input: Input): string {
  if (input.t === 'transfer') return `transfer leadership to ${input.to ?? 'any node'}`;
  if (input.t !== 'reconfigure') return input.t;
  const { voters, learners } = input.membership;
  return `set the voters to ${voters.map(({ id }) => id).join(', ')}${learners.length > 0 ? ` and the learners to ${learners.join(', ')}` : ''}`;
}
