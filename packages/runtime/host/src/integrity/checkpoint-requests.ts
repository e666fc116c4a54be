import { CHECKPOINT_REQUEST } from '@hypersync/kv-model';
import { Application } from '@hypersync/state';
import { CheckpointSnapshots } from '../member/checkpoint-snapshots.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import { currentMember, isStateLoaded, pause, type IntegrityContext } from './context.ts';

/** How long a command may stay outside of any checkpoint, unless checkpoints take more than their share of the time. */
const UNSAVED_MS = 4000;
/** With this share, a state that takes 1.5 s to save is still compared within ten seconds of a command. */
const TIME_SHARE = 0.25;
const FOLLOWER_DELAY_MS = 1500;
/** A node that stops asks for a checkpoint only if the last one has held up the members for less than this. */
const CHEAP_MS = 250;
const POLL_MS = 5;

/**
 * Has the members save an application's state soon after its commands, for two reasons:
 *
 * - The members compare their checkpoints. That finds a difference which the results hide, at the cost of one snapshot
 *   for each member, where a comparison of digests takes one for each pair of members.
 * - A restart replays the commands since the last checkpoint. If most members restart with changed code, or with code
 *   that reads the clock, that replay gives other results than the clients got, and no comparison shows it.
 */
export class CheckpointRequests {
  readonly #context: IntegrityContext;
  readonly #isInDoubt: () => boolean;
  #session: number | null = null;
  #sequence = 0;
  #isAsking = false;

  constructor(context: IntegrityContext, isInDoubt: () => boolean) {
    this.#context = context;
    this.#isInDoubt = isInDoubt;
  }

  askIfDue(): void {
    const unsaved = this.#unsaved();
    if (unsaved === null || this.#isAsking) return;
    const { member, snapshots } = unsaved;
    // The others ask only if the leader does not.
    const delayMs = member.driver.lastStatus?.leader === member.self ? 0 : FOLLOWER_DELAY_MS;
    if (snapshots.unsavedMs! <= delayMs + Math.max(UNSAVED_MS, snapshots.costMs / TIME_SHARE)) return;
    // A checkpoint compacts the log. A member whose transfer takes longer than the interval would find the entries
    // after its checkpoint gone, and start again for ever. Such a member counts as failed, and then as behind.
    const { members } = this.#context.epochs().health.judge();
    if (!members.some(({ state }) => state === 'behind' || state === 'failed')) this.ask(member);
  }

  /** Saves the state before the node stops, if that is quick. */
  async saveWithin(timeoutMs: number): Promise<void> {
    const unsaved = this.#unsaved();
    if (unsaved === null || unsaved.snapshots.costMs > CHEAP_MS) return;
    const { member } = unsaved;
    const { epochs, signal } = this.#context;
    const position = { epoch: member.genesis.epoch.number, index: member.state.logIndex };
    const isSaved = (): boolean =>
      epochs().state.checkpoints.some(({ epoch, index }) => epoch === position.epoch && index > position.index);
    this.ask(member);
    for (const until = performance.now() + timeoutMs; !isSaved() && performance.now() < until;)
      if (!(await pause(POLL_MS, signal))) return;
  }

  /** Proposes the entry after which all members take a checkpoint. */
  ask({ driver, deps }: EpochMember): void {
    this.#isAsking = true;
    const listener = { resolve: (): void => void (this.#isAsking = false) };
    // Adding 1 avoids `NO_SESSION_ID`.
    this.#session ??= deps.seed() + 1;
    driver.propose(listener, { kind: 'append', value: CHECKPOINT_REQUEST }, this.#session, ++this.#sequence);
  }

  /** Returns the running member if it has commands that no checkpoint includes, and could have one taken. */
  #unsaved(): { readonly member: EpochMember; readonly snapshots: CheckpointSnapshots } | null {
    const member = currentMember(this.#context);
    if (member === null || !isStateLoaded(this.#context) || this.#isInDoubt()) return null;
    const { snapshots, state, driver, sealed } = member;
    const canAsk =
      state.machine instanceof Application && state.machine.rules.hasKeys && driver.lastStatus?.ready === true;
    const isUnsaved = snapshots instanceof CheckpointSnapshots && snapshots.unsavedMs !== null;
    return canAsk && isUnsaved && !sealed && driver.ended === null ? { member, snapshots } : null;
  }
}
