/** @file The calls between members during an upgrade. None passes through the log, so they work under any mechanism. */
import { randomInt } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { codes, errorFrom } from '@hypersync/base';
import { isSelector, shape, type Selector } from '@hypersync/base/updater';
import type { NodeId } from '@hypersync/interface';
import type { PeerCalls } from '../requests/peer-calls.ts';
import type { UpgradeMember } from './member.ts';
import { isReport } from './part.ts';
import { isAnswer, type Answer } from './plan.ts';

const REPORTS = 'upgrades';
const QUESTIONS = 'upgrade plans';
/** An answer can take longer than a call may, so the caller repeats its question. */
const POLL_MS = 2000;
const MAX_POLLS = 35;
const MAX_OPEN_QUESTIONS = 16;

interface Question {
  readonly id: number;
  readonly selector: Selector;
}

const isQuestion = shape.record<Question>({ id: shape.count, selector: isSelector });
const isReply = shape.record<{ answer: Answer | null }>({ answer: shape.nullable(isAnswer) });

export interface ExchangeDeps {
  readonly calls: Pick<PeerCalls, 'call' | 'serve'>;
  readonly member: UpgradeMember;
  /** Returns this member's answer. It never rejects. */
  readonly answer: (selector: Selector) => Promise<Answer>;
}

/** Exchanges reports with the other members, and asks them what their hosts would install. */
export class UpgradeExchange implements Disposable {
  readonly #deps: ExchangeDeps;
  readonly #served = new DisposableStack();
  readonly #open = new Map<string, Promise<Answer>>();

  constructor(deps: ExchangeDeps) {
    this.#deps = deps;
    const onReport = async (bytes: Uint8Array, from: NodeId): Promise<Uint8Array> => {
      await this.#receiveReport(from, bytes);
      return shape.encode(deps.member.report());
    };
    this.#served.defer(deps.calls.serve(REPORTS, onReport));
    this.#served.defer(deps.calls.serve(QUESTIONS, (bytes, from) => this.#onQuestion(from, bytes)));
  }

  /** Exchanges reports with a peer. A peer that is down or runs an older release is skipped. */
  async sync(peer: NodeId): Promise<void> {
    const { calls, member } = this.#deps;
    try {
      await this.#receiveReport(peer, await calls.call(peer, REPORTS, shape.encode(member.report())));
    } catch (thrown) {
      if (errorFrom(thrown).code !== codes.connectionLost) throw thrown;
    }
  }

  /** Asks a peer what its host would install. A failure becomes the answer's problem. */
  async ask(peer: NodeId, selector: Selector): Promise<Answer> {
    const question = shape.encode({ id: randomInt(2 ** 47), selector });
    const unanswered = (problem: string): Answer => ({ offer: null, running: null, problem });
    try {
      for (let poll = 0; poll < MAX_POLLS; poll++) {
        const reply = shape.decode(await this.#deps.calls.call(peer, QUESTIONS, question), isReply);
        if (reply === null) return unanswered('Its answer is malformed.');
        if (reply.answer !== null) return reply.answer;
      }
      return unanswered('It did not answer in time.');
    } catch (thrown) {
      return unanswered(shape.clip(errorFrom(thrown).message));
    }
  }

  [Symbol.dispose](): void {
    this.#served.dispose();
  }

  async #receiveReport(from: NodeId, bytes: Uint8Array): Promise<void> {
    const report = shape.decode(bytes, isReport);
    if (report !== null) await this.#deps.member.receive(from, report);
  }

  async #onQuestion(from: NodeId, bytes: Uint8Array): Promise<Uint8Array> {
    const question = shape.decode(bytes, isQuestion);
    if (question === null) return shape.encode({});
    const key = `${question.id} ${from}`;
    if (!this.#open.has(key) && this.#open.size < MAX_OPEN_QUESTIONS) {
      const answering = this.#deps.answer(question.selector);
      this.#open.set(key, answering);
      void answering.then(() => delay(POLL_MS, null, { ref: false })).then(() => this.#open.delete(key));
    }
    const pending = delay(POLL_MS, null, { ref: false });
    return shape.encode({ answer: await Promise.race([this.#open.get(key) ?? pending, pending]) });
  }
}
