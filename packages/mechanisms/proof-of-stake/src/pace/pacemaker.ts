import { UnreachablePeers, type StateWriter } from '@hypersync/consensus-kit';
import type { Micros, NodeId } from '@hypersync/interface';
import { stakeOf, totalStake } from '../chain/chain-state.ts';
import type { Stakes } from '../chain/schedule.ts';

/**
 * Keeps validators in the same staking epoch without a wall clock, modeled on the view synchronizer of Bravo, Chockler
 * and Gotsman (2020). Each announces the epoch that it enters. It follows a third of the stake into a later epoch, and
 * gives up on a proposer only once over two thirds have reached its own. Neither a faulty minority nor a validator that
 * is cut off can therefore run ahead, and the timers of honest validators start within two message delays.
 */
export class Pacemaker {
  unreachable: UnreachablePeers;
  /** When the current slot's timer started; null while it is not running. */
  slotBegan: Micros | null = null;
  /** When undecided work is announced again; null while there is none. */
  resendAt: Micros | null = null;
  /** The latest staking epoch that each member has announced, including this one. */
  #entered = new Map<NodeId, number>();

  constructor(self: NodeId, members: readonly NodeId[]) {
    this.unreachable = new UnreachablePeers(self, members);
  }

  noteEntered(member: NodeId, epoch: number): void {
    if (epoch > (this.#entered.get(member) ?? 0)) this.#entered.set(member, epoch);
  }

  /** Returns the latest staking epoch that an honest validator must have entered. */
  credibleEpoch(stakes: Stakes): number {
    return this.#latestEpoch(stakes, 1);
  }

  /** Returns the latest staking epoch that a supermajority of each set has entered. */
  commonEpoch(sets: readonly Stakes[]): number {
    return Math.min(...sets.map((stakes) => this.#latestEpoch(stakes, 2)));
  }

  /** Returns the latest staking epoch that more than `thirds` thirds of the stake have reached, or 0. */
  #latestEpoch(stakes: Stakes, thirds: 1 | 2): number {
    const total = totalStake(stakes);
    let stake = 0;
    for (const [member, epoch] of [...this.#entered].sort(([, a], [, b]) => b - a)) {
      stake += stakeOf(stakes, [member]);
      if (3 * stake > thirds * total) return epoch;
    }
    return 0;
  }

  clone(): Pacemaker {
    const copy = new Pacemaker('', []);
    copy.unreachable = this.unreachable.clone();
    copy.slotBegan = this.slotBegan;
    copy.resendAt = this.resendAt;
    copy.#entered = new Map(this.#entered);
    return copy;
  }

  writeTo(state: StateWriter): void {
    this.unreachable.writeTo(state);
    state.data([this.slotBegan, this.resendAt, this.#entered]);
  }
}
