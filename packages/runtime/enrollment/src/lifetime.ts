/** @file When a certificate from an issuer is renewed, and when it is late. */
import type { X509Certificate } from 'node:crypto';

/** The name of an issuer's CA. Each CA adds a random suffix, because TLS libraries tell CAs apart by name. */
export const AUTHORITY_NAME = 'HyperSync issuer';

/** The lifetime of a client's certificate, unless the operator chooses another. */
export const CLIENT_LIFETIME_MS = 365 * 86_400_000;

/** The client name under which the issuer calls the members. */
export const ISSUER_NAME = 'issuer';

/** Whether an issuer has signed the certificate, and so is expected to renew it. */
export function isFromIssuer({ issuer }: X509Certificate): boolean {
  return issuer.startsWith(`CN=${AUTHORITY_NAME} `);
}

/**
 * Whether a certificate should be renewed. That is after a third of its lifetime, which leaves months to replace a lost
 * issuer.
 */
export const isDue = (certificate: X509Certificate, now: number): boolean => usedShare(certificate, now) >= 1 / 3;

/** Returns the time from which a certificate's renewal is late, which is after half of its lifetime. */
export const overdueTimeOf = ({ validFromDate: from, validToDate: to }: X509Certificate): number =>
  (from.getTime() + to.getTime()) / 2;

export const isNearlyExpired = (certificate: X509Certificate, now: number): boolean =>
  usedShare(certificate, now) >= 0.95;

function usedShare({ validFromDate: from, validToDate: to }: X509Certificate, now: number): number {
  return (now - from.getTime()) / (to.getTime() - from.getTime());
}
