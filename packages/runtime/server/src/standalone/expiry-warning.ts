import { X509Certificate } from 'node:crypto';
import { codes } from '@hypersync/base';
import { isFromIssuer, isOverdue } from '@hypersync/enrollment/lifetime';
import type { Log } from '@hypersync/host';
import type { NodeConfiguration } from '@hypersync/settings';
import { describeCertificate, firstToExpire, type Credentials } from '@hypersync/network';
import { certificatesIn } from '@hypersync/network/issuing';

const DAY_MS = 86_400_000;
/** The warning starts in the last tenth of a certificate's lifetime, and at most this long before its end. */
const MAX_WARNING_MS = 30 * DAY_MS;
/** Replacing the CA of an issuer takes an operator, and new credentials for every client. */
const AUTHORITY_WARNING_MS = 180 * DAY_MS;

interface Watched {
  readonly credentials: Credentials;
  readonly first: X509Certificate;
  /** The node's certificate and its CA, if an issuer renews it. */
  readonly renewed: { readonly leaf: X509Certificate; readonly authority: X509Certificate | undefined } | null;
}

interface Finding {
  readonly event: 'certificate.expiring' | 'certificate.expired';
  readonly message: string;
}

/** Logs once a day that a node's certificate, or one of its issuers, is about to expire or has expired. */
export class ExpiryWarning {
  readonly #files: NodeConfiguration['tls'];
  readonly #log: Pick<Log, 'warn' | 'error'>;
  #watched: Watched | null = null;
  #finding: Finding | null = null;
  #last: { readonly event: string; readonly at: number } | null = null;

  constructor({ tls }: NodeConfiguration, log: Pick<Log, 'warn' | 'error'>) {
    this.#files = tls;
    this.#log = log;
  }

  /** What the last check has found; null if all is well. */
  get warning(): string | null {
    return this.#finding?.message ?? null;
  }

  /** @param credentials The credentials in force; null for plaintext. */
  check(credentials: Credentials | null, now: number): void {
    if (credentials === null || this.#files === null) return;
    if (this.#watched?.credentials !== credentials) {
      this.#watched = watch(credentials, now);
      this.#last = null;
    }
    this.#finding = examine(this.#watched, this.#files, now);
    if (this.#finding === null) return;
    const { event, message } = this.#finding;
    if (event === this.#last?.event && now - this.#last.at < DAY_MS) return;
    this.#last = { event, at: now };
    if (event === 'certificate.expiring') this.#log.warn({ event }, message);
    else this.#log.error({ event, code: codes.invalidCredentials }, message);
  }
}

function watch(credentials: Credentials, now: number): Watched {
  const leaf = new X509Certificate(credentials.certificate);
  const authority = certificatesIn(credentials.ca).find((one) => leaf.checkIssued(one));
  return {
    credentials,
    first: firstToExpire(credentials, now),
    renewed: isFromIssuer(leaf) ? { leaf, authority } : null,
  };
}

function examine(
  { first, renewed }: Watched,
  files: NonNullable<NodeConfiguration['tls']>,
  now: number,
): Finding | null {
  const { certificate, ca } = files;
  const name = (one: X509Certificate): string =>
    describeCertificate(one, one.ca ? `${ca} or ${certificate}` : certificate);
  const expiring = (one: X509Certificate, advice: string): Finding => ({
    event: 'certificate.expiring',
    message: `${name(one)} expires on ${one.validToDate.toISOString()}. ${advice}`,
  });
  const [from, to] = [first.validFromDate.getTime(), first.validToDate.getTime()];
  if (now > to) {
    const message = `${name(first)} expired on ${first.validToDate.toISOString()}. New connections fail until it is renewed.`;
    return { event: 'certificate.expired', message };
  }
  if (renewed?.authority !== undefined && renewed.authority.validToDate.getTime() - now < AUTHORITY_WARNING_MS)
    return expiring(renewed.authority, 'Replace it with sudo hypersync issuer start --new-ca.');
  if (renewed !== null && isOverdue(renewed.leaf, now))
    return expiring(
      renewed.leaf,
      'The issuer should have renewed it by now. Run sudo hypersync renew on this host to see why it has not.',
    );
  return to - now > Math.min(MAX_WARNING_MS, (to - from) / 10) ? null : expiring(first, 'Renew it before then.');
}
