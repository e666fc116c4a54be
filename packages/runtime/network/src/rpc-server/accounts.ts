import { LIMITS } from '@hypersync/base';
import { TokenBucket } from '@hypersync/base/token-bucket';
import { systemTime, type TransportTime } from '../primitives/time.ts';
import { Quota } from './quota.ts';
import type { ClientLimits, SessionDeps } from './session.ts';

export type Account = Pick<SessionDeps, 'quota' | 'proposals'>;

/** The limits for all clients together are this multiple of the per-client limits. */
const TOTAL_LIMIT_FACTOR = 4;

const DEFAULT_LIMITS: ClientLimits = {
  requests: LIMITS.clientRequests,
  requestBytes: LIMITS.clientRequestBytes,
  answerBytes: LIMITS.clientAnswerBytes,
  proposalsPerSecond: LIMITS.clientProposalsPerSecond,
};

/** Quota and rate limit per client name, shared by all current and future connections of that client. */
export class Accounts {
  readonly #limits: ClientLimits;
  readonly #time: TransportTime;
  readonly #all: Quota;
  readonly #known = new Map<string, Account>();

  constructor(overrides: Partial<ClientLimits> = {}, time: TransportTime = systemTime) {
    const limits = { ...DEFAULT_LIMITS, ...overrides };
    this.#limits = limits;
    this.#time = time;
    this.#all = new Quota({
      requests: TOTAL_LIMIT_FACTOR * limits.requests,
      requestBytes: TOTAL_LIMIT_FACTOR * limits.requestBytes,
      answerBytes: TOTAL_LIMIT_FACTOR * limits.answerBytes,
    });
  }

  of(name: string): Account {
    const account = this.#known.get(name) ?? {
      quota: new Quota(this.#limits, this.#all),
      proposals: new TokenBucket(this.#limits.proposalsPerSecond, this.#time),
    };
    this.#known.set(name, account);
    return account;
  }
}
