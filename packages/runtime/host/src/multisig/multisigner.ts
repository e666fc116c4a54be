import type { KeyObject } from 'node:crypto';
import { join } from 'node:path';
import { bytesEqual, codes, errorFrom, HyperSyncError, isHyperSyncError, type ErrorCode } from '@hypersync/base';
import { pathExists } from '@hypersync/base/platform';
import { multiSignatureDriver, type MultiSignatureDriver } from '../driver/multi-signatures.ts';
import type { Genesis } from '../epoch/epoch.ts';
import { faultModelOf, votingMembers } from '../epoch/fault-model.ts';
import { threatOf } from '../epoch/threat.ts';
import type { Node } from '../node/node.ts';
import { describeEpoch } from '../runner/genesis.ts';
import type { MultiSignatureProblem } from '../telemetry/multisig-status.ts';
import { digestOf, managerFor, statementText, thresholdOf, type Certified, type MemberKeys } from './certificate.ts';
import { fileNameOf, saveCertificate, saveMembers } from './certificate-files.ts';
import { Collector, type Issued } from './collector.ts';
import { membersFileProblem, mismatchProblem, missingKeysProblem, tooFewProblem } from './problems.ts';
import { RecordedKeys } from './recorded-keys.ts';

/**
 * A signature covers the members' weights, so each set of weights has its own topic.
 */
const TOPICS = { voting: 'multi-signatures with voting weights', recorded: 'multi-signatures' } as const;
type Weights = keyof typeof TOPICS;

const TICK_MS = 250;
/** Own signatures kept for members that ask late. The cache also bounds the signing that a member can cause. */
const SIGNATURES_KEPT = 32;
const STALL_MS = 10_000;

interface OwnSignature {
  readonly certified: Certified;
  readonly message: Uint8Array;
  readonly signature: Promise<Uint8Array>;
}

interface Collection {
  readonly collector: Collector;
  /**
   * Collects with the recorded weights, if those differ from the voting weights and a member refuses to sign with the
   * voting weights.
   */
  readonly fallback: Collector | null;
  readonly keys: MemberKeys;
  readonly startedAt: number;
}

export interface MultiSignerOptions {
  /** Where the certificates are stored. */
  readonly directory: string;
  /** This member's ML-DSA-87 key. */
  readonly privateKey: KeyObject;
  /**
   * Returns the members' keys. It is called for each statement, so that a new member needs no restart. A key in the
   * cluster's record takes precedence.
   */
  readonly keys: () => MemberKeys;
  readonly onIssued: (issued: Issued, path: string) => void;
  /** Called when certification fails for another reason than it last did. It is tried again. */
  readonly onError: (error: HyperSyncError) => void;
  /** How long signatures may be missing before the node reports that certificates have stopped. @default 10000 */
  readonly stallMs?: number;
}

/**
 * Certifies a node's epochs and checkpoints with ML-DSA-87 multi-signatures. Each member signs only statements that
 * match its own state, and collects certificates for itself. Decisions never wait for it.
 */
export class MultiSigner {
  readonly #node: Node;
  readonly #options: MultiSignerOptions;
  readonly #driver: MultiSignatureDriver;
  readonly #recorded: RecordedKeys;
  readonly #signatures = new Map<string, OwnSignature>();
  /** The collections in progress, by file name. */
  readonly #collections = new Map<string, Collection>();
  readonly #status: { stopped: MultiSignatureProblem | null; readonly surplusKeys: readonly string[] };
  readonly #stallMs: number;
  readonly #stopServing: readonly (() => void)[];
  readonly #timer: NodeJS.Timeout;
  #epoch: { readonly genesis: Genesis; readonly certified: Certified } | null = null;
  #tick: Promise<void> | null = null;
  /** Since when a certificate has been outstanding without any being completed. It spans epochs. */
  #waitingSince: number | null = null;
  #lastLogged: string | null = null;

