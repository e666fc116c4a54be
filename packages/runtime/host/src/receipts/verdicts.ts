import { codes, HyperSyncError, toUtf8 } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { encodeAttestation, statementOf, type MemberSignature } from '@hypersync/interface/receipt';
import type { LeaseActor } from '@hypersync/kv-model';
import { decodeClaims, verdictContent, type EpochView, type Verdict } from '@hypersync/kv-model/claims';
import { withDeadline } from '@hypersync/network';
import { featureVersionOf } from '../epoch/old-rules.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import { ClaimChecks, type CheckingNode } from './claim-checks.ts';
import type { Endorsements } from './endorsements.ts';
import { ANSWER_MS, catchUpFor, encodeQuestion, includesHonest, isQuorum, poll, runningMember } from './signers.ts';

const TOPIC = 'verdicts';
const ED25519_BYTES = 64;
/** Long enough for a linearizable read under proof-of-stake. */
const POLL_MS = 25_000;
const NOTHING = new Uint8Array();

/**
 * Has the members sign their verdicts on a client's claims. A client that reaches only this member can then confirm its
 * answers, because it verifies the signatures itself.
 */
export class Verdicts {
  readonly #node: CheckingNode;
  readonly #endorsements: Endorsements;
  readonly #checks: ClaimChecks;

  constructor(node: CheckingNode, endorsements: Endorsements) {
    this.#node = node;
    this.#endorsements = endorsements;
    this.#checks = new ClaimChecks(node);
    node.peerCalls.serve(TOPIC, (question) => this.#answer(question));
  }

  /** @throws HS-2020 if the node takes part in no epoch, or is still founding a Byzantine cluster. */
  viewFor(client: string): EpochView {
    const node = this.#node;
    const member = node.isMember && !node.member.state.keepsProvenance ? node.member : this.#requireMember();
    const { epoch } = member.genesis;
    const record = this.#endorsements.recordOf(member);
    const isByzantine = member.state.keepsProvenance;
    return { client, epoch: epoch.number, isByzantine, featureVersion: featureVersionOf(epoch), record };
  }

  /**
   * Collects verdicts until each claim is confirmed, or a quorum has answered. A quorum includes more than a third of
   * honest weight, so further answers would rarely change anything.
   *
   * @param claims Valid encoded claims, which the client is allowed to make.
   * @throws HS-2017 if too few members answer.
   */
  async collect(claims: Uint8Array, count: number, actor: LeaseActor | undefined): Promise<readonly Verdict[]> {
    const member = this.#requireMember();
    const signed = { epoch: member.genesis.epoch.number, record: this.#endorsements.recordOf(member) };
    const isByzantine = member.state.keepsProvenance;
    const question = encodeQuestion(member, (writer) => {
      writer.bytes(claims);
      writer.bytes(toUtf8(actor?.owner ?? ''));
    });
    const answers: { readonly confirms: Uint8Array; readonly signature: MemberSignature }[] = [];
    const answered: NodeId[] = [];
    const take = async (from: NodeId, answer: Uint8Array): Promise<boolean> => {
      const [ed25519, confirms] = [answer.subarray(0, ED25519_BYTES), answer.subarray(ED25519_BYTES)];
      const statement = statementOf('verdicts', signed, verdictContent(claims, { isByzantine, confirms }));
      if (
        confirms.length === count &&
        (from === member.self || (await member.deps.keys.verify(from, statement, ed25519)))
      )
        answers.push({ confirms, signature: { member: from, ed25519, mlDsa: NOTHING } });
      answered.push(from);
      const approving = answers.filter(({ confirms: all }) => !all.includes(0)).map((one) => one.signature.member);
      return includesHonest(signed.record, approving) || isQuorum(signed.record, answered);
    };
    const asked = {
      topic: TOPIC,
      question,
      until: performance.now() + POLL_MS,
      own: () => this.#answer(question),
      take,
    };
    if (!(await poll(this.#node, member, asked)))
      throw new HyperSyncError(codes.requestTimeout, 'Too few members have confirmed the answer in time.');
    const chain = await this.#endorsements.chainOf(member);
    const groups = Map.groupBy(answers, ({ confirms }) => confirms.join(''));
    return Array.from(groups.values(), (group) => ({
      isByzantine,
      confirms: group[0]!.confirms,
      attestation: encodeAttestation({ ...signed, chain, signatures: group.map(({ signature }) => signature) }),
    }));
  }

  stop(): void {
    this.#checks.stop();
  }

  #requireMember(): EpochMember {
    const member = runningMember(this.#node);
    if (member !== null) return member;
    throw this.#node.ended ?? new HyperSyncError(codes.nodeNotRunning, `Node "${this.#node.id}" is not a member yet.`);
  }

  /** Returns this member's signature, followed by its verdict. Under another fault model it confirms nothing. */
  async #answer(question: Uint8Array): Promise<Uint8Array> {
    const [member, reader] = await catchUpFor(this.#node, question);
    const [bytes, owner] = [reader.bytes(), reader.text()];
    const claims = decodeClaims(bytes);
    if (claims === null) return NOTHING;
    const isByzantine = member.state.keepsProvenance;
    const checked = isByzantine
      ? this.#checks.check(claims, owner === '' ? undefined : { owner })
      : Promise.resolve(new Uint8Array(claims.claims.length));
    const confirms = await withDeadline(checked, ANSWER_MS, () => null);
    // The checks read the node's current state, which must be that of the epoch in the statement.
    if (confirms === null || this.#node.member !== member)
      throw new HyperSyncError(codes.requestTimeout, 'It has not checked the claims yet.');
    const signed = { epoch: member.genesis.epoch.number, record: this.#endorsements.recordOf(member) };
    const statement = statementOf('verdicts', signed, verdictContent(bytes, { isByzantine, confirms }));
    return Buffer.concat([await member.deps.keys.sign(member.self, statement), confirms]);
  }
}
