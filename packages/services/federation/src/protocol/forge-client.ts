import { codes, ERRORS, HyperSyncError, systemClock, type Clock, type ErrorCode } from '@hypersync/base';
import { checkOptions, type OptionRules } from '@hypersync/base/options';
import { forgeUrl } from './forge-address.ts';
import { describeFailure, HttpClient, type HttpAnswer, type HttpOptions } from './http.ts';
import {
  HISTORY_QUERY,
  ROUTES,
  type Acknowledgement,
  type AgentIdentity,
  type ConsensusReport,
  type DeploymentPage,
  type DeploymentQuery,
  type DeploymentWrite,
  type FederationStatus,
  type Heartbeat,
  type HeartbeatAnswer,
  type HistoryAnswer,
  type HistoryQuery,
  type LeaderAnswer,
  type LeaseKeys,
  type ReportAnswer,
  type SwitchoverRequest,
  type WorkloadReport,
} from './messages.ts';
import { answerContent, HEADERS, signRequest, type Seals } from './signing.ts';

/** Where a forge is, and how to authenticate to it. */
export interface ForgeClientOptions extends HttpOptions {
  /** A `dominion://`, `https://` or `http://` URL. */
  readonly address: string;
  /** The federation secrets. Without them, the client can only read, and cannot authenticate the answers. */
  readonly seals?: Seals | undefined;
  readonly clock?: Clock | undefined;
}

type Query = Readonly<Record<string, string | number | undefined>>;

const DEPLOYMENT_QUERY: OptionRules<DeploymentQuery> = { environment: 'string', after: 'string?' };

const FORGE_CLIENT_OPTIONS: OptionRules<ForgeClientOptions> = {
  address: 'string',
  seals: 'object?',
  clock: 'object?',
  ca: 'any',
  env: 'object?',
  timeoutMs: 'positive?',
};

/**
 * The client of a forge. It makes one attempt for each call. A call fails with HS-2506 if the forge does not answer,
 * with HS-2507 if the answer is not authentic, and otherwise with the error that the forge sent.
 */
export class ForgeClient {
  /** The forge's base URL. */
  readonly url: string;
  readonly #http: HttpClient;
  readonly #secrets: Seals | undefined;
  readonly #clock: Clock;

  /** @throws HS-2508 if the address is invalid. */
  constructor(options: ForgeClientOptions) {
    checkOptions('ForgeClient', options, FORGE_CLIENT_OPTIONS);
    this.url = forgeUrl(options.address);
    this.#http = new HttpClient(this.url, options);
    this.#secrets = options.seals;
    this.#clock = options.clock ?? systemClock;
  }

  /**
   * Announces an agent.
   * @throws HS-2505 if another process has this node ID. The ID is free after `details.retryAfterMs` of silence.
   */
  heartbeat(heartbeat: Heartbeat): Promise<HeartbeatAnswer> {
    return this.#call(ROUTES.heartbeat, 'peers', heartbeat);
  }

  /** Reports the result of an election. */
  report(report: ConsensusReport): Promise<ReportAnswer> {
    return this.#call(ROUTES.consensus, 'accepted', report);
  }

  /** Removes the agent. If it led, the forge appoints its successor at once. */
  leave({ environment, nodeId, instanceId }: AgentIdentity): Promise<LeaderAnswer> {
    return this.#call(ROUTES.leave, 'term', { environment, nodeId, instanceId });
  }

  /** Asks who leads. An agent passes its whole identity, so that it receives the lease token if it is the leader. */
  leader({ environment, nodeId, instanceId }: Partial<AgentIdentity> = {}): Promise<LeaderAnswer> {
    return this.#call(withQuery(ROUTES.leader, { environment, nodeId, instanceId }), 'term');
  }

  status(environment?: string): Promise<FederationStatus> {
    return this.#call(withQuery(ROUTES.status, { environment }), 'environments');
  }

  async history(query: HistoryQuery = {}): Promise<HistoryAnswer> {
    checkOptions('ForgeClient.history', query, HISTORY_QUERY);
    const { environment, limit, before } = query;
    return this.#call(withQuery(ROUTES.history, { environment, limit, before }), 'entries');
  }

  /** Returns the public key for `verifyLeaseToken`. */
  keys(): Promise<LeaseKeys> {
    return this.#call(ROUTES.keys, 'keys');
  }

  /**
   * Hands the leadership of a `highest-epoch` environment to an agent. The old leader stops first, so the answer may
   * name no leader yet. The switchover is complete when `status` shows that the agent claims the leadership.
   * @throws HS-2523 if that agent cannot lead.
   */
  async switchover({ environment, nodeId }: SwitchoverRequest): Promise<LeaderAnswer> {
    return this.#call<LeaderAnswer>(ROUTES.switchover, 'term', { environment, nodeId });
  }