  constructor(node: Node, options: MultiSignerOptions) {
    this.#node = node;
    this.#options = options;
    this.#stallMs = options.stallMs ?? STALL_MS;
    this.#driver = multiSignatureDriver(options.privateKey);
    this.#recorded = new RecordedKeys(node, join(options.directory, 'keys'), this.#driver.publicKey);
    this.#stopServing = (['voting', 'recorded'] as const).map((weights) =>
      node.peerCalls.serve(TOPICS[weights], (statement) => this.#sign(statement, weights)),
    );
    const findSurplusKeys = (): readonly string[] => this.#findSurplusKeys();
    this.#status = {
      stopped: null,
      get surplusKeys() {
        return findSurplusKeys();
      },
    };
    node.multiSignatures = this.#status;
    node.receipts.mlDsa = {
      sign: async (message) => this.#driver.sign(message),
      verify: async (signer, message, signature) =>
        this.#driver.verify({
          id: 0,
          signer,
          publicKey: this.#keys().get(signer) ?? new Uint8Array(),
          message,
          signature,
        }),
    };
    this.#timer = setInterval(() => {
      this.#tick ??= this.#advance()
        .catch((thrown: unknown) => {
          const { code, message, hint } = errorFrom(thrown);
          this.#stop(code, { reason: 'failed', message, hint });
        })
        .finally(() => (this.#tick = null));
    }, TICK_MS).unref();
  }

  /** Stops signing and collecting, and removes the signer from the node's status. Another can be started afterwards. */
  async close(): Promise<void> {
    clearInterval(this.#timer);
    if (this.#node.multiSignatures === this.#status) {
      for (const stop of this.#stopServing) stop();
      this.#recorded[Symbol.dispose]();
      this.#node.multiSignatures = this.#node.receipts.mlDsa = null;
    }
    await this.#tick;
  }

  #keys(): MemberKeys {
    return this.#recorded.applyTo(this.#options.keys());
  }

  #findSurplusKeys(): readonly string[] {
    if (!this.#node.isMember || this.#node.ended !== null) return [];
    // Where hosts join by invitation, nobody maintains the file, and auditors use the members file that is stored with
    // each epoch.
    if (this.#node.epoch.credentials !== undefined) return [];
    const members = new Set(this.#node.epoch.members.map(({ id }) => id));
    try {
      const listed = [...this.#options.keys().keys()];
      return thresholdOf(listed.length) > thresholdOf(members.size) ? listed.filter((id) => !members.has(id)) : [];
    } catch (thrown) {
      // An unusable file is reported when a certificate needs it.
      if (isHyperSyncError(thrown)) return [];
      throw thrown;
    }
  }

  /** Replaces the recorded weights in a statement of the current epoch. Returns null if that changes nothing. */
  #withVotingWeights(certified: Certified): Certified | null {
    const { descriptor, genesis } = this.#node.member;
    const voters = votingMembers(faultModelOf(descriptor, genesis.epoch));
    if (voters === genesis.epoch.members) return null;
    return { ...certified, members: voters.map(({ id, weight }) => ({ id, weight })) };
  }

  /**
   * Returns what this member can attest now, with the recorded weights: its epoch, and then its recent checkpoints of
   * that epoch.
   */
  #statements(): readonly Certified[] {
    const { member, checkpoints } = this.#node;
    const { genesis } = member;
    if (this.#epoch?.genesis !== genesis) {
      const { recordDigest: record, digest: beginning } = describeEpoch(member).epoch;
      const members = genesis.epoch.members.map(({ id, weight }) => ({ id, weight }));
      const statement = { type: 'epoch', epoch: genesis.epoch.number, record, beginning } as const;
      this.#epoch = { genesis, certified: { statement, threatLevel: threatOf(genesis).level, members } };
    }
    const { certified } = this.#epoch;
    const own = checkpoints.filter(({ epoch }) => epoch === genesis.epoch.number);
    const statements = own.map(
      ({ epoch, index, head }) => ({ type: 'checkpoint', epoch, index, head: head.hash }) as const,
    );
    return [certified, ...statements.map((statement) => ({ ...certified, statement }))];
  }

  #findStatement(text: string, weights: Weights): Certified | undefined {
    const found = this.#statements().find((one) => statementText(one) === text);
    return found === undefined || weights === 'recorded' ? found : (this.#withVotingWeights(found) ?? found);
  }

  async #sign(request: Uint8Array, weights: Weights): Promise<Uint8Array> {
    const text = Buffer.from(request).toString();
    const key = `${weights} ${text}`;
    const known = this.#signatures.get(key);
    const certified = known?.certified ?? this.#findStatement(text, weights);
    if (certified === undefined)
      throw new HyperSyncError(codes.invalidMultiSignature, 'The statement does not match the state of this member.');
    // The message covers the members' keys, so a corrected members file needs a new signature.
    const message = managerFor(certified.members, this.#keys()).bytesToSign(digestOf(certified));
    if (known !== undefined && bytesEqual(known.message, message)) return known.signature;
    const signature = Promise.resolve(this.#driver.sign(message));
    this.#signatures.set(key, { certified, message, signature });
    if (this.#signatures.size > SIGNATURES_KEPT) this.#signatures.delete(this.#signatures.keys().next().value!);
    return signature;
  }

  async #advance(): Promise<void> {
    if (!this.#node.isMember || this.#node.ended !== null) return;
    const { directory, onIssued } = this.#options;
    const { member } = this.#node;
    const missing = await this.#recorded.obtain(member.genesis.epoch);
    if (!this.#node.isMember || this.#node.member !== member) return;
    if (missing.length > 0) return this.#awaitKeys(missing);
    const statements = new Map(this.#statements().map((one) => [fileNameOf(one.statement), one]));
    for (const name of this.#collections.keys()) if (!statements.has(name)) this.#collections.delete(name);
    for (const [name, certified] of statements) {
      // The epoch can end while a certificate is being stored.
      if (!this.#node.isMember || this.#node.member !== member) return;
      if (pathExists(join(directory, name))) continue;
      const collection = this.#collectionFor(name, certified);
      if (collection === null) return;
      const { collector, fallback } = collection;
      const issued = collector.finish() ?? fallback?.finish() ?? null;
      if (collector.rejected.length > 0)
        this.#log(codes.invalidMemberKeys, mismatchProblem(collector.rejected).message);
      if (issued === null) {
        if (collector.refusals.size > 0) void fallback?.request();
        void collector.request();
        continue;
      }
      this.#collections.delete(name);
      if (certified.statement.type === 'epoch') await saveMembers(directory, issued.certificate, collection.keys);
      onIssued(issued, await saveCertificate(directory, issued.certificate));
      this.#resume();
    }
    // The others may have dropped an old checkpoint, so only the epoch and the newest checkpoint must be certified.
    const names = [...statements.keys()];
    this.#judge(this.#collections.get(names[0]!) ?? this.#collections.get(names.at(-1)!));
  }

  /** Returns the collection for a statement, or null if the members file does not allow one. */
  #collectionFor(name: string, certified: Certified): Collection | null {
    const running = this.#collections.get(name);
    const now = performance.now();
    // A collector does not ask again for a signature that it has rejected, but the keys may have been corrected.
    if (running !== undefined && (running.collector.rejected.length === 0 || now - running.startedAt < this.#stallMs))
      return running;
    try {
      const keys = this.#keys();
      const recorded = this.#createCollector(certified, keys, 'recorded');
      const reweighed = this.#withVotingWeights(certified);
      const collection =
        reweighed === null
          ? { collector: recorded, fallback: null, keys, startedAt: now }
          : { collector: this.#createCollector(reweighed, keys, 'voting'), fallback: recorded, keys, startedAt: now };
      this.#collections.set(name, collection);
      return collection;
    } catch (thrown) {
      if (!isHyperSyncError(thrown)) throw thrown;
      this.#stop(thrown.code, membersFileProblem(thrown));
      return null;
    }
  }

  #createCollector(certified: Certified, keys: MemberKeys, weights: Weights): Collector {
    const { id, peerCalls, record } = this.#node;
    return new Collector(certified, keys, {
      ask: (member, statement) =>
        member === id ? this.#sign(statement, weights) : peerCalls.call(member, TOPICS[weights], statement),
      stats: record.multiSignatures,
      now: () => performance.now(),
    });
  }

  #awaitKeys(members: readonly string[]): void {
    this.#waitingSince ??= performance.now();
    if (performance.now() - this.#waitingSince >= this.#stallMs)
      this.#stop(codes.invalidMemberKeys, missingKeysProblem(members));
  }

  /** Reports a stop if a certificate is outstanding, and none has been completed for a while. */
  #judge(outstanding: Collection | undefined): void {
    if (outstanding === undefined) return this.#resume();
    const now = performance.now();
    this.#waitingSince ??= now;
    const { rejected, refusals } = outstanding.collector;
    // A collection that has just begun has no answers yet, and leaves the last reason in place.
    const mayHaveAnswers = now - outstanding.startedAt >= 2 * TICK_MS;
    if (now - this.#waitingSince < this.#stallMs || !mayHaveAnswers) return;
    if (rejected.length > 0) this.#stop(codes.invalidMemberKeys, mismatchProblem(rejected));
    else if (refusals.size > 0) this.#stop(codes.connectionLost, tooFewProblem(refusals));
  }

  #stop(code: ErrorCode, problem: MultiSignatureProblem): void {
    this.#status.stopped = problem;
    this.#log(code, problem.message);
  }

  #resume(): void {
    if (this.#status.stopped !== null) this.#lastLogged = null;
    this.#status.stopped = null;
    this.#waitingSince = null;
  }

  #log(code: ErrorCode, message: string): void {
    if (message !== this.#lastLogged) this.#options.onError(new HyperSyncError(code, message));
    this.#lastLogged = message;
  }
}
