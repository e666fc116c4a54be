import { withDeadline, type NodeConnection, type StoreConnection } from '@hypersync/network';

export type Connection = NodeConnection & StoreConnection;

/** An address may be that of a load balancer, so a client with few addresses dials each several times. */
const MIN_SIDE_ROUTES = 4;
/** How long a client waits for its side routes to connect, when it needs a further member. */
const CONNECT_MS = 1000;

/**
 * A client's connections to the members of a cluster. The first fails over between all addresses. Each side route has
 * one address, and is opened only when the client needs to hear from further members.
 */
export class Routes {
  readonly addresses: readonly string[];
  readonly first: Connection;
  /** How many faulty members the addresses can outvote. The smallest Byzantine cluster has four members. */
  readonly tolerated: number;
  /** When a large request or reply last made progress on a slow link, in `performance.now()` time. */
  progressAt = Number.NEGATIVE_INFINITY;
  readonly #connect: (addresses: readonly string[]) => Connection;
  #sides: Connection[] = [];
  #preferred: Connection;
  #isClosed = false;

  constructor(addresses: readonly string[], connect: (addresses: readonly string[]) => Connection) {
    this.addresses = [...new Set(addresses)];
    this.tolerated = Math.floor((this.addresses.length - 1) / 3);
    this.#connect = connect;
    this.#preferred = this.first = connect(addresses);
  }

  /** The route whose member has last given an answer that the others confirmed. */
  get preferred(): Connection {
    return this.#preferred;
  }

  set preferred(route: Connection) {
    if (route === this.first || this.#sides.includes(route)) this.#preferred = route;
  }

  /** Opens the side routes: one for each address, or at least `least` in all. */
  sides(least: number = MIN_SIDE_ROUTES): readonly Connection[] {
    const { addresses } = this;
    while (!this.#isClosed && this.#sides.length < Math.max(least, addresses.length))
      this.#sides.push(this.#connect([addresses[this.#sides.length % addresses.length]!]));
    return this.#sides;
  }

  /** Prefers the next route, unless another call has already moved on from this one. */
  moveOn(from: Connection): void {
    if (from !== this.#preferred) return;
    const all = [this.first, ...this.sides()];
    this.#preferred = all[(all.indexOf(from) + 1) % all.length]!;
  }

  /** Returns a connected route to a member that is not among `asked`, or undefined if there is none. */
  async another(asked: ReadonlySet<string>): Promise<Connection | undefined> {
    const all = [this.first, ...this.sides()];
    const isNew = (route: Connection): boolean => route.address !== null && !asked.has(memberOf(route));
    const connecting = all.filter(({ address }) => address === null);
    if (!all.some(isNew) && connecting.length > 0) {
      const found = connecting.map((route) => route.describeEpoch().then(() => isNew(route) || Promise.reject(route)));
      // It does not matter why a route leads to no further member.
      await withDeadline(Promise.any(found), CONNECT_MS, () => false).catch(() => false);
    }
    return all.find(isNew);
  }

  /** Closes the side routes. Their calls and watches continue on the first route. */
  releaseSides(): void {
    this.#preferred = this.first;
    for (const route of this.#sides.splice(0)) route.release();
  }

  /** Closes the side routes for good. The owner of the first route closes that one. */
  close(): void {
    this.#isClosed = true;
    this.#preferred = this.first;
    for (const route of this.#sides.splice(0)) route.close();
  }
}

/** Returns the member at the end of a route: the name in its certificate or, without TLS, its address. */
export const memberOf = ({ node, address }: Connection): string => node ?? address ?? '';
