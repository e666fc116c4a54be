import { randomInt } from 'node:crypto';
import { codes, HyperSyncError } from '@hypersync/base';
import type { Lane, NodeId } from '@hypersync/interface';
import type { PeerState } from '@hypersync/network';
import type { Epoch } from '../epoch/epoch.ts';
import type { CallMessage } from '../epoch/messages/calls.ts';
import type { Congestion } from '../primitives/congestion.ts';
import { remoteErrorFilter } from '../primitives/remote-errors.ts';
import type { Links } from '../transfer/links.ts';

const TIMEOUT_MS = 5000;
/** The most calls of one member that are handled at the same time. */
const MAX_ACTIVE = 1024;
const MAX_PROBLEM_LENGTH = 300;
/** The start of the reply to a call with an unknown topic. Every release sends and expects exactly these words. */
const UNKNOWN_TOPIC = 'It is starting, or is not configured for';
/** The `problem` of a successful reply. */
const NO_PROBLEM = '';
const EMPTY = new Uint8Array();

/** Answers a call. If it throws, the caller receives the error's message, unless the error is unexpected. */
export type PeerCallHandler = (request: Uint8Array, from: NodeId) => Promise<Uint8Array>;

export interface PeerCallDeps {
  readonly isMember: (id: NodeId) => boolean;
  readonly isConnected: (id: NodeId) => boolean;
  readonly send: (to: NodeId, message: CallMessage, lane: Lane) => boolean;
  readonly congestion?: () => Congestion;
}

type Reply = Extract<CallMessage, { t: 'reply' }>;

/**
 * Carries requests and replies between the members of the current epoch, over their authenticated connections. Nothing
 * passes through the mechanism, its log or a recording.
 */
export class PeerCalls {
  readonly #deps: PeerCallDeps;
  readonly #handlers = new Map<string, { readonly handler: PeerCallHandler; readonly prospective: boolean }>();
  readonly #pending = new Map<string, (reply: Reply) => void>();
  readonly #active = new Map<NodeId, number>();
  readonly #errorForPeer = remoteErrorFilter("Answering a peer's call");
  /** The ID of the next call. It starts at random, so that a reply to an earlier process does not match. */
  #nextId = randomInt(2 ** 47);

  constructor(deps: PeerCallDeps) {
    this.#deps = deps;
  }

  /**
   * Answers the calls of a topic until the returned function is called.
   *
   * @param options.prospective Also answers between a member and a node that is about to join.
   */
  serve(topic: string, handler: PeerCallHandler, { prospective = false } = {}): () => void {
    this.#handlers.set(topic, { handler, prospective });
    return () => void this.#handlers.delete(topic);
  }

  /**
   * Sends a request to a member, and resolves to its reply.
   *
   * @throws HS-2213 if the member cannot be reached, does not answer in time or reports a problem.
   */
  async call(to: NodeId, topic: string, bytes: Uint8Array, lane: Lane = 'bulk'): Promise<Uint8Array> {
    const id = this.#nextId++;
    const { promise, resolve, reject } = Promise.withResolvers<Reply>();
    const congestion = this.#deps.congestion?.();
    const [began, congestedMs] = [performance.now(), congestion?.totalMs ?? 0];
    // A connected peer gets longer by the time for which links have been congested since the call began.
    const expire = (): void => {
      const extension = this.#deps.isConnected(to) ? (congestion?.extensionSince(congestedMs) ?? 0) : 0;
      if (extension > 0 && performance.now() - began < TIMEOUT_MS + extension) timer.refresh();
      else reject(failure(`It did not answer within ${TIMEOUT_MS / 1000} s.`));
    };
    const timer = setTimeout(expire, TIMEOUT_MS).unref();
    this.#pending.set(`${id} ${to}`, resolve);
    try {
      if (!this.#deps.isConnected(to) || !this.#deps.send(to, { t: 'call', id, topic, bytes }, lane))
        throw failure('It is not connected.');
      const reply = await promise;
      if (reply.problem !== NO_PROBLEM) throw errorFromReply(reply);
      return reply.bytes;
    } finally {
      clearTimeout(timer);
      this.#pending.delete(`${id} ${to}`);
    }
  }

  receive(from: NodeId, message: CallMessage): void {
    if (message.t === 'reply') return this.#pending.get(`${message.id} ${from}`)?.(message);
    const reply = (problem: string, bytes: Uint8Array): void =>
      void this.#deps.send(from, { t: 'reply', id: message.id, problem, bytes }, 'bulk');
    this.#handle(from, message.topic, message.bytes).then(
      (bytes) => reply(NO_PROBLEM, bytes),
      (thrown: unknown) => reply(this.#errorForPeer(thrown).message, EMPTY),
    );
  }

  async #handle(from: NodeId, topic: string, bytes: Uint8Array): Promise<Uint8Array> {
    const { handler, prospective = false } = this.#handlers.get(topic) ?? {};
    if (!prospective && !this.#deps.isMember(from)) throw failure('It does not count this node as a member.');
    if (handler === undefined) throw failure(`${UNKNOWN_TOPIC} ${topic}.`);
    const active = this.#active.get(from) ?? 0;
    if (active >= MAX_ACTIVE) throw failure('It is handling too many calls of this node.');
    this.#active.set(from, active + 1);
    try {
      return await handler(bytes, from);
    } finally {
      this.#active.set(from, this.#active.get(from)! - 1);
    }
  }
}

/** Creates the calls of a node. */
export function peerCallsOf(
  node: { readonly isMember: boolean; readonly epoch: Epoch; readonly peers: readonly PeerState[] },
  links: () => Links,
): PeerCalls {
  return new PeerCalls({
    isMember: (id) => node.isMember && node.epoch.members.some((member) => member.id === id),
    isConnected: (id) => node.peers.some((peer) => peer.id === id && peer.connected),
    send: (to, message, lane) => links().send(to, message, lane),
    congestion: () => links().congestion,
  });
}

/** The failure of a call whose topic the peer does not serve. */
export class UnknownTopicError extends HyperSyncError {}

/** Converts a failed reply to an error. Released peers send only a text, so only its wording shows an unknown topic. */
function errorFromReply({ problem }: Reply): HyperSyncError {
  const message = problem.slice(0, MAX_PROBLEM_LENGTH);
  return problem.startsWith(UNKNOWN_TOPIC) ? new UnknownTopicError(codes.connectionLost, message) : failure(message);
}

const failure = (message: string): HyperSyncError => new HyperSyncError(codes.connectionLost, message);
