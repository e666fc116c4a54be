import type { X509Certificate } from 'node:crypto';
import { codes } from '@hypersync/base';
import { isFromIssuer, overdueTimeOf } from '@hypersync/enrollment/lifetime';
import type { Log } from '@hypersync/host';
import type { NodeConfiguration } from '@hypersync/settings';
import { describeCertificate, type Credentials } from '@hypersync/network';
import { certificatesIn } from '@hypersync/network/issuing';
import { chainOf, parsePresented } from '@hypersync/network/server';
import { DAY_MS, dueTimeOf, renewalOf, type Expiry } from '../security/expiries.ts';

/**
 * The warning about an issuer's CA starts early, because an operator must replace the CA and every client must then
 * renew its certificate.
 */
const AUTHORITY_WARNING_MS = 180 * DAY_MS;

interface Watched {
  readonly certificate: X509Certificate;
  readonly expiry: Expiry & { readonly kind: 'member' | 'authority' };
  logged?: { readonly message: string; readonly at: number };
}

/** Logs once a day that a node's certificate, or one of its issuers, is about to expire or has expired. */
export class ExpiryWarning {
  /** What the last check has found. */
  warnings: readonly string[] = [];
  hasIssuer = false;
  readonly #configuration: NodeConfiguration;
  readonly #log: Pick<Log, 'warn' | 'error'>;
  #credentials: Credentials | null = null;
  #watched: readonly Watched[] = [];

  constructor(configuration: NodeConfiguration, log: Pick<Log, 'warn' | 'error'>) {
    this.#configuration = configuration;
    this.#log = log;
  }

  /** The certificates of the node's chain, including those that are not due for a warning. */
  get expiries(): readonly Expiry[] {
    return this.#watched.map(({ expiry }) => expiry);
  }

  /** @param credentials The credentials in force; null for plaintext. */
  check(credentials: Credentials | null, now: number): void {
    if (credentials === null) return;
    if (credentials !== this.#credentials) this.#watch(credentials, now);
    this.warnings = this.#watched.filter(({ expiry }) => expiry.due <= now).map((one) => this.#warn(one, now));
  }

  #watch(credentials: Credentials, now: number): void {
    const [leaf, ...intermediates] = certificatesIn(credentials.certificate);
    this.#credentials = credentials;
    this.hasIssuer = isFromIssuer(leaf);
    const chain = chainOf(leaf, [...certificatesIn(credentials.ca), ...intermediates], now);
    // The CAs come first, because a certificate cannot be renewed beyond them.
    this.#watched = chain.toReversed().map((certificate) => {
      const { key, holder } = parsePresented(certificate.toLegacyObject());
      const from = certificate.validFromDate.getTime();
      const expires = certificate.validToDate.getTime();
      const { kind, name, late } =
        certificate === leaf
          ? ({ kind: 'member', name: this.#configuration.nodeId, late: overdueTimeOf(leaf) } as const)
          : ({ kind: 'authority', name: holder, late: expires - AUTHORITY_WARNING_MS } as const);
      const due = this.hasIssuer ? late : dueTimeOf(from, expires);
      return { certificate, expiry: { kind, name, key, expires, due, since: from, at: from, isOpen: true } };
    });
  }

  #warn(watched: Watched, now: number): string {
    const { kind, expires } = watched.expiry;
    const { certificate, ca } = this.#configuration.tls!;
    const name = describeCertificate(watched.certificate, kind === 'member' ? certificate : `${ca} or ${certificate}`);
    const date = new Date(expires).toISOString();
    const late = kind === 'member' && this.hasIssuer ? ' The issuer should have renewed it by now.' : '';
    const state =
      now > expires ? `expired on ${date}. Connections fail until it is renewed.` : `expires on ${date}.${late}`;
    const message = `${name} ${state} To renew it, ${renewalOf(kind, this.hasIssuer)}.`;
    if (message === watched.logged?.message && now - watched.logged.at < DAY_MS) return message;
    watched.logged = { message, at: now };
    if (now > expires) this.#log.error({ event: 'certificate.expired', code: codes.invalidCredentials }, message);
    else this.#log.warn({ event: 'certificate.expiring' }, message);
    return message;
  }
}
