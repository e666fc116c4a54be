/** @file Requests to the issuer of a cluster. */
import { X509Certificate } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { request, type RequestOptions } from 'node:https';
import { setTimeout as delay } from 'node:timers/promises';
import type { PeerCertificate } from 'node:tls';
import { HyperSyncError, isHyperSyncError } from '../error.ts';
import { codes } from '../errors/codes.ts';
import { describeError, type ErrorCode } from '../errors/table.ts';
import { LIMITS } from '../limits.ts';
import { decode, optional, record, text, textUpTo, type Shape } from '../shape.ts';
import { authorityHash } from './invitation.ts';
import { hasSystemCode } from '../system-error.ts';

/** The name in the issuer's certificate. The CA also signs for members, which must not receive any secret. */
export const ISSUER_URI = 'urn:hypersync:issuer';

/** The TLS server name under which an issuer presents a certificate from the CA that it is replacing. */
export const PREVIOUS_CA_SERVER = 'previous-ca.invalid';

/** The issuer's service starts again 5 s after it has ended. */
const RESTART_MS = 15_000;
const CONNECT_MS = 10_000;
/** The issuer may ask the members and probe the caller's ports before it answers. */
const ANSWER_MS = 45_000;

const AUTHORITY = record<{ certificate: string; previous?: string | undefined }>({
  certificate: textUpTo(LIMITS.keyFileBytes),
  previous: optional(textUpTo(LIMITS.keyFileBytes)),
});
const PROBLEM = record<Record<'code' | 'message' | 'hint', string>>({ code: text, message: text, hint: text });

interface Answer {
  readonly status: number;
  readonly body: Buffer;
  readonly localHost: string;
}

/** A client of the service that issues a cluster's certificates. It talks only to a server with the given CA. */
export class IssuerClient {
  /** The issuer's `host:port`. */
  readonly address: string;
  /** The CA that the issuer must have a certificate from, as PEM. */
  readonly authorities: string;
  readonly #signal: AbortSignal;
  #localHost: string | null = null;

  /** @param authorities A CA file. Only its first CA counts, so that an issuer with an older one cannot take over. */
  constructor(address: string, authorities: string, signal: AbortSignal) {
    this.address = address;
    this.authorities = firstCertificate(authorities) ?? authorities;
    this.#signal = signal;
  }

  /**
   * Fetches the issuer's CA and checks it against a hash. No secret is sent until then.
   * @throws HS-2901 if it is another CA, and HS-2903 if the issuer is unreachable.
   */
  static async pinned(address: string, authority: string, signal: AbortSignal): Promise<IssuerClient> {
    const { body } = await exchange(address, { path: '/v1/authority', rejectUnauthorized: false, signal });
    const { certificate = '', previous = '' } = decode(body, AUTHORITY) ?? {};
    const offered = [certificate, previous].flatMap((pem) => firstCertificate(pem) ?? []);
    if (offered.length === 0) throw wrongCluster(`The server at ${address} is not the issuer of a HyperSync cluster.`);
    const match = offered.find((one) => authorityHash(one) === authority);
    if (match !== undefined) return new IssuerClient(address, match, signal);
    throw wrongCluster(
      `The issuer at ${address} belongs to another cluster, or has replaced its CA: the CA does not have the expected hash.`,
    );
  }

  /** The address of this host from which the last request was sent. */
  get localHost(): string | null {
    return this.#localHost;
  }

