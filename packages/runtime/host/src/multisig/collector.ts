import { errorFrom, toUtf8 } from '@hypersync/base';
import type { MultiSignatureManager, PartialSignature } from '@hypersync/governance';
import { verifyMlDsa } from '../driver/multi-signatures.ts';
import { confidenceOf, FALLBACK_MS, meets } from '../epoch/confidence.ts';
import type { Signatures } from '../telemetry/signatures.ts';
import { digestOf, managerFor, statementText, thresholdOf } from './certificate.ts';
import type { Attestation, Certified, MemberKeys, MultiSignatureCertificate } from './certificate.ts';

export interface CollectorDeps {
  /** Asks a member, which may be this one, to sign a statement. */
  readonly ask: (member: string, statement: Uint8Array) => Promise<Uint8Array>;
  readonly stats: Signatures;
  /** A monotonic clock, in ms. */
  readonly now: () => number;
}

/** A certificate that has just been completed. */
export interface Issued extends Attestation {
  readonly certificate: MultiSignatureCertificate;
}

/** Collects the members' signatures on one statement, over as many attempts as it takes. */
export class Collector {
  readonly #certified: Certified;
  readonly #deps: CollectorDeps;
  readonly #digest: Uint8Array;
  readonly #manager: MultiSignatureManager;
  readonly #accepted = new Map<string, PartialSignature>();
  /** The members that have a request in flight, or have answered. */
  readonly #asked = new Set<string>();
  readonly #rejected = new Set<string>();
  readonly #refusals = new Map<string, string>();
  #enoughSince: number | null = null;

  /** @throws HS-2680 if a member has no key. */
  constructor(certified: Certified, keys: MemberKeys, deps: CollectorDeps) {
    this.#certified = certified;
    this.#deps = deps;
    this.#digest = digestOf(certified);
    this.#manager = managerFor(certified.members, keys);
    this.#manager.openAggregation(this.#digest);
  }

  /** The members whose signature did not verify. */
  get rejected(): readonly string[] {
    return [...this.#rejected].sort();
  }

  /** For each member that has not signed, why its last request failed. */
  get refusals(): ReadonlyMap<string, string> {
    return this.#refusals;
  }

  /** Asks each member that has not signed yet, and resolves when those requests have ended. */
  async request(): Promise<void> {
    const missing = this.#certified.members.filter(({ id }) => !this.#asked.has(id));
    await Promise.all(missing.map(({ id }) => this.#requestFrom(id)));
  }

  /**
   * Returns the certificate once it has the confidence that the threat level demands, or two thirds after a timeout.
   * Otherwise it returns null. Do not call it again after it has returned one.
   */
  finish(): Issued | null {
    const { members, threatLevel } = this.#certified;
    const signers = [...this.#accepted.keys()].sort();
    const confidence = confidenceOf(members, signers);
    if (confidence === null || signers.length < thresholdOf(members.length)) return null;
    const now = this.#deps.now();
    this.#enoughSince ??= now;
    if (!meets(confidence, threatLevel) && now - this.#enoughSince < FALLBACK_MS) return null;
    // The manager would keep only the signers that two thirds need, which would lose the higher confidence.
    const partials = signers.map((signer) => this.#accepted.get(signer)!);
    const bytes = this.#manager.encodeAggregated({ ...this.#manager.finalizeAggregation(this.#digest)!, partials });
    this.#deps.stats.certified(now / 1000);
    const aggregate = Buffer.from(bytes).toString('base64');
    const certificate = { schemaVersion: 1, kind: 'multisig-certificate', ...this.#certified, aggregate } as const;
    return { certificate, signers, confidence };
  }

  async #requestFrom(signer: string): Promise<void> {
    const { ask, stats, now } = this.#deps;
    this.#asked.add(signer);
    // A signer that is unreachable or refuses can be asked again.
    const signature = await ask(signer, toUtf8(statementText(this.#certified))).catch((thrown: unknown) => {
      this.#refusals.set(signer, errorFrom(thrown).message);
      return null;
    });
    if (signature === null) return void this.#asked.delete(signer);
    this.#refusals.delete(signer);
    const check = this.#manager.addPartialSignature(this.#digest, { signer, signature });
    if (check === 'not-collecting') return;
    const began = now();
    const isValid = typeof check !== 'string' && (await verifyMlDsa(check));
    if (typeof check !== 'string') this.#manager.answerVerification(check.id, isValid);
    stats.checked(isValid, began / 1000, now() / 1000);
    if (isValid) this.#accepted.set(signer, { signer, signature });
    else this.#rejected.add(signer);
  }
}
