import { concatBytes } from '@hypersync/base';
import type { Micros, NodeId } from '@hypersync/interface';
import type { AttackContext } from './wrapper.ts';

/** Identifies one of the two twins. */
export type Half = 0 | 1;

/** Decides which peers exchange messages with which twin. */
export interface TwinRouting {
  /** Advances time, which may reassign peers to twins. */
  turn(now: Micros): void;
  hears(peer: NodeId, half: Half): boolean;
  /** Tags a message to a colluding peer with the sending twin. Messages to other peers are unchanged. */
  wrap(peer: NodeId, half: Half, bytes: Uint8Array): Uint8Array;
  /** Returns a colluding peer's message and the twin that it is for, or null for any other peer. */
  unwrap(peer: NodeId, bytes: Uint8Array): { readonly half: Half; readonly bytes: Uint8Array } | null;
}

type Context = Pick<AttackContext<never>, 'init' | 'random' | 'peers'>;
/** Creates the routing for one attacker's twins. */
export type MakeRouting = (context: Context) => TwinRouting;

const UNTAGGED: Pick<TwinRouting, 'wrap' | 'unwrap'> = { wrap: (_peer, _half, bytes) => bytes, unwrap: () => null };

/** Assigns each peer to one twin, and reassigns them periodically. The split may be uneven or leave one side empty. */
export const split: MakeRouting = ({ init, random, peers }) => {
  let next = init.now;
  let sides: ReadonlyMap<NodeId, Half> = new Map();
  const turn = (now: Micros): void => {
    if (now < next) return;
    next = now + random.between(200_000, 2_000_000);
    const order = random.shuffle(peers);
    const cut = random.between(0, order.length);
    sides = new Map(order.map((id, i) => [id, i < cut ? 0 : 1]));
  };
  turn(init.now);
  return { ...UNTAGGED, turn, hears: (peer, half) => (sides.get(peer) ?? 0) === half };
};

/** Connects every peer to both twins. */
export const open: MakeRouting = () => ({ ...UNTAGGED, turn: () => {}, hears: () => true });

/**
 * Routing for several colluding nodes. Their first twins all talk to one half of the honest nodes, and their second
 * twins to the other half.
 * @param ring Collects the colluding nodes. Use one set per run.
 */
export function colluding(ring: Set<NodeId>): MakeRouting {
  return ({ init }) => {
    ring.add(init.self);
    let known = 0;
    let sides: ReadonlyMap<NodeId, Half> = new Map();
    const sideOf = (peer: NodeId): Half => {
      if (known !== ring.size) {
        known = ring.size;
        sides = honestHalves(init.members.map(({ id }) => id).filter((id) => !ring.has(id)));
      }
      return sides.get(peer) ?? 0;
    };
    return {
      turn: () => {},
      hears: (peer, half) => ring.has(peer) || sideOf(peer) === half,
      wrap: (peer, half, bytes) => (ring.has(peer) ? concatBytes([Uint8Array.of(half), bytes]) : bytes),
      unwrap(peer, bytes) {
        if (!ring.has(peer)) return null;
        return { half: bytes[0] === 1 ? 1 : 0, bytes: bytes.subarray(1) };
      },
    };
  };
}

/**
 * Splits the honest nodes into halves by sorted id. Colluding attackers and the `cutHonest` partition share this split.
 */
export function honestHalves(ids: readonly NodeId[]): ReadonlyMap<NodeId, Half> {
  return new Map(ids.toSorted().map((id, i) => [id, i < ids.length / 2 ? 0 : 1]));
}
