import { Session } from './session.ts';

/** Sessions by ID and owner, in the order of their last use. */
export class SessionList {
  readonly #byOwner = new Map<number, Map<number, Session>>();
  /** The sentinel of the circular list, between the most and the least recently used session. */
  readonly #sentinel = new Session(0, 0);
  #lastFound: Session | undefined;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** The least recently used session. The list must not be empty. */
  get oldest(): Session {
    return this.#sentinel.newer;
  }

  /** Returns a session. The last result is cached, because one operation needs several lookups in a row. */
  get(id: number, owner: number): Session | undefined {
    const last = this.#lastFound;
    if (last?.id === id && last.owner === owner) return last;
    return (this.#lastFound = this.#byOwner.get(owner)?.get(id));
  }

  /** Makes a session the most recently used one, and creates it if necessary. */
  use(id: number, owner: number): Session {
    const session = this.get(id, owner) ?? this.#add(new Session(id, owner));
    session.moveBefore(this.#sentinel);
    return session;
  }

  remove(session: Session): void {
    const owned = this.#byOwner.get(session.owner)!;
    owned.delete(session.id);
    if (owned.size === 0) this.#byOwner.delete(session.owner);
    session.unlink();
    session.older = session.newer = session;
    this.#lastFound = undefined;
    this.#size--;
  }

  /** Visits the sessions, least recently used first. `visit` may remove its session. */
  forEach(visit: (session: Session) => void): void {
    for (let session = this.#sentinel.newer; session !== this.#sentinel;) {
      const next = session.newer;
      visit(session);
      session = next;
    }
  }

  #add(session: Session): Session {
    const owned = this.#byOwner.get(session.owner) ?? new Map<number, Session>();
    this.#byOwner.set(session.owner, owned.set(session.id, session));
    this.#size++;
    return session;
  }
}
