import { codes, isHyperSyncError, type Clock } from '@hypersync/base';
import { backgroundErrorHandler } from '@hypersync/base/background-errors';
import { EXPIRY_GRACE_MS, isClientKey, type KeyRecord } from '@hypersync/base/key-records';
import { count, decode, encode, flag, list, number, oneOf, optional, record, textUpTo } from '@hypersync/base/shape';
import { steps } from '@hypersync/base/steps';
import { repeatForPeers, type ExpiringCertificate, type Log, type Node, type SecurityProblem } from '@hypersync/host';
import { BACKDATING_MS } from '@hypersync/network/issuing';
import type { CertificateCheck } from '@hypersync/network/server';
import { DAY_MS, describeExpiry, dueTimeOf, renewalOf, selectDue, type Expiry } from './expiries.ts';

const TOPIC = 'certificate expiries';
const INTERVAL_MS = 5000;
const MAX_LISTED = 64;
const MAX_SHARED = 2 * MAX_LISTED;
const MAX_MESSAGE_BYTES = 64 * 1024;

const isName = (value: unknown): value is string => typeof value === 'string' && /^[\w.@ ?-]{0,64}$/.test(value);
const EXPIRY = record<Expiry>({
  kind: oneOf('client', 'member', 'authority'),
  name: isName,
  key: textUpTo(64),
  expires: (value): value is number => count(value) && value <= Date.UTC(10_000),
  due: number,
  since: number,
  at: number,
  isOpen: flag,
  role: optional(oneOf('read', 'write', 'admin')),
});

const onFailure = backgroundErrorHandler('Looking for certificates that expire');

interface WatchDeps {
  readonly check: Pick<CertificateCheck, 'sightings' | 'isRevoked'>;
  /** The node's own certificate and CA. `ExpiryWarning` logs the warnings about them. */
  readonly own: { readonly expiries: readonly Expiry[]; readonly hasIssuer: boolean };
  readonly log: Pick<Log, 'warn'>;
  readonly clock: Clock;
}

/** Finds the cluster's certificates that expire, in its record and in what the listeners of all members have seen. */
export class ExpiryWatch implements Disposable {
  readonly #node: Node;
  readonly #deps: WatchDeps;
  /**
   * The last answer of each other member. An answer is kept while its member is down, because an expired certificate
   * may be the cause.
   */
  readonly #answers = new Map<string, readonly Expiry[]>();
  readonly #opened = new DisposableStack();
  /** When each of the present warnings was logged. */
  #logged = new Map<string, number>();

  constructor(node: Node, deps: WatchDeps) {
    this.#node = node;
    this.#deps = deps;
    this.#opened.defer(node.peerCalls.serve(TOPIC, async (request) => this.#answer(request)));
    const refresh = (): void => void this.refresh().catch(onFailure);
    this.#opened.use(repeatForPeers(() => this.#otherMembers().length, INTERVAL_MS, refresh));
  }

  /** The certificates that need a renewal, including the node's own. */
  get expiring(): readonly ExpiringCertificate[] {
    return this.#due().map((one) => this.#withRenewal(one));
  }

  get problems(): readonly SecurityProblem[] {
    const now = this.#deps.clock.now();
    return this.#ofOthers().map((one) => ({ kind: 'certificate-expiring', message: describeExpiry(one, now) }));
  }

