import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import { AbiReader, AbiWriter, type NodeId } from '@hypersync/interface';
import type { EpochMember } from '../member/epoch-member.ts';
import { faultModelOf, majorityClaim } from '../epoch/fault-model.ts';
import { FINDING_KINDS, type Finding } from '../epoch/node-event.ts';
import type { Comparison } from './comparison.ts';
import { currentMember, pause, type IntegrityContext } from './context.ts';
import type { Round } from './digest-exchange.ts';
import { totalOf } from './findings.ts';
import { hasReplicaDigest, ReplicaComparison } from './replica-comparison.ts';
import type { Scrubber } from './scrubber.ts';

const onCallFailed = bestEffortErrorHandler('Asking a member to compare its state');

/**
 * The call that has a member verify its files. The request is a flag that starts a new verification. The reply is empty
 * while the verification is running.
 */
const VERIFY_TOPIC = 'verify-files';
/**
 * Asks a member to compare its state with that of the others. The member decides for itself whether its state differs.
 */
const COMPARE_TOPIC = 'compare-state';

/** How long one call waits for the verification. It is below the timeout of calls between members. */
const POLL_MS = 3000;
/** How long a verification waits for the repair of what it has found. */
const REPAIR_MS = 10_000;
const READY_POLL_MS = 50;
const MAX_LISTED = 32;
const MAX_TEXT_LENGTH = 1000;

/** The result of checking one member. */
export interface MemberCheck {
  readonly id: NodeId;
  /**
   * - `agrees`: no member that was compared has another state, or a majority has this one.
   * - `differs`: a majority has another state.
   * - `disputed`: another member has another state, and neither has a majority.
   * - `unknown`: its state could not be compared.
   * - `not-compared`: under this mechanism, the members need not have the same state.
   */
  readonly state: 'agrees' | 'differs' | 'disputed' | 'unknown' | 'not-compared';
  /** The SHA-256 of its state, in hex; null if it is not known. */
  readonly digest: string | null;
  /** The damage that the member has not repaired. */
  readonly damage: readonly Finding[];
  /** The number of findings that the member repaired during the check. */
  readonly repaired: number;
  /** Why its files could not be verified or its state could not be compared; otherwise null. */
  readonly problem: string | null;
}

/** The result of checking all members. */
export interface ClusterCheck {
  /** Whether every member was checked, has intact files, and agrees with the others. */
  readonly isSound: boolean;
  readonly epoch: number;
  /** The mechanism's index of the log entry after which the states were compared; null without total order. */
  readonly logIndex: number | null;
  readonly members: readonly MemberCheck[];
}

type Verification = Pick<MemberCheck, 'damage' | 'repaired' | 'problem'>;

/** Has every member verify its files, and then compares their states. */
export class ClusterChecker {
  readonly #context: IntegrityContext;
  readonly #scrubber: Scrubber;
  readonly #comparison: Comparison;
  readonly #replicas: ReplicaComparison;
  /** The last verification that each member has asked for, and whether it is still running. */
  readonly #verifications = new Map<NodeId, { readonly result: Promise<Verification>; isRunning: boolean }>();
  readonly #comparingFor = new Set<NodeId>();

  constructor(context: IntegrityContext, scrubber: Scrubber, comparison: Comparison) {
    this.#context = context;
    this.#scrubber = scrubber;
    this.#comparison = comparison;
    this.#replicas = new ReplicaComparison(context);
    context.calls.serve(VERIFY_TOPIC, async (request, from) => {
      const result = await this.#pollOwn(from, request[0] === 1);
      return result === null ? new Uint8Array() : encodeVerification(result);
    });
    context.calls.serve(COMPARE_TOPIC, async (_request, from) => {
      await this.#compareFor(from);
      return new Uint8Array();
    });
  }

  async check(timeoutMs: number): Promise<ClusterCheck> {
    const { epochs, calls, self } = this.#context;
    const deadline = performance.now() + timeoutMs;
    const asked = epochs().member.genesis.epoch.members.map(
      async ({ id }) => [id, await this.#verify(id, deadline)] as const,
    );
    const verifications = new Map(await Promise.all(asked));
    const { member } = epochs();
    const logRound = member.kind.hasLog ? await this.#comparison.compareDigests(member, { waitsForAll: true }) : null;
    const round = hasReplicaDigest(member) ? await this.#replicas.compare(member) : logRound;
    const members = member.genesis.epoch.members.map(({ id }): MemberCheck => {
      const verification = verifications.get(id) ?? { damage: [], repaired: 0, problem: 'It joined during the check.' };
      const problem = verification.problem ?? round?.problems.get(id) ?? null;
      return {
        id,
        state: stateOf(id, member, round),
        digest: round?.digests.get(id) ?? null,
        ...verification,
        problem,
      };
    });
    // A member that does not get this call finds the difference at its own next comparison.
    for (const { id, state } of members)
      if (logRound !== null && id !== self && (state === 'differs' || state === 'disputed'))
        calls.call(id, COMPARE_TOPIC, new Uint8Array()).catch(onCallFailed);
    const isSound = members.every(
      ({ state, damage, problem }) =>
        (state === 'agrees' || state === 'not-compared') && damage.length === 0 && problem === null,
    );
    return { isSound, epoch: member.genesis.epoch.number, logIndex: logRound?.index ?? null, members };
  }

  async #verify(id: NodeId, deadline: number): Promise<Verification> {
    const { self, calls, signal } = this.#context;
    const poll = async (starts: boolean): Promise<Verification | null> =>
      id === self
        ? this.#pollOwn(self, starts)
        : decodeVerification(await calls.call(id, VERIFY_TOPIC, Uint8Array.of(Number(starts))));
    try {
      for (let starts = true; performance.now() < deadline && !signal.aborted; starts = false) {
        const result = await poll(starts);
        if (result !== null) return result;
      }
      return { damage: [], repaired: 0, problem: 'It did not finish verifying its files in time.' };
    } catch (thrown) {
      return { damage: [], repaired: 0, problem: errorFrom(thrown).message };
    }
  }

