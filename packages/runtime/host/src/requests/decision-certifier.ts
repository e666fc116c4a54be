import { codes, HyperSyncError } from '@hypersync/base';
import { attestedStatement, encodeAttestations, WeightTable } from '@hypersync/consensus-kit';
import { AbiReader, AbiWriter, type NodeId, type Position } from '@hypersync/interface';
import { withDeadline } from '@hypersync/network';
import { isCommand, Store, unpackWrites, wasDecided, type OperationId } from '@hypersync/state';
import { outcomeOf } from '../driver/outcome-listener.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import { canAuthorize, faultModelOf } from '../epoch/fault-model.ts';
import { kindOf } from '../epoch-kinds/kind-of.ts';
import type { PeerCalls } from './peer-calls.ts';

const TOPIC = 'attesting decisions';
/** The longest wait for the mechanism, or for one round of signatures. */
const STEP_MS = 4000;
const RETRY_MS = 100;

/** A write that has been decided and applied. */
export interface DecidedWrite extends OperationId {
  readonly value: Uint8Array;
}

/** A certificate, with the member of the epoch that it belongs to and the position of its log entry. */
export interface Certified {
  readonly member: EpochMember;
  readonly position: Position;
  readonly certificate: Uint8Array;
}

/** The parts of a node that the certifier uses. */
export interface CertifyingNode {
  readonly member: EpochMember;
  readonly isMember: boolean;
  readonly ended: HyperSyncError | null;
  readonly peerCalls: Pick<PeerCalls, 'call' | 'serve'>;
  until(condition: () => boolean, timeoutMs: number): Promise<boolean>;
}

/** Whether `propose` returns certificates in a member's epoch. */
export function promisesCertificates({ descriptor, genesis }: EpochMember): boolean {
  const { faults, authentication } = descriptor;
  const signs = authentication === 'signed' && genesis.epoch.config['authentication'] !== 'channel';
  return signs && kindOf(descriptor).hasLog && faults.model === 'byzantine';
}

/**
 * Certifies a write for which the mechanism has left no certificate on this member, by collecting the signatures of
 * members that know its decision. Each member finds the decision by retrying the write. A Byzantine mechanism
 * recognizes a retry by its session and its value, even after a snapshot. If it does not, it decides the write again,
 * which has no effect.
 */
export class DecisionCertifier {
  readonly #node: CertifyingNode;

  constructor(node: CertifyingNode) {
    this.#node = node;
    node.peerCalls.serve(TOPIC, (bytes) => this.#attest(bytes));
  }

  get #member(): EpochMember | null {
    return this.#node.isMember && this.#node.ended === null ? this.#node.member : null;
  }

  /**
   * Returns a certificate of the current epoch. Returns null if the cluster no longer issues any or has forgotten the
   * write.
   *
   * @param until The deadline, in `performance.now()` time.
   * @throws HS-2017 if the deadline passes, or the node stops.
   */
  async certify(write: DecidedWrite, until: number): Promise<Certified | null> {
    for (let member = this.#member; member !== null && performance.now() < until; member = this.#member) {
      const { state } = member;
      if (!promisesCertificates(member) || (state.complete && !wasDecided(state, write))) return null;
      const certified = await withDeadline(this.#certifyIn(member, write), until - performance.now(), () => null);
      if (certified !== null) return certified;
      await this.#node.until(() => this.#member !== member, RETRY_MS);
    }
    throw new HyperSyncError(
      codes.requestTimeout,
      'The write has been decided, but too few members have signed its certificate in time.',
      { hint: 'Retry it with the same session or idempotency key. It is not applied again.' },
    );
  }

  /** Returns null if the write is not confirmed in this member's epoch, or no certificate could be collected. */
  async #certifyIn(member: EpochMember, write: DecidedWrite): Promise<Certified | null> {
    const position = await this.#confirm(member, write);
    if (position === null) return null;
    const own = member.certificateOf(position.index);
    const certificate = own.length > 0 ? own : await this.#collect(member, write);
    return certificate === null ? null : { member, position, certificate };
  }

  /** Returns the position at which the member's epoch has decided the write, or null if it cannot tell in time. */
  async #confirm(member: EpochMember, write: DecidedWrite): Promise<Position<'total-order'> | null> {
    const { state } = member;
    const { id, sequence, value } = write;
    if (!(await this.#node.until(() => state.complete && wasDecided(state, write), STEP_MS))) return null;
    const retried = outcomeOf((listener) => member.driver.propose(listener, { kind: 'append', value }, id, sequence));
    const outcome = await withDeadline(retried, STEP_MS, () => null);
    if (outcome?.kind !== 'committed' || outcome.position.class !== 'total-order') return null;
    const { position } = outcome;
    return (await this.#node.until(() => state.logIndex >= position.index, STEP_MS)) ? position : null;
  }

  /**
   * Returns the signatures of members with more than a third of the voting weight, or null if too few sign in time.
   * While more can arrive, it also waits for a third of the recorded weight, which older verifiers demand.
   */
  async #collect(member: EpochMember, write: DecidedWrite): Promise<Uint8Array | null> {
    const {
      self,
      descriptor,
      genesis: { epoch },
      deps: { keys },
    } = member;
    const members = new WeightTable(epoch.members);
    const statement = attestedStatement(epoch.number, members, write.value);
    const request = encodeRequest(epoch.number, write);
    const signatures = new Map<NodeId, Uint8Array>();
    const isEnough = (): boolean => canAuthorize(faultModelOf(descriptor, epoch), [...signatures.keys()]);
    const { promise: collected, resolve: finish } = Promise.withResolvers<void>();
    const ask = async (id: NodeId): Promise<void> => {
      const signature = await (id === self
        ? keys.sign(self, statement)
        : this.#node.peerCalls.call(id, TOPIC, request));
      if (await keys.verify(id, statement, signature)) signatures.set(id, signature);
      if (isEnough() && members.hasOneThird(signatures.keys())) finish();
    };
    void Promise.allSettled(members.ids.map(ask)).then(() => finish());
    await withDeadline(collected, STEP_MS, () => undefined);
    return isEnough() ? encodeAttestations(signatures) : null;
  }

  async #attest(request: Uint8Array): Promise<Uint8Array> {
    const reader = new AbiReader(request, true);
    const epoch = reader.uint();
    const write = { id: reader.uint(), sequence: reader.uint(), value: reader.bytes() };
    reader.end();
    const member = this.#member;
    const isEligible = member?.genesis.epoch.number === epoch && promisesCertificates(member) && isPlain(member, write);
    if (!isEligible || (await this.#confirm(member, write)) === null)
      throw new HyperSyncError(codes.operationRejected, 'It does not know that decision.');
    const members = new WeightTable(member.genesis.epoch.members);
    return member.deps.keys.sign(member.self, attestedStatement(epoch, members, write.value));
  }
}

/**
 * Whether a member may retry this write for a peer. A store command can count as the vote of the member that proposes
 * it, so commands and packed entries are refused.
 */
function isPlain({ state }: EpochMember, { id, sequence, value }: DecidedWrite): boolean {
  const entry = { session: id, sequence, value };
  return !(state.machine instanceof Store && isCommand(value)) && unpackWrites(entry) === null;
}

function encodeRequest(epoch: number, { id, sequence, value }: DecidedWrite): Uint8Array {
  const writer = new AbiWriter(Number.MAX_SAFE_INTEGER, value.length + 64);
  for (const count of [epoch, id, sequence]) writer.uint(count);
  writer.bytes(value);
  return writer.written();
}
