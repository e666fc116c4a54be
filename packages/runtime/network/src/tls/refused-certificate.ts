import type { TLSSocket } from 'node:tls';
import { steps } from '@hypersync/base/steps';
import { quotedName } from './chain.ts';
import type { Presented } from './presented.ts';

/** OpenSSL's results for a chain that does not lead to a trusted CA. */
const UNTRUSTED = /^UNABLE_TO_(VERIFY|GET_ISSUER)|SELF_SIGNED|^CERT_SIGNATURE_FAILURE$/;

/** Says why the TLS handshake has not accepted a client's certificate. */
export function describeUnverified(socket: TLSSocket, { leaf, client }: Presented): string {
  const { issuer, validFromDate, validToDate } = leaf;
  const result = String(socket.authorizationError);
  if (UNTRUSTED.test(result))
    return `The client certificate was refused, because another CA than this cluster's issued it: ${quotedName(issuer?.slice(0, 200))}.`;
  if (validToDate.getTime() < Date.now()) {
    const advice = client === null ? '' : ` To renew it, ${steps().renewClient(client.name, client.role)}.`;
    return `The client certificate expired on ${validToDate.toISOString()}.${advice}`;
  }
  if (validFromDate.getTime() > Date.now())
    return `The client certificate is not valid before ${validFromDate.toISOString()}. Check the clocks.`;
  if (result === 'INVALID_PURPOSE') return 'The client certificate lacks the extended key usage clientAuth.';
  return `The client certificate was refused, because its chain is invalid (${result}).`;
}
