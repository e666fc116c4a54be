/**
 * @file The advice of `hyper-publish` and `hyper-registry`. They share libraries with the installer, whose errors
 * advise a customer on a host.
 */
import { codes } from '../errors/codes.ts';
import { ERRORS, type ErrorCode } from '../errors/table.ts';

const CHECK_TREE = 'Check the tree with hyper-registry verify, and restore any file that it reports from a backup.';
const CHECK_LICENSE = 'Look the license up with hyper-publish license list, and use a current one.';
const CHECK_PLUGIN = 'Correct the mechanism that the message names, and build it again.';
const RECALLED = 'Use a version that is not recalled. hyper-publish status lists the recalls.';

const HINTS: Readonly<Partial<Record<ErrorCode, string>>> = {
  [codes.unexpected]: 'Run the command again. If the error persists, report the output to the HyperSync project.',
  [codes.invariantBroken]: 'Report the message to the HyperSync project.',
  [codes.noSpace]: 'Free disk space where the message says, or set TMPDIR to another disk. Then run the command again.',
  [codes.unknownMechanism]: 'Use the ID of a mechanism in your catalog, such as raft or simple-bft.',
  [codes.metadataExpired]: 'Check the system clock, then run hyper-publish publish --renew.',
  [codes.versionQuarantined]: RECALLED,
  [codes.registryTimeout]: 'Run the command again. If this network requires a proxy, set HTTPS_PROXY.',
  [codes.registryTlsFailed]:
    'If your organization has its own CA, add it to the system store, or name its file in SSL_CERT_FILE. Otherwise check the URL and the system clock. Verification cannot be disabled.',
  [codes.downloadDigestMismatch]: 'Run the command again. If the error persists, that registry has altered the file.',
  [codes.registryUnauthorized]: 'Check the credential for this registry. It may have expired.',
  [codes.registryForbidden]: 'Check that the account or the license may use this package.',
  [codes.registryVersionGone]: RECALLED,
  [codes.invalidOfflineBundle]: 'Create the bundle again with hyper-publish bundle.',
  [codes.clusterStopped]: CHECK_PLUGIN,
};

/** The advice for the other errors of trust, licenses and plugins, if theirs is meant for a customer. */
const BY_RANGE: Readonly<Record<string, string>> = {
  'HS-12': CHECK_TREE,
  'HS-13': CHECK_LICENSE,
  'HS-20': CHECK_PLUGIN,
};
const FOR_CUSTOMERS = /vendor|hyper-install|--license/;

/** Sentences that the libraries add to their own hints. */
const SENTENCES = [
  ' On a slow network, raise hyper-install --connect-timeout.',
  ' Create the bundle again with this version of hyper-install, or ask your vendor to update the registry or the mirror.',
];

/** Replaces the advice for customers in a hint, which may quote the hint of its cause, with that for a vendor. */
export function adaptVendorAdvice(advice: string): string {
  let adapted = advice;
  for (const [code, { hint }] of Object.entries(ERRORS)) {
    const own = HINTS[code as ErrorCode] ?? (FOR_CUSTOMERS.test(hint) ? BY_RANGE[code.slice(0, 5)] : undefined);
    if (own !== undefined) adapted = adapted.replace(hint, own);
  }
  return SENTENCES.reduce((text, sentence) => text.replace(sentence, ''), adapted);
}
