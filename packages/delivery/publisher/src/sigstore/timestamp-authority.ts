import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { request as httpRequest, type IncomingMessage } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import { createAgents } from '@hypersync/registry-client';

/** The time limit for one request to a Sigstore service, in ms. */
export const SERVICE_TIMEOUT_MS = 30_000;

/** Encodes a DER value of fewer than 128 bytes. */
function der(tag: number, ...content: readonly Uint8Array[]): Buffer {
  const body = Buffer.concat(content);
  return Buffer.concat([Buffer.of(tag, body.length), body]);
}

const [BOOLEAN, INTEGER, OCTET_STRING, NULL, OID, SEQUENCE] = [0x01, 0x02, 0x04, 0x05, 0x06, 0x30];
const SHA256_ALGORITHM = der(SEQUENCE, der(OID, Buffer.from('608648016503040201', 'hex')), der(NULL));

/** Encodes a TimeStampReq (RFC 3161, section 2.4.1) that asks for the authority's certificate. */
function timestampQuery(data: Uint8Array): Buffer {
  const imprint = der(SEQUENCE, SHA256_ALGORITHM, der(OCTET_STRING, createHash('sha256').update(data).digest()));
  // The first byte keeps the nonce positive and its encoding minimal.
  const nonce = der(INTEGER, Buffer.of(1), randomBytes(8));
  return der(SEQUENCE, der(INTEGER, Buffer.of(1)), imprint, nonce, der(BOOLEAN, Buffer.of(0xff)));
}

/**
 * Requests a timestamp for a signature, and returns the unverified TimeStampResp. The client in `@sigstore/sign` sends
 * JSON instead of an RFC 3161 query, which only Sigstore's own authority understands.
 */
export async function requestTimestamp(url: URL, signature: Uint8Array, ca: string | undefined): Promise<Buffer> {
  const signal = AbortSignal.timeout(SERVICE_TIMEOUT_MS);
  const agents = createAgents({ ca, environment: process.env, connectMs: LIMITS.downloadConnectMs, signal });
  try {
    const headers = { 'content-type': 'application/timestamp-query', accept: 'application/timestamp-reply' };
    const send = url.protocol === 'https:' ? httpsRequest : httpRequest;
    const request = send(url, { method: 'POST', headers, agent: agents.for(url), signal });
    // An error after the response has begun also ends the response, where it is thrown.
    request.on('error', () => {}).end(timestampQuery(signature));
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    if (response.statusCode !== 200 && response.statusCode !== 201)
      throw new HyperSyncError(codes.sigstoreServiceFailed, `status ${response.statusCode}`);
    let reply = Buffer.alloc(0);
    for await (const chunk of response) {
      reply = Buffer.concat([reply, chunk as Buffer]);
      if (reply.length > LIMITS.bundleBytes)
        throw new HyperSyncError(codes.sigstoreServiceFailed, `the reply exceeds ${LIMITS.bundleBytes} bytes`);
    }
    return reply;
  } finally {
    agents.close();
  }
}
