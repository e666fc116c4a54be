import { codes, HyperSyncError, type Random } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import type { DiscoveredPeer } from '../discovery/source.ts';
import type { PeerAddress } from './transport.ts';

/**
 * Consecutive attempts, over both lanes, that use only the likely addresses. Any other address may take seconds to time
 * out.
 */
const TRUSTING_ATTEMPTS = 8;

/**
 * Maps members to addresses, from discovery results and the certificates seen at each address. Discovery supplies
 * addresses but never membership, and certificates prove identity, so a faulty or malicious source costs only
 * connection attempts.
 */
export class Whereabouts {
  readonly #random: Random;
  readonly #named = new Map<NodeId, string>();
  readonly #met = new Map<NodeId, string>();
  /** Attempts per member since its address was last confirmed. */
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

  /** Records that the certificate of `id` was presented at `address`. */
  met(id: NodeId, address: string): void {
    for (const [other, where] of this.#met) if (where === address) this.#met.delete(other);
    if (!this.#nameless.includes(address)) return;
    this.#met.set(id, address);
    this.#attempts.delete(id);
  }

  /** Whether discovery no longer lists this address for the member and offers another candidate. */
  hasLeft(id: NodeId, address: string): boolean {
    const named = this.#named.get(id);
    if (named !== undefined) return named !== address;
    return !this.#nameless.includes(address) && this.#likely(id, address).length > 0;
  }

  /**
   * Returns the address to try next. While the member's address is unknown, picks a random candidate.
   * @throws HS-2209 if there is no candidate.
   */
  of({ id, address }: PeerAddress): string {
    const named = this.#named.get(id);
    if (named !== undefined) return named;
    const all = address === '' ? this.#nameless : [address, ...this.#nameless];
    const [doubt = 0, choice = 0] = this.#random.bytes(2);
    // The likely addresses may be permanently wrong, so one attempt in eight draws from all of them.
    const attempts = this.#attempts.get(id) ?? 0;
    this.#attempts.set(id, attempts + 1);
    const candidates = attempts >= TRUSTING_ATTEMPTS && doubt < 32 ? all : this.#likely(id, address);
    const chosen = candidates[choice % candidates.length] ?? all[0];
    if (chosen !== undefined) return chosen;
    throw new HyperSyncError(codes.discoveryFailed, `No address is known yet for node "${id}".`);
  }

  /**
   * Candidates in order of preference: the confirmed address, the configured one, or all addresses not confirmed for
   * another member.
   */
  #likely(id: NodeId, address: string): readonly string[] {
    const met = this.#met.get(id);
    if (met !== undefined) return [met];
    const taken = new Set(this.#met.values());
    const free = this.#nameless.filter((one) => !taken.has(one));
    return free.includes(address) ? [address] : free;
  }
}
