import { LIMITS } from '@hypersync/base';
import type { AbiReader, AbiWriter, NodeId } from '@hypersync/interface';
import { Refusal } from './refusal.ts';

export interface Lease {
  readonly id: number;
  readonly ttlSeconds: number;
  /** The revision that compaction must not pass while the lease lives; 0 if there is none. */
  readonly holds: number;
  /**
   * The table's count of grants and renewals at this lease's last one. A vote to expire the lease must name it, so a
   * late vote affects neither a renewed lease nor a new one with the same ID.
   */
  renewals: number;
  /** The members that have found it expired since the last renewal. */
  votes: readonly NodeId[];
  /** An upper bound on the number of attached keys. */
  keys: number;
  /** When this node last saw it granted or renewed, in ms. It is local and not part of the replicated state. */
  renewedAt: number;
}

/** The leases of the store, in the order in which they were granted. */
export class LeaseTable {
  readonly #leases = new Map<number, Lease>();
  readonly #holding = new Set<Lease>();
  readonly #now: () => number;
  #renewals = 0;

  constructor(now: () => number) {
    this.#now = now;
  }

  get size(): number {
    return this.#leases.size;
  }

  /** The oldest revision that a lease holds. */
  get oldestHold(): number {
    let oldest = Number.POSITIVE_INFINITY;
    for (const { holds } of this.#holding) oldest = Math.min(oldest, holds);
    return oldest;
  }

  values(): Iterable<Lease> {
    return this.#leases.values();
  }

  find(id: number): Lease | undefined {
    return this.#leases.get(id);
  }

  require(id: number): Lease {
    const lease = this.#leases.get(id);
    if (lease === undefined) throw new Refusal('lease-missing', id);
    return lease;
  }

  grant(id: number, ttlSeconds: number, holds = 0): Lease {
    if (this.#leases.has(id)) throw new Refusal('lease-exists', id);
    if (this.size >= LIMITS.leases) throw new Refusal('too-many-leases');
    return this.add({ id, ttlSeconds, holds, keys: 0 });
  }

  /** Adds a lease without any check. Its TTL starts now. */
  add({ id, ttlSeconds, holds, keys }: Pick<Lease, 'id' | 'ttlSeconds' | 'holds' | 'keys'>): Lease {
    return this.#insert({ id, ttlSeconds, holds, renewals: ++this.#renewals, keys, votes: [] });
  }

  renew(lease: Lease): void {
    lease.renewals = ++this.#renewals;
    lease.votes = [];
    lease.renewedAt = this.#now();
  }

  remove(lease: Lease): void {
    this.#leases.delete(lease.id);
    this.#holding.delete(lease);
  }

  /** Records that a key has moved from one lease to another. Either may be 0. */
  reattach(from: number, to: number): void {
    if (from === to) return;
    const [old, next] = [this.#leases.get(from), this.#leases.get(to)];
    if (old !== undefined) old.keys--;
    if (next !== undefined) next.keys++;
  }

  write(writer: AbiWriter): void {
    writer.uint(this.#renewals);
    writer.list([...this.#leases.values()], ({ id, ttlSeconds, holds, renewals, keys, votes }) => {
      for (const number of [id, ttlSeconds, holds, renewals, keys]) writer.uint(number);
      writer.list(votes, (member) => writer.text(member));
    });
  }

  static read(reader: AbiReader, now: () => number): LeaseTable {
    const table = new LeaseTable(now);
    table.#renewals = reader.uint();
    reader.list(() =>
      table.#insert({
        id: reader.uint(),
        ttlSeconds: reader.uint(),
        holds: reader.uint(),
        renewals: reader.uint(),
        keys: reader.uint(),
        votes: reader.list(() => reader.text()),
      }),
    );
    return table;
  }

  #insert(fields: Omit<Lease, 'renewedAt'>): Lease {
    const lease = { ...fields, renewedAt: this.#now() };
    this.#leases.set(lease.id, lease);
    if (lease.holds !== 0) this.#holding.add(lease);
    return lease;
  }
}
