import type { Input, Micros, Op, Outcome, ReadLevel, RejectReason, StateRequest, Ticket } from '@hypersync/interface';
import type { Cluster } from './cluster.ts';
import { CheckFailure, NoRoom } from './failure.ts';
import { inputText, type Member } from './member.ts';

/** Makes the input for an attempt. All attempts of a request have the same session. */
export type Ask = (ticket: Ticket, session: number) => Input;

export interface Expectation {
  /** Returns what is wrong with an answer, or null. The request is repeated until the answer is right. */
  readonly problemOf?: (outcome: Outcome) => string | null;
  /** Whether a rejection or an unknown outcome ends the request without a finding. */
  readonly tolerates?: (reason: RejectReason | 'unknown') => boolean;
  readonly onAnswer?: (outcome: Outcome) => void;
}

/** For a request that the settings or the state can rule out. */
export const OPTIONAL: Expectation = { tolerates: () => true };

interface Pending extends Expectation {
  readonly ask: Ask;
  readonly session: number;
  member: Member;
  attempts: number;
  /** What became of the last attempt, as a phrase for the finding. */
  state: string;
}

/**
 * Session IDs must be as large as real ones, because V8 deoptimizes code compiled for small integers at the first large
 * one.
 */
const FIRST_SESSION = 2 ** 47;
const FIRST_RETRY: Micros = 10_000;
/** The delay doubles with each attempt, so this many take almost three hours of simulated time. */
const MAX_ATTEMPTS = 20;

/** Returns a request that proposes an operation. */
export function proposal(op: Op): Ask {
  return (ticket, session) => ({ t: 'propose', ticket, op, session, sequence: 1 });
}

/** Returns a request that reads a key. */
export function reading(key: string, level: ReadLevel): Ask {
  return (ticket) => ({ t: 'read', ticket, level, key });
}

/** Returns a request to the mechanism's own state. Only a request that changes the state has a session. */
export function stateRequest(request: StateRequest): Ask {
  const changes = request.type === 'delete' || request.type === 'import' || request.type === 'call';
  return (ticket, session) => ({
    t: 'request',
    ticket,
    request,
    session: changes ? session : 0,
    sequence: changes ? 1 : 0,
  });
}

/** Sends requests to a cluster, and retries them as a host would. */
export class Client {
  readonly #cluster: Cluster;
  readonly #pending = new Set<Pending>();
  #sessions = FIRST_SESSION;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  send(member: Member, ask: Ask, expectation: Expectation = {}): void {
    const request = { ...expectation, ask, member, session: ++this.#sessions, attempts: 0, state: 'never answered' };
    this.#pending.add(request);
    this.#attempt(request);
  }

  /** Runs the cluster until every request has its answer. */
  finish(): void {
    this.#cluster.runUntil(() => {
      const [first] = this.#pending;
      return first === undefined ? null : findingOf(first);
    });
  }

  #attempt(request: Pending): void {
    const inputOf = (ticket: Ticket): Input => request.ask(ticket, request.session);
    this.#cluster.request(request.member, inputOf, (outcome) => this.#answered(request, outcome));
  }

  #answered(request: Pending, outcome: Outcome): void {
    const problem = problemOf(request, outcome);
    if (problem === null) {
      this.#pending.delete(request);
      request.onAnswer?.(outcome);
      return;
    }
    request.state = problem;
    // A member may take only one request at a time. Waiting in line is limited by the cluster's steps instead.
    const isInLine = outcome.kind === 'rejected' && outcome.reason === 'overloaded';
    if (!isInLine && ++request.attempts === MAX_ATTEMPTS) throw new CheckFailure(findingOf(request));
    if (outcome.kind === 'rejected' && outcome.reason === 'not-leader') {
      const { members } = this.#cluster;
      request.member = members.find(({ id }) => id === outcome.hint) ?? request.member;
    } else if (outcome.kind === 'rejected' && !outcome.retryable) {
      const isPoint = request.member.build.descriptor.guarantee === 'approximate' && outcome.reason === 'invalid';
      if (isPoint || outcome.reason === 'too-large' || outcome.reason === 'overloaded') throw new NoRoom();
      throw new CheckFailure(findingOf(request));
    }
    this.#cluster.after(FIRST_RETRY * 2 ** request.attempts, () => this.#attempt(request));
  }
}

function problemOf(request: Pending, outcome: Outcome): string | null {
  if (outcome.kind === 'unknown') return request.tolerates?.('unknown') === true ? null : 'did not complete';
  if (outcome.kind !== 'rejected') return request.problemOf?.(outcome) ?? null;
  if (request.tolerates?.(outcome.reason) === true) return null;
  return `gave the rejection "${outcome.reason}" to`;
}

function findingOf({ member, state, ask }: Pending): string {
  return `${member.name} ${state} ${inputText(ask(0, 0))}`;
}