  /** Returns null if the verification is still running. */
  async #pollOwn(asker: NodeId, starts: boolean): Promise<Verification | null> {
    let verification = this.#verifications.get(asker);
    if (verification === undefined || (starts && !verification.isRunning)) {
      const started = { isRunning: true, result: this.#verifyOwn().finally(() => (started.isRunning = false)) };
      this.#verifications.set(asker, (verification = started));
    }
    const timeout = new AbortController();
    return Promise.race([verification.result, pause(POLL_MS, timeout.signal).then(() => null)]).finally(() =>
      timeout.abort(),
    );
  }

  async #verifyOwn(): Promise<Verification> {
    const { findings, epochs, signal } = this.#context;
    const before = totalOf(findings.repaired);
    await this.#scrubber.verify();
    const unrepaired = (): Finding[] => findings.open.filter(({ kind }) => kind !== 'dispute');
    await findings.changes.until(() => unrepaired().length === 0 || signal.aborted, REPAIR_MS);
    // A rebuilt index is reported before the mechanism has restarted and applied the log again.
    if (totalOf(findings.repaired) > before && unrepaired().length === 0) await this.#untilCaughtUp();
    const problem = epochs().ended?.message ?? null;
    return { damage: unrepaired().slice(0, MAX_LISTED), repaired: totalOf(findings.repaired) - before, problem };
  }

  async #untilCaughtUp(): Promise<void> {
    const { epochs, signal } = this.#context;
    const isWaiting = (): boolean => currentMember(this.#context) !== null && !epochs().health.judge().ready;
    for (let waitedMs = 0; waitedMs < REPAIR_MS && isWaiting(); waitedMs += READY_POLL_MS)
      if (!(await pause(READY_POLL_MS, signal))) return;
  }

  /** Compares the states at a peer's request. Its further requests are ignored until `POLL_MS` after the comparison. */
  async #compareFor(asker: NodeId): Promise<void> {
    const member = currentMember(this.#context);
    if (member === null || this.#comparingFor.has(asker)) return;
    this.#comparingFor.add(asker);
    try {
      await this.#comparison.compareDigests(member);
      await pause(POLL_MS, this.#context.signal);
    } finally {
      this.#comparingFor.delete(asker);
    }
  }
}

function stateOf(id: NodeId, member: EpochMember, round: Pick<Round, 'digests'> | null): MemberCheck['state'] {
  if (round === null) return 'not-compared';
  const own = round.digests.get(id);
  if (own === undefined) return 'unknown';
  const majority = majorityClaim(faultModelOf(member.descriptor, member.genesis.epoch), round.digests);
  if (majority !== null) return own === majority ? 'agrees' : 'differs';
  if (new Set(round.digests.values()).size > 1) return 'disputed';
  return round.digests.size > 1 ? 'agrees' : 'unknown';
}

function encodeVerification({ damage, repaired, problem }: Verification): Uint8Array {
  const writer = new AbiWriter(Number.MAX_SAFE_INTEGER, 256);
  writer.uint(repaired);
  writer.text(problem ?? '');
  writer.list(damage, (finding) => {
    for (const text of [finding.kind, finding.file ?? '', finding.problem]) writer.text(text);
  });
  return writer.written();
}

function decodeVerification(bytes: Uint8Array): Verification | null {
  if (bytes.length === 0) return null;
  const reader = new AbiReader(bytes, false);
  const text = (): string => reader.text().slice(0, MAX_TEXT_LENGTH);
  const finding = (): Finding => {
    const name = text();
    return { kind: FINDING_KINDS.find((kind) => kind === name) ?? 'file', file: text() || null, problem: text() };
  };
  try {
    return { repaired: reader.uint(), problem: text() || null, damage: reader.list(finding).slice(0, MAX_LISTED) };
  } catch (cause) {
    throw new HyperSyncError(codes.connectionLost, 'Its reply is malformed.', { cause });
  }
}
