/** @file Decides which certificates need a warning, and words it. */
import { steps } from '@hypersync/base/steps';
import type { ExpiringCertificate } from '@hypersync/host';

const HOUR_MS = 3_600_000;
export const DAY_MS = 24 * HOUR_MS;

/** A certificate that is in use. All times are in ms since the Unix epoch. */
export interface Expiry {
  readonly kind: ExpiringCertificate['kind'];
  readonly name: string;
  /** The digest of its key. */
  readonly key: string;
  readonly expires: number;
  /** When the warning starts. */
  readonly due: number;
  /**
   * When the certificate was first (`since`) and last (`at`) presented in a handshake. Both are the time of issue if no
   * listener has seen it.
   */
  readonly since: number;
  readonly at: number;
  /** Whether a connection with it is open. */
  readonly isOpen: boolean;
  /** The role that a client's certificate names. */
  readonly role?: 'read' | 'write' | 'admin' | undefined;
}

/**
 * Returns when to start warning about a certificate that is valid between these times. The warning covers the last
 * tenth of the lifetime, up to 30 days. For a short lifetime, it covers the last quarter, up to an hour.
 */
export function dueTimeOf(from: number, to: number): number {
  return to - Math.max(Math.min(30 * DAY_MS, (to - from) / 10), Math.min(HOUR_MS, (to - from) / 4));
}

/**
 * Returns each holder's most urgent certificate that is due for a warning and has not been renewed.
 * @param recorded The keys in the cluster's record. A renewed certificate for such a key has the same key.
 */
export function selectDue(all: readonly Expiry[], recorded: ReadonlySet<string>, now: number): readonly Expiry[] {
  const replaces = (next: Expiry, old: Expiry): boolean => {
    if (next.expires <= old.expires || next.at < old.at) return false;
    if (next.key !== old.key && old.isOpen && recorded.has(old.key)) return false;
    // Instances of an application share a name, and one of them may still connect with the old certificate.
    return old.at <= next.since || now - old.at > HOUR_MS;
  };
  const byHolder = Map.groupBy(
    all.toSorted((a, b) => a.expires - b.expires),
    ({ kind, name }) => `${kind} ${name}`,
  );
  return [...byHolder.values()].flatMap(
    (own) =>
      own.find((one) => one.due <= now && (one.kind !== 'client' || !own.some((next) => replaces(next, one)))) ?? [],
  );
}

/** Returns the step that renews the certificate of a member or a CA. */
export function renewalOf(kind: 'member' | 'authority', hasIssuer: boolean): string {
  if (kind === 'member') return hasIssuer ? 'run sudo hypersync renew on its host' : steps().renewMember;
  return hasIssuer
    ? 'run sudo hypersync issuer start --new-ca'
    : 'add a new CA to the CA file of every node and client, and then give each a certificate from it';
}

/** Returns the warning about a certificate, including the step that renews it. */
export function describeExpiry({ kind, name, expires, renewal }: ExpiringCertificate, now: number): string {
  const holder = { client: 'client', member: 'node', authority: 'the CA' }[kind];
  const when = `${now > expires ? 'expired' : 'expires'} on ${new Date(expires).toISOString()}`;
  return `The certificate of ${holder} "${name}" ${when}. To renew it, ${renewal}.`;
}
