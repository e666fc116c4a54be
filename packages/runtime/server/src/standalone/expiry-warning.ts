import type { X509Certificate } from 'node:crypto';
import { codes } from '@hypersync/base';
import type { Log } from '@hypersync/host';
import type { NodeConfiguration } from '@hypersync/settings';
import { describeCertificate, firstToExpire, type Credentials } from '@hypersync/network';

const DAY_MS = 86_400_000;
/** The warning starts in the last tenth of a certificate's lifetime, and at most this long before its end. */
const MAX_WARNING_MS = 30 * DAY_MS;

/** Logs once a day that a node's certificate, or one of its issuers, is about to expire or has expired. */
export class ExpiryWarning {
  readonly #files: NodeConfiguration['tls'];
  readonly #log: Pick<Log, 'warn' | 'error'>;
  #watched: { readonly credentials: Credentials; readonly first: X509Certificate } | null = null;
  #last: { readonly event: string; readonly at: number } | null = null;

  constructor({ tls }: NodeConfiguration, log: Pick<Log, 'warn' | 'error'>) {
    this.#files = tls;
    this.#log = log;
  }

  /** @param credentials The credentials in force; null for plaintext. */
  check(credentials: Credentials | null, now: number): void {
    if (credentials === null || this.#files === null) return;
    if (this.#watched?.credentials !== credentials) {
      this.#watched = { credentials, first: firstToExpire(credentials, now) };
      this.#last = null;
    }
    const { first } = this.#watched;
    const [from, to] = [first.validFromDate.getTime(), first.validToDate.getTime()];
    if (to - now > Math.min(MAX_WARNING_MS, (to - from) / 10)) return;
    const event = now > to ? 'certificate.expired' : 'certificate.expiring';
    if (event === this.#last?.event && now - this.#last.at < DAY_MS) return;
    this.#last = { event, at: now };
    const { certificate, ca } = this.#files;
    const name = describeCertificate(first, first.ca ? `${ca} or ${certificate}` : certificate);
    const date = first.validToDate.toISOString();
    if (now <= to) this.#log.warn({ event }, `${name} expires on ${date}. Renew it before then.`);
    else
      this.#log.error(
        { event, code: codes.invalidCredentials },
        `${name} expired on ${date}. New connections fail until it is renewed.`,
      );
  }
}