  /** Reports an agent's containers and deploys. The forge accepts them only from a process that it has heard. */
  reportWorkload(report: WorkloadReport): Promise<Acknowledgement> {
    return this.#call(ROUTES.workload, 'accepted', report);
  }

  /** Returns one page of the records of what an environment should run. */
  async listDeployments(query: DeploymentQuery): Promise<DeploymentPage> {
    checkOptions('ForgeClient.listDeployments', query, DEPLOYMENT_QUERY);
    return this.#call(ROUTES.listDeployments, 'records', query);
  }

  /**
   * Stores or deletes a deployment record.
   * @throws HS-2544 unless the node leads under this fencing token.
   */
  writeDeployment(write: DeploymentWrite): Promise<Acknowledgement> {
    return this.#call(ROUTES.writeDeployment, 'accepted', write);
  }

  /** Closes the connections, which fails the calls in progress. */
  close(): void {
    this.#http.close();
  }

  /**
   * Sends a request, which is a POST if it has a `message`.
   * @param field A member that the answer must have, which distinguishes a forge from another server.
   */
  async #call<T>(target: string, field: keyof T & string, message?: object): Promise<T> {
    if (message !== undefined && this.#secrets === undefined) {
      throw new HyperSyncError(codes.sealMissing, `A request to ${target} must be signed, but no seal is configured.`);
    }
    const method = message === undefined ? 'GET' : 'POST';
    const body = Buffer.from(message === undefined ? '' : JSON.stringify(message));
    const signed = this.#secrets && signRequest(this.#secrets, { method, target, body }, this.#clock.now());
    const headers = { ...signed, ...(message === undefined ? {} : { 'content-type': 'application/json' }) };
    const answer = await this.#http.send({ method, url: this.url + target, headers, body }).catch((cause: unknown) => {
      throw this.#unreachable(describeFailure(cause), cause);
    });
    const authentic = signed === undefined || this.#isSigned(answer, signed[HEADERS.nonce]);
    const json = parseObject(answer.body);
    if (answer.status !== 200) throw this.#refusal(answer.status, json, authentic);
    if (!authentic) throw this.#invalid('has no valid signature');
    if (!(field in json)) throw this.#invalid('is not that of a forge');
    return json as T;
  }

  #isSigned({ status, headers, body }: HttpAnswer, nonce: string): boolean {
    const signature = String(headers[HEADERS.signature]);
    return Boolean(this.#secrets?.verify(answerContent(status, nonce, body), signature));
  }

  #refusal(status: number, problem: Record<string, unknown>, authentic: boolean): HyperSyncError {
    const { code, detail: message, hint, details } = problem;
    if (typeof code !== 'string' || !Object.hasOwn(ERRORS, code) || typeof message !== 'string') {
      return status >= 500 ? this.#unreachable(`HTTP status ${status}`) : this.#invalid(`has HTTP status ${status}`);
    }
    // The forge cannot sign these two refusals, because it has not verified the request. Their text is not trusted.
    if (!authentic && code === codes.signatureRejected) {
      return new HyperSyncError(code, `The forge at ${this.url} does not accept this seal.`);
    }
    if (!authentic && code === codes.messageTooLarge) {
      return new HyperSyncError(code, `The forge at ${this.url} refused the request as too large.`);
    }
    if (!authentic) return this.#invalid(`has HTTP status ${status} and no valid signature`);
    return new HyperSyncError(code as ErrorCode, message, {
      ...(typeof hint === 'string' ? { hint } : {}),
      details: { ...(details as object) },
    });
  }

  #unreachable(reason: string, cause?: unknown): HyperSyncError {
    return new HyperSyncError(codes.forgeUnreachable, `Cannot reach the forge at ${this.url}: ${reason}.`, { cause });
  }

  #invalid(reason: string): HyperSyncError {
    return new HyperSyncError(codes.forgeAnswerInvalid, `The answer from ${this.url} ${reason}.`);
  }
}

function withQuery(path: string, query: Query): string {
  const parameters = new URLSearchParams();
  for (const [name, value] of Object.entries(query)) if (value !== undefined) parameters.set(name, String(value));
  return parameters.size === 0 ? path : `${path}?${parameters.toString()}`;
}

function parseObject(body: Uint8Array): Record<string, unknown> {
  try {
    const value: unknown = JSON.parse(new TextDecoder().decode(body));
    return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {};
  } catch {
    // The answer is not JSON, as with a proxy's error page. The caller reports it by its status or its missing fields.
    return {};
  }
}