  /** Asks the other members, and logs each warning once a day. */
  async refresh(): Promise<void> {
    const others = this.#otherMembers();
    for (const id of this.#answers.keys()) if (!others.includes(id)) this.#answers.delete(id);
    const now = this.#deps.clock.now();
    const names = new Set(this.#all().flatMap(({ name, due }) => (due <= now ? name : [])));
    await Promise.all(others.map((id) => this.#ask(id, [...names].slice(0, MAX_SHARED))));
    if (this.#opened.disposed) return;

    const before = this.#logged;
    this.#logged = new Map();
    for (const one of this.#ofOthers()) {
      const message = describeExpiry(one, now);
      const last = before.get(message) ?? Number.NEGATIVE_INFINITY;
      this.#logged.set(message, now - last < DAY_MS ? last : now);
      const event = now > one.expires ? 'certificate.expired' : 'certificate.expiring';
      if (now - last >= DAY_MS) this.#deps.log.warn({ event, kind: one.kind, holder: one.name }, message);
    }
  }

  [Symbol.dispose](): void {
    this.#opened.dispose();
  }

  #otherMembers(): readonly string[] {
    const node = this.#node;
    return !node.isMember || node.ended !== null
      ? []
      : node.epoch.members.flatMap(({ id }) => (id === node.id ? [] : id));
  }

  #records(): readonly KeyRecord[] {
    return this.#node.isMember ? (this.#node.epoch.credentials ?? []) : [];
  }

  #due(): readonly Expiry[] {
    const recorded = new Set(this.#records().map(({ sha256 }) => sha256));
    return selectDue(this.#all(), recorded, this.#deps.clock.now()).slice(0, MAX_LISTED);
  }

  #ofOthers(): readonly ExpiringCertificate[] {
    return this.#due().flatMap((one) => (this.#deps.own.expiries.includes(one) ? [] : this.#withRenewal(one)));
  }

  #all(): readonly Expiry[] {
    const { check, clock, own } = this.#deps;
    const now = clock.now();
    const seen = [...this.#seen(), ...this.#otherMembers().flatMap((id) => this.#answers.get(id) ?? [])];
    const inUse = seen.filter(({ kind, expires, at }) => kind !== 'client' || now < Math.max(expires, at) + DAY_MS);
    return [...own.expiries, ...inUse, ...this.#recorded(now)].filter(({ key }) => !check.isRevoked(key));
  }

  #seen(): readonly Expiry[] {
    return this.#deps.check.sightings.map(({ certificate: { leaf, key, holder: name, client }, ...use }) => {
      const expires = leaf.validToDate.getTime();
      const due = dueTimeOf(leaf.validFromDate.getTime(), expires);
      return { kind: 'client', name, key, expires, due, role: client?.role, ...use };
    });
  }

  /** A temporary certificate is meant to expire, so it counts only if a listener has seen it. */
  #recorded(now: number): readonly Expiry[] {
    const records = this.#records();
    const retired = records.flatMap(({ role, sha256, isRevoked }) =>
      role === 'authority' && isRevoked ? sha256.slice(0, 16) : [],
    );
    return records
      .filter(isClientKey)
      .flatMap(({ name, role, sha256: key, authority, issued, expires, isTemporary }) => {
        if (isTemporary || retired.includes(authority) || now > expires + Math.min(EXPIRY_GRACE_MS, expires - issued))
          return [];
        const due = dueTimeOf(issued - BACKDATING_MS, expires);
        // A certificate's times are whole seconds. Without rounding, the record would expire later than the
        // certificate, and look like a renewal.
        return {
          kind: 'client',
          name,
          key,
          role,
          expires: expires - (expires % 1000),
          due,
          since: issued,
          at: issued,
          isOpen: false,
        };
      });
  }

  #withRenewal({ kind, name, key, role, expires }: Expiry): ExpiringCertificate {
    if (kind !== 'client') return { kind, name, expires, renewal: renewalOf(kind, this.#deps.own.hasIssuer) };
    if (role === undefined) return { kind, name, expires, renewal: 'ask the CA that has issued it' };
    const isTemporary = this.#records().some((one) => one.sha256 === key && one.isTemporary);
    return { kind, name, expires, renewal: isTemporary ? steps().issueClient : steps().renewClient(name, role) };
  }

  /**
   * Answers another member with this node's own certificates, and with all certificates of each client that is due for
   * a warning on either node. The other member needs all of them to recognize a renewal.
   */
  #answer(request: Uint8Array): Uint8Array {
    const { own, clock } = this.#deps;
    const seen = this.#seen().toSorted((a, b) => b.at - a.at);
    const names = new Set(decode(request, list(isName), MAX_MESSAGE_BYTES));
    for (const { name, due } of seen) if (due <= clock.now()) names.add(name);
    return encode([...own.expiries, ...seen.filter(({ name }) => names.has(name))].slice(0, MAX_SHARED));
  }

  async #ask(member: string, names: readonly string[]): Promise<void> {
    try {
      const answer = await this.#node.peerCalls.call(member, TOPIC, encode(names));
      const expiries = decode(answer, list(EXPIRY), MAX_MESSAGE_BYTES) ?? [];
      this.#answers.set(
        member,
        expiries.slice(0, MAX_SHARED).filter(({ kind, name }) => kind !== 'member' || name === member),
      );
    } catch (thrown) {
      if (!isHyperSyncError(thrown) || thrown.code !== codes.connectionLost) throw thrown;
    }
  }
}
