/**
 * @file Ends an epoch whose feature version this release does not serve. No member can convert its data alone, because
 * the tail of the log is undecided and differs between members. So the members vote by the old rules on a last change,
 * which raises the version.
 */
import { codes, errorFrom, fromUtf8, HyperSyncError, toUtf8 } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { OLDEST_SERVED_VERSION } from '@hypersync/kv-model';
import type { Epoch } from '../epoch/epoch.ts';
import { featureVersionOf, isOldEpoch } from '../epoch/old-rules.ts';
import type { Node } from '../node/node.ts';
import { UnknownTopicError } from '../requests/peer-calls.ts';
import { isAsker, repeatInStep } from '../service/own-changes.ts';

/** A member that answers on this topic runs this release. It answers why its last attempt has failed, if it has. */
const TOPIC = 'end-old-epoch';
const MAX_PROBLEM_LENGTH = 1000;
/** Members that start together are absent at first, so an obstacle is logged only after this many checks. */
const LOG_AFTER = 10;
const CHECKS = { firstMs: 500, maxMs: 8000 } as const;

/** What is known of one member. `problem` says why it is absent or why its last attempt has failed, or is empty. */
interface Answer {
  readonly id: NodeId;
  readonly kind: 'upgraded' | 'not-upgraded' | 'absent';
  readonly problem: string;
}

/**
 * Raises the feature version once every member runs this release and has saved a backup. Until then, it keeps the
 * node's status up to date with what the members wait for. The only other change that it allows is one of the
 * members, which raises the version too.
 */
export class Raise implements Disposable {
  readonly #node: Node;
  readonly #saveBackup: () => Promise<string>;
  readonly #opened = new DisposableStack();
  #backup: Promise<void> = Promise.resolve();
  /** Whether `#backup` has succeeded or is under way, and no member can have taken a write since. */
  #hasBackup = false;
  /** Why this member's last request for the raise has failed; empty if none has. */
  #problem = '';
  #obstacle: { readonly text: string | null; checks: number } = { text: null, checks: 0 };

  /** @param saveBackup Resolves to the place of the backup. */
  constructor(node: Node, saveBackup: () => Promise<string>) {
    this.#node = node;
    this.#saveBackup = saveBackup;
    // A member that has left the old epoch keeps answering, so that a slower one does not take it for an older release.
    this.#opened.defer(node.peerCalls.serve(TOPIC, async () => toUtf8(this.#problem.toWellFormed())));
    this.#opened.defer(node.epochChecks.add((next) => this.#prepare(next)));
    this.#opened.use(repeatInStep(CHECKS, () => this.#attempt()));
  }

  [Symbol.dispose](): void {
    this.#opened.dispose();
  }

