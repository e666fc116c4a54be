import { codes, HyperSyncError, type Random } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import type { DiscoveredPeer } from '../discovery/source.ts';
import type { PeerAddress } from './transport.ts';

/**
 * Consecutive attempts, over both lanes, that use only the likely addresses. Any other address may take seconds to time
 * out.
 */
const LIKELY_ONLY_ATTEMPTS = 8;

/** Once the likely addresses have failed, one attempt in this many draws from all addresses. */
const ANY_ADDRESS_INTERVAL = 8;
/**
 * Maps members to addresses, from discovery results and the certificates seen at each address. Discovery supplies
 * addresses but never membership, and certificates prove identity, so a faulty or malicious source costs only
 * connection attempts.
 */
export class AddressBook {
  readonly #random: Random;
  readonly #named = new Map<NodeId, string>();
  readonly #confirmed = new Map<NodeId, string>();
  /** Attempts per member since its address was last confirmed. */
  readonly #attempts = new Map<NodeId, number>();
  #anonymous: readonly string[] = [];
  /** The anonymous addresses, with the names that suggest whose they are. */
  #guesses: readonly DiscoveredPeer[] = [];

  constructor(random: Random) {
    this.#random = random;
  }

  /**
   * Replaces the discovered addresses.
   * @param namesAreGuesses Whether the source derives IDs from host names, which may be unrelated to the node IDs.
   */
  update(peers: readonly DiscoveredPeer[], namesAreGuesses = false): void {
    this.#named.clear();
    this.#attempts.clear();
    for (const { id, address } of peers) if (id !== null && !namesAreGuesses) this.#named.set(id, address);
    this.#guesses = peers.filter(({ id }) => id === null || namesAreGuesses);
    this.#anonymous = this.#guesses.map(({ address }) => address);
    for (const [id, address] of this.#confirmed) if (!this.#anonymous.includes(address)) this.#confirmed.delete(id);
  }

  /** Records that the certificate of `id` was presented at `address`. */
  confirm(id: NodeId, address: string): void {
    for (const [other, where] of this.#confirmed) if (where === address) this.#confirmed.delete(other);
    if (!this.#anonymous.includes(address)) return;
    this.#confirmed.set(id, address);
    this.#attempts.delete(id);
  }

  /** Whether discovery no longer lists this address for the member and offers another candidate. */
  hasLeft(id: NodeId, address: string): boolean {
    const named = this.#named.get(id);
    if (named !== undefined) return named !== address;
    return !this.#anonymous.includes(address) && this.#likely(id, address).length > 0;
  }

  /**
   * Returns the address to try next. While the member's address is unknown, picks a random candidate.
   * @throws HS-2209 if there is no candidate.
   */
  nextAddress({ id, address }: PeerAddress): string {
    const named = this.#named.get(id);
    if (named !== undefined) return named;
    const all = address === '' ? this.#anonymous : [address, ...this.#anonymous];
    const [roll = 0, choice = 0] = this.#random.bytes(2);
    const attempts = this.#attempts.get(id) ?? 0;
    this.#attempts.set(id, attempts + 1);
    // The likely addresses may be permanently wrong.
    const triesAny = attempts >= LIKELY_ONLY_ATTEMPTS && roll < 256 / ANY_ADDRESS_INTERVAL;
    const candidates = triesAny ? all : this.#likely(id, address);
    const chosen = candidates[choice % candidates.length] ?? all[0];
    if (chosen !== undefined) return chosen;
    throw new HyperSyncError(codes.discoveryFailed, `No address is known yet for node "${id}".`);
  }

  /** Returns where a member most likely listens, without counting an attempt; empty if nothing is known. */
  bestAddress({ id, address }: PeerAddress): string {
    return this.#named.get(id) ?? this.#likely(id, address)[0] ?? address;
  }

  /**
   * Candidates in order of preference: the confirmed address, the configured one, those named after the member, or
   * all addresses not confirmed for another member.
   */
  #likely(id: NodeId, address: string): readonly string[] {
    const confirm = this.#confirmed.get(id);
    if (confirm !== undefined) return [confirm];
    const taken = new Set(this.#confirmed.values());
    const free = this.#anonymous.filter((one) => !taken.has(one));
    if (free.includes(address)) return [address];
    const guessed = this.#guesses.filter((one) => one.id === id && !taken.has(one.address));
    return guessed.length > 0 ? guessed.map((one) => one.address) : free;
  }
}
