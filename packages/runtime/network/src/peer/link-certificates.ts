import type { Lane, NodeId } from '@hypersync/interface';
import type { CertificateCheck, Objection } from '../tls/certificate-check.ts';
import type { Presented } from '../tls/presented.ts';

interface LinkDeps {
  /** A monotonic clock, in ms. */
  readonly now: () => number;
  /** Whether a peer is linked although the present epoch does not list it. */
  readonly isDeparting: (id: NodeId) => boolean;
  /** Resolves to the certificate that a peer presents in a new handshake, or to null if it has no acceptable one. */
  readonly fetchCurrent: (id: NodeId) => Promise<Presented | null>;
  readonly hangUp: (id: NodeId, objection: Objection) => void;
}

interface LaneCertificate {
  readonly id: NodeId;
  readonly presented: Presented;
  /** The newest certificate of the peer; null while it is being fetched. */
  current: Presented | null;
  revokedAt?: number;
}

/** How long the link of a member that is being removed stays open, so that it can learn how its last epoch ended. */
const DEPARTURE_MS = 5000;

/**
 * Ends the links whose certificates are no longer accepted. Links outlive certificates, and reconnecting could cost an
 * election. A link with an outdated certificate therefore stays if its peer shows a current certificate in a separate
 * handshake.
 */
export class LinkCertificates {
  readonly #check: CertificateCheck;
  readonly #deps: LinkDeps;
  readonly #lanes = new Map<string, LaneCertificate>();

  constructor(check: CertificateCheck, deps: LinkDeps) {
    this.#check = check;
    this.#deps = deps;
  }

  record(id: NodeId, lane: Lane, presented: Presented): void {
    this.#lanes.set(`${lane} ${id}`, { id, presented, current: presented });
  }

  forget(id: NodeId): void {
    for (const [key, lane] of this.#lanes) if (lane.id === id) this.#lanes.delete(key);
  }

  review(): void {
    const { now, isDeparting } = this.#deps;
    for (const [key, lane] of this.#lanes) {
      const { id, presented, current } = lane;
      const objection = this.#check.revocationOf(presented) ?? (current && this.#check.objectionTo(current));
      if (objection?.kind === 'outdated') void this.#renew(key, lane, objection);
      if (objection?.kind !== 'revoked') continue;
      lane.revokedAt ??= now();
      if (!isDeparting(id) || now() - lane.revokedAt >= DEPARTURE_MS) this.#end(id, objection);
    }
  }

  async #renew(key: string, lane: LaneCertificate, objection: Objection): Promise<void> {
    lane.current = null;
    lane.current = await this.#deps.fetchCurrent(lane.id);
    if (lane.current === null && this.#lanes.get(key) === lane) this.#end(lane.id, objection);
  }

  #end(id: NodeId, objection: Objection): void {
    this.forget(id);
    this.#deps.hangUp(id, objection);
  }
}
