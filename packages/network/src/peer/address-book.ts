import { codes, HyperSyncError, type Random } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import type { DiscoveredPeer } from '../discovery/source.ts';
import type { PeerAddress } from './transport.ts';

/** Attempts in a row, on both lanes together, at the likely addresses alone: another one may be silent for seconds. */
const TRUSTING_ATTEMPTS = 8;

/**
 * Where members are, by what a source found and who was met there. A source says addresses, never who is a member, and who
 * answers at an address is proved by a certificate: a source that errs or lies costs attempts, no more.
 */
export class Whereabouts {
  readonly #random: Random;
  readonly #named = new Map<NodeId, string>();
  readonly #met = new Map<NodeId, string>();
  /** Since it was last met. */
  readonly #attempts = new Map<NodeId, number>();
  #nameless: readonly string[] = [];

  constructor(random: Random) {
    this.#random = random;
  }

  found(peers: readonly DiscoveredPeer[]): void {
    this.#named.clear();
    this.#attempts.clear();
    for (const { id, address } of peers) if (id !== null) this.#named.set(id, address);
    this.#nameless = peers.filter(({ id }) => id === null).map(({ address }) => address);
    for (const [id, address] of this.#met) if (!this.#nameless.includes(address)) this.#met.delete(id);
  }

  /** A certificate of `id` was shown at that address. */
  met(id: NodeId, address: string): void {
    for (const [other, where] of this.#met) if (where === address) this.#met.delete(other);
    if (!this.#nameless.includes(address)) return;
    this.#met.set(id, address);
    this.#attempts.delete(id);
  }

  /** Whether the source knows of no member at this address, and of another one where this member may be. */
  hasLeft(id: NodeId, address: string): boolean {
    const named = this.#named.get(id);
    if (named !== undefined) return named !== address;
    return !this.#nameless.includes(address) && this.#likely(id, address).length > 0;
  }

  /** Where to try next; another answer each time while nobody knows. Throws HS-2209 when there is nowhere. */
  of({ id, address }: PeerAddress): string {
    const named = this.#named.get(id);
    if (named !== undefined) return named;
    const all = address === '' ? this.#nameless : [address, ...this.#nameless];
    const [doubt = 0, choice = 0] = this.#random.bytes(2);
    // What is likely may be wrong for ever: then something else is tried now and then.
    const attempts = this.#attempts.get(id) ?? 0;
    this.#attempts.set(id, attempts + 1);
    const candidates = attempts >= TRUSTING_ATTEMPTS && doubt < 32 ? all : this.#likely(id, address);
    const chosen = candidates[choice % candidates.length] ?? all[0];
    if (chosen !== undefined) return chosen;
    throw new HyperSyncError(codes.discoveryFailed, `Nobody has said yet where ${id} is.`);
  }

  /** Where it was met, else where it is said to be, else wherever nobody was met. */
  #likely(id: NodeId, address: string): readonly string[] {
    const met = this.#met.get(id);
    if (met !== undefined) return [met];
    const taken = new Set(this.#met.values());
    const free = this.#nameless.filter((one) => !taken.has(one));
    return free.includes(address) ? [address] : free;
  }
}