  /** @throws The issuer's error, HS-2901 if another server answers, and HS-2903 if none does. */
  async post<T>(path: string, content: object, shape: Shape<T>): Promise<T> {
    const headers = { 'content-type': 'application/json' };
    const options = { method: 'POST', path, headers, ca: this.authorities, checkServerIdentity, signal: this.#signal };
    const send = (more: RequestOptions): Promise<Answer> =>
      exchange(this.address, { ...options, ...more }, JSON.stringify(content));
    const { status, body, localHost } = await send({}).catch((thrown: unknown) => {
      if (isHyperSyncError(thrown) && thrown.code === codes.wrongCluster)
        return send({ servername: PREVIOUS_CA_SERVER });
      throw thrown;
    });
    this.#localHost = localHost;
    const value = status === 200 ? decode(body, shape, LIMITS.enrollmentMessageBytes) : null;
    if (value !== null) return value;

    const problem = decode(body, PROBLEM);
    if (problem === null)
      throw new HyperSyncError(codes.issuerUnreachable, `The issuer at ${this.address} gave an unusable answer.`);
    const code = describeError(problem.code) === null ? codes.enrollmentRefused : (problem.code as ErrorCode);
    throw new HyperSyncError(code, problem.message, { hint: problem.hint });
  }
}

/** Repeats requests while the issuer's host refuses or ends the connection, for as long as a restart can take. */
export async function whileIssuerRestarts<T>(signal: AbortSignal, ask: () => Promise<T>): Promise<T> {
  for (let deadline: number | undefined; ; await delay(500, undefined, { signal })) {
    try {
      return await ask();
    } catch (thrown) {
      const isRestarting =
        isHyperSyncError(thrown) && hasSystemCode(thrown.cause, 'ECONNREFUSED', 'ECONNRESET', 'EPIPE');
      deadline ??= performance.now() + RESTART_MS;
      if (!isRestarting || performance.now() > deadline) throw thrown;
    }
  }
}

export const NEW_CA_STEPS =
  "Run sudo hypersync issuer start --new-ca on the issuer's host, or on any member if that is lost, and take the steps that it prints.";

/** @throws HS-2202 if an issuer's CA has expired. */
export function requireUnexpired({ validToDate }: X509Certificate, now: number): void {
  if (now <= validToDate.getTime()) return;
  const message = `The cluster's CA expired at ${validToDate.toISOString()}. This host's time is ${new Date(now).toISOString()}.`;
  throw new HyperSyncError(codes.invalidCredentials, message, { hint: NEW_CA_STEPS });
}

/** Returns the first certificate of a PEM text. An invitation's hash covers only that one, so the rest are dropped. */
function firstCertificate(pem: string): string | null {
  try {
    return new X509Certificate(pem).toString();
  } catch {
    // The constructor only parses, so any error means that the text is not a certificate.
    return null;
  }
}

function checkServerIdentity(_host: string, { subjectaltname }: PeerCertificate): Error | undefined {
  if (subjectaltname === `URI:${ISSUER_URI}`) return undefined;
  return Object.assign(new Error('its certificate is not that of an issuer'), { code: 'CERT_NOT_OF_ISSUER' });
}

async function exchange(address: string, options: RequestOptions, content?: string): Promise<Answer> {
  try {
    const sent = request(`https://${address}`, { ...options, agent: false, minVersion: 'TLSv1.3' });
    const giveUpAfter = (ms: number): NodeJS.Timeout =>
      setTimeout(() => sent.destroy(new Error(`there was no answer within ${ms / 1000} s`)), ms);
    using connecting = giveUpAfter(CONNECT_MS);
    using _ = giveUpAfter(ANSWER_MS);
    sent.once('socket', (socket) => socket.once('secureConnect', () => clearTimeout(connecting)));
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      sent.once('response', resolve).on('error', reject).end(content);
    });
    const localHost = response.socket.localAddress ?? '';
    return { status: response.statusCode ?? 500, body: await bodyOf(response), localHost };
  } catch (cause) {
    if (isHyperSyncError(cause) || options.signal?.aborted === true) throw cause;
    throw connectionError(address, cause as NodeJS.ErrnoException);
  }
}

async function bodyOf(response: IncomingMessage): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    size += chunk.length;
    if (size > LIMITS.enrollmentMessageBytes) throw new Error('its answer is too large');
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

function connectionError(address: string, cause: NodeJS.ErrnoException): HyperSyncError {
  const { code = '', message } = cause;
  if (code === 'CERT_NOT_YET_VALID' || code === 'CERT_HAS_EXPIRED')
    return new HyperSyncError(
      codes.issuerUnreachable,
      `The certificate of the issuer at ${address} is not valid at this host's time, ${new Date().toISOString()}.`,
      {
        hint:
          code === 'CERT_HAS_EXPIRED'
            ? `If that time is right, the cluster's CA has expired. ${NEW_CA_STEPS}`
            : "Correct this host's clock, and try again.",
        cause,
      },
    );
  if (/CERT|SIGNATURE/.test(code))
    return wrongCluster(`The server at ${address} is not the issuer of this cluster: ${message.split(';')[0]}.`);
  const reason = message === '' ? code : message;
  return new HyperSyncError(codes.issuerUnreachable, `The issuer at ${address} is unreachable: ${reason}.`, { cause });
}

const wrongCluster = (message: string): HyperSyncError => new HyperSyncError(codes.wrongCluster, message);
