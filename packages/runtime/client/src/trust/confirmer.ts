import { bytesEqual, codes, HyperSyncError, toUtf8, type Random } from '@hypersync/base';
import { endOfTurn } from '@hypersync/base/event-loop';
import { decodeAttestation, decodeReceipt, exceedsOneThird, rootOf, statementOf } from '@hypersync/interface/receipt';
import type { Receipt } from '@hypersync/interface/receipt';
import { boundOperationOf, haveSameCounter } from '@hypersync/kv-model';
import { sha256, signersOf } from '@hypersync/kv-model/attestation';
import { MAX_CLAIMS, MAX_CLAIMS_BYTES, verdictContent, type Claim, type Verdict } from '@hypersync/kv-model/claims';
import { isClosed } from '../retry.ts';
import type { ClusterTrust } from './fault-model.ts';
import type { Connection } from './routes.ts';

interface Queued {
  readonly json: string;
  readonly settled: PromiseWithResolvers<boolean>;
}

/** The roots whose signatures have been verified. The receipts of one root arrive together. */
const ROOTS_KEPT = 64;

/** Verifies the members' signatures on what one member has answered. */
export class Confirmer {
  readonly #trust: ClusterTrust;
  readonly #queues = new Map<Connection, Queued[]>();
  readonly #roots = new Map<string, { readonly bytes: Uint8Array; readonly epoch: number }>();
  readonly #prefix: string;
  #nonces = 0;

  constructor(trust: ClusterTrust, random: Random) {
    this.#trust = trust;
    this.#prefix = Buffer.from(random.bytes(16)).toString('base64url');
  }

  /** Returns a text that no earlier request has had. */
  nonce(): string {
    return `${this.#prefix}${this.#nonces++}`;
  }

  /**
   * Resolves to whether members with more than a third of the weight confirm a claim. The claims of one turn of the
   * event loop share their signatures. It also resolves to false if the cluster has left the Byzantine fault model.
   *
   * @throws HS-2215 if the route's member does not deliver valid verdicts.
   */
  confirms(route: Connection, claim: Claim): Promise<boolean> {
    const queued = { json: JSON.stringify(claim), settled: Promise.withResolvers<boolean>() };
    const queue = this.#queues.getOrInsertComputed(route, () => []);
    if (queue.push(queued) === 1) void endOfTurn().then(() => this.#flush(route, queue));
    return queued.settled.promise;
  }

  /**
   * Returns a receipt and the epoch in which it was signed, if it is valid and belongs to this operation of the client.
   *
   * @param digests The digests that the request may have.
   */
  receiptOf(
    bytes: Uint8Array,
    session: { readonly id: number; readonly sequence: number },
    digests: readonly string[],
  ): (Receipt & { readonly epoch: number }) | null {
    const receipt = decodeReceipt(bytes);
    const root = receipt && rootOf(sha256, receipt);
    if (receipt === null || root === null || this.#trust.view === null) return null;
    const { applied } = receipt;
    const { id, sequence } = boundOperationOf(this.#trust.view.client, session.id, session.sequence);
    if (applied.session !== id || !haveSameCounter(applied.sequence, sequence)) return null;
    if (!digests.includes(base64(applied.digest))) return null;
    if (receipt.request !== null && !bytesEqual(sha256(receipt.request), applied.digest)) return null;

    const known = this.#roots.get(base64(root));
    if (known !== undefined && bytesEqual(known.bytes, receipt.attestation)) return { ...receipt, epoch: known.epoch };
    const attestation = decodeAttestation(receipt.attestation);
    if (attestation === null || !this.#trust.accepts(attestation, statementOf('receipt', attestation, root), true)) {
      this.#trust.reconsider();
      return null;
    }
    if (this.#roots.size >= ROOTS_KEPT) this.#roots.delete(this.#roots.keys().next().value!);
    this.#roots.set(base64(root), { bytes: receipt.attestation.slice(), epoch: attestation.epoch });
    return { ...receipt, epoch: attestation.epoch };
  }

  #flush(route: Connection, queue: Queued[]): void {
    this.#queues.delete(route);
    while (queue.length > 0) {
      // A character takes at most three bytes, and a quarter is left for the rest of the request.
      let room = MAX_CLAIMS_BYTES / 4;
      const tooMany = queue.findIndex(({ json }, i) => i >= MAX_CLAIMS || ((room -= json.length) < 0 && i > 0));
      const batch = queue.splice(0, tooMany < 0 ? queue.length : tooMany);
      this.#ask(route, batch).then(
        (confirmed) => batch.forEach(({ settled }, i) => settled.resolve(confirmed(i))),
        (error: unknown) => batch.forEach(({ settled }) => settled.reject(error)),
      );
    }
  }

  async #ask(route: Connection, batch: readonly Queued[]): Promise<(index: number) => boolean> {
    const client = JSON.stringify(this.#trust.view?.client ?? '');
    const claims = toUtf8(
      `{"client":${client},"nonce":"${this.nonce()}","claims":[${batch.map(({ json }) => json).join()}]}`,
    );
    let cause: unknown;
    try {
      const confirmed = this.#judge(claims, await route.confirm(claims));
      if (confirmed !== null) return confirmed;
    } catch (thrown) {
      if (isClosed(thrown)) throw thrown;
      cause = thrown;
    }
    this.#trust.reconsider();
    throw unconfirmed(cause);
  }

  /** Returns null unless members with more than a third of the weight have signed the verdicts. */
  #judge(claims: Uint8Array, verdicts: readonly Verdict[]): ((index: number) => boolean) | null {
    const signed = verdicts.flatMap((verdict) => {
      const attestation = decodeAttestation(verdict.attestation);
      return attestation === null || attestation.record.cluster !== this.#trust.view?.record.cluster
        ? []
        : [{ ...verdict, attestation }];
    });
    const statementFor = ({ attestation, ...verdict }: (typeof signed)[number]): Uint8Array =>
      statementOf('verdicts', attestation, verdictContent(claims, verdict));
    const accepted = signed.filter((one) => this.#trust.accepts(one.attestation, statementFor(one), one.isByzantine));
    if (accepted.some(({ isByzantine }) => !isByzantine)) return () => false;
    if (accepted.length === signed.length && signed.length > 0)
      return (i) => signed.some(({ confirms }) => confirms[i] === 1);

    // Members with different verdicts can still agree on a claim, so their signatures count one by one.
    const members = this.#trust.view?.record.members ?? [];
    const agreeing = signed.map((one) => ({ ...one, signers: signersOf(members, one.attestation, statementFor(one)) }));
    const isBackedBy = (groups: typeof agreeing): boolean =>
      exceedsOneThird(members, ({ id }) => groups.some(({ signers }) => signers.has(id)));
    return isBackedBy(agreeing) ? (i) => isBackedBy(agreeing.filter(({ confirms }) => confirms[i] === 1)) : null;
  }
}

export const base64 = (bytes: Uint8Array): string =>
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('base64');

/** Creates the error for an answer that the other members do not confirm. The call is retried at another member. */
export function unconfirmed(cause?: unknown): HyperSyncError {
  const reason = cause instanceof Error ? ` ${cause.message}` : '';
  return new HyperSyncError(codes.repliesDisagree, `Too few members have confirmed the answer.${reason}`, {
    cause,
    details: { retryable: true, sent: true },
  });
}
