import { LIMITS } from '@hypersync/base';
import { TokenBucket } from '@hypersync/base/token-bucket';
import { systemTime, type TransportTime } from '../primitives/time.ts';
import { Quota } from './quota.ts';
import type { ClientLimits, SessionDeps } from './session.ts';

/** The quota and the rate limit of one client. */
export type Account = Pick<SessionDeps, 'quota' | 'proposals'>;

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
  readonly #known = new Map<string, Account>();

  constructor(overrides: Partial<ClientLimits> = {}, time: TransportTime = systemTime) {
    this.#limits = { ...DEFAULT_LIMITS, ...overrides };
    this.#time = time;
  }

  of(name: string): Account {
    const account = this.#known.get(name) ?? {
      quota: new Quota(this.#limits),
      proposals: new TokenBucket(this.#limits.proposalsPerSecond, this.#time),
    };
    this.#known.set(name, account);
    return account;
  }
}
