import { codes, HyperSyncError, LIMITS, parseJson } from '@hypersync/base';
import { checkOptions, type OptionRules } from '@hypersync/base/options';
import type { Peer } from '../election/election.ts';
import { describeFailure, HttpClient, type HttpOptions } from '../protocol/http.ts';
import type { ElectionMethod } from '../protocol/messages.ts';

/** Whether a federation agent is a candidate, leads alone because it has neither forge nor cluster, or only follows. */
export type AgentMode = 'candidate' | 'alone' | 'observer';

/** The answer of an agent's `GET /status`. */
export interface AgentStatus {
  readonly schemaVersion: 1;
  readonly kind: 'federation-agent';
  readonly nodeId: string;
  readonly environment: string;
  readonly method: ElectionMethod;
  readonly mode: AgentMode;
  /** The URL at which the agent listens. */
  readonly url: string;
  /** The URL at which other hosts reach the agent. */
  readonly address: string;
  readonly role: 'leader' | 'witness';
  readonly leader: string | null;
  readonly leaderAddress: string | null;
  /** Null for a witness. */
  readonly fencingToken: number | null;
  readonly peers: readonly Peer[];
  /** Null if the agent uses no forge. */
  readonly forge: { readonly url: string; readonly reachable: boolean } | null;
  readonly handover: {
    readonly enabled: boolean;
    readonly reason: string | null;
    readonly containers: readonly string[];
  };
}

const HTTP_OPTIONS: OptionRules<HttpOptions> = { ca: 'any', env: 'object?', timeoutMs: 'positive?' };

/**
 * Asks the agent at an HTTP(S) URL for its status.
 * @throws HS-2561 if no agent answers.
 */
export async function fetchAgentStatus(url: string, options: HttpOptions = {}): Promise<AgentStatus> {
  checkOptions('fetchAgentStatus', options, HTTP_OPTIONS);
  const http = new HttpClient(url, options);
  try {
    const target = `${url.replace(/\/+$/, '')}/status`;
    const { status, body } = await http.send({ method: 'GET', url: target, headers: {}, body: new Uint8Array() });
    if (status !== 200) throw new RangeError(`HTTP status ${status}`);
    const answer = parseJson(body, { maxBytes: LIMITS.answerBytes, maxDepth: 8, source: 'its answer' });
    const found = answer as Partial<AgentStatus> | null;
    if (found?.kind !== 'federation-agent') throw new RangeError('the answer is not that of an agent');
    return found as AgentStatus;
  } catch (cause) {
    const message = `Cannot read the status of the agent at ${url}: ${describeFailure(cause).replace(/\.$/, '')}.`;
    throw new HyperSyncError(codes.agentUnreachable, message, { cause });
  } finally {
    http.close();
  }
}