  /** Asks for the raise if nothing stands in its way. Resolves to false if that request fails. */
  async #attempt(): Promise<boolean> {
    const node = this.#node;
    if (!node.isInOldEpoch || node.ended !== null) return true;
    const { mechanism, number: fromEpoch, members } = node.epoch;
    const answers = await this.#ask(members);
    const awaited = this.#describeAwaited(answers);
    this.#report(awaited ?? describeFailure(answers));
    if (awaited !== null || !isAsker(node)) return true;
    try {
      await node.migration.start({ mechanism, featureVersion: OLDEST_SERVED_VERSION }, { fromEpoch });
      return true;
    } catch (thrown) {
      this.#problem = errorFrom(thrown).message.slice(0, MAX_PROBLEM_LENGTH);
      this.#report(describeFailure([{ id: node.id, kind: 'upgraded', problem: this.#problem }]));
      return false;
    }
  }

  /** Shows in the node's status what stands in the way of the raise, if anything does, and logs a lasting obstacle. */
  #report(obstacle: string | null): void {
    const node = this.#node;
    if (!node.isInOldEpoch || node.ended !== null) return;
    node.reportRaise(obstacle ?? 'The members are saving their backups and raising the version.');
    if (obstacle !== this.#obstacle.text) this.#obstacle = { text: obstacle, checks: 0 };
    if (obstacle !== null && ++this.#obstacle.checks === LOG_AFTER)
      node.emit({
        type: 'readiness',
        node: node.id,
        reason: { kind: 'waiting', message: node.oldEpochError().message },
      });
  }

  /** This member's preflight check, for a request of any member. */
  async #prepare(next: Epoch): Promise<void> {
    const node = this.#node;
    if (!node.isInOldEpoch || !next.members.some(({ id }) => id === node.id)) return;
    const { epoch } = node;
    if (isOldEpoch(next) || next.mechanism !== epoch.mechanism)
      throw new HyperSyncError(
        codes.migrationNotPossible,
        `At feature version ${featureVersionOf(epoch)}, only the raise and a change of members are possible, on a node of this release.`,
      );
    // A new member has no data to save, and checks by itself that it can enter the next epoch.
    const staying = epoch.members.filter(({ id, publicKey }) =>
      next.members.some((member) => member.id === id && member.publicKey === publicKey),
    );
    const awaited = this.#describeAwaited(await this.#ask(staying));
    if (awaited !== null) throw new HyperSyncError(codes.migrationNotPossible, awaited);
    // A large backup outlasts the preflight, and a later attempt then finds it done.
    if (!this.#hasBackup) this.#backup = this.#saveAfter(this.#backup);
    await this.#backup;
  }

  /** Saves a backup once the previous one, which uses the same folder, has ended. */
  async #saveAfter(previous: Promise<void>): Promise<void> {
    this.#hasBackup = true;
    await Promise.allSettled([previous]);
    try {
      this.#node.emit({ type: 'backup-saved', node: this.#node.id, directory: await this.#saveBackup() });
    } catch (thrown) {
      this.#hasBackup = false;
      throw thrown;
    }
  }

  async #ask(members: Epoch['members']): Promise<readonly Answer[]> {
    const answers = await Promise.all(members.map(({ id }) => this.#askOne(id)));
    // A member of an earlier release takes writes, which a backup from before would lack.
    if (answers.some(({ kind }) => kind === 'not-upgraded')) this.#hasBackup = false;
    return answers;
  }

  async #askOne(id: NodeId): Promise<Answer> {
    const { id: self, peerCalls, health } = this.#node;
    if (id === self) return { id, kind: 'upgraded', problem: this.#problem };
    const { state, problem, versions } = health.members.find((member) => member.id === id) ?? {};
    if (state === 'unreachable' || state === 'failed') return { id, kind: 'absent', problem: problem ?? '' };
    try {
      const reply = await peerCalls.call(id, TOPIC, new Uint8Array());
      return { id, kind: 'upgraded', problem: fromUtf8(reply).slice(0, MAX_PROBLEM_LENGTH) };
    } catch (thrown) {
      // Release 0.1.0 answers no call, and reports no versions.
      const isOlder = thrown instanceof UnknownTopicError || versions === null;
      return { id, kind: isOlder ? 'not-upgraded' : 'absent', problem: 'it does not answer' };
    }
  }

  /** Says which members the raise waits for, and what to do about them. Returns null if it waits for none. */
  #describeAwaited(answers: readonly Answer[]): string | null {
    const older = answers.filter(({ kind }) => kind === 'not-upgraded').map(({ id }) => `"${id}"`);
    const absent = answers.filter(({ kind }) => kind === 'absent');
    const sentences = older.length > 0 ? [`The members wait for the upgrade of ${older.join(', ')}.`] : [];
    if (absent.length > 0) {
      const named = absent.map(({ id, problem }) => `"${id}" (${problem})`).join(', ');
      const remedy =
        this.#node.health.reason?.kind === 'no-quorum'
          ? 'see "Disaster recovery" in the manual'
          : `replace each with hypersync members replace, or run hypersync members remove ${absent.map(({ id }) => id).join(' ')}`;
      sentences.push(
        `The members wait for ${named} to run this release and take part. Only if that is impossible, ${remedy}.`,
      );
    }
    return sentences.length === 0 ? null : sentences.join(' ');
  }
}

/** Says why a member's last request for the raise has failed. Returns null if none has. */
function describeFailure(answers: readonly Answer[]): string | null {
  const failed = answers.find((one) => one.kind === 'upgraded' && one.problem !== '');
  if (failed === undefined) return null;
  return `The last attempt of "${failed.id}" has failed, and will be repeated: ${failed.problem}`;
}
