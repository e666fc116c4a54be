import { codes, errorFrom, HyperSyncError, sha256Hex, toUtf8 } from '@hypersync/base';
import {
  AbiReader,
  AbiWriter,
  NO_SESSION_ID,
  readVector,
  writeVector,
  type NodeId,
  type VersionVector,
} from '@hypersync/interface';
import { outcomeOf } from '../driver/outcome-listener.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import { frontierOf, includesWrites } from '../epoch/lineage.ts';
import { currentMember, pause, type IntegrityContext } from './context.ts';
import type { Round } from './digest-exchange.ts';

/**
 * The call that asks a member for its frontier and digest. The request is a flag that makes the member hold back its
 * clients' writes for `HOLD_MS`.
 */
const TOPIC = 'replica-digest';
const HOLD_MS = 500;
const RETRY_MS = 100;
/**
 * The attempts during which clients may still write. Members that keep accepting writes never have the same writes, so
 * later attempts hold the writes back.
 */
const FREE_ATTEMPTS = 3;
/** For how long the later attempts go on. */
const MAX_HOLD_MS = 3_000;
const DIGEST_BYTES = 32;

interface Replica {
  readonly epoch: number;
  readonly frontier: VersionVector;
  readonly digest: string;
}

type ComparedReplicas = Pick<Round, 'digests' | 'problems'>;

/** Whether a member's mechanism can report a digest of its own state. */
export function hasReplicaDigest({ descriptor }: EpochMember): boolean {
  return descriptor.capabilities.continues !== undefined;
}

/** Compares the states of members under causal or eventual consistency, once they have the same writes. */
export class ReplicaComparison {
  readonly #context: IntegrityContext;

  constructor(context: IntegrityContext) {
    this.#context = context;
    context.calls.serve(TOPIC, async (request) => encodeReplica(await this.#readOwn(request[0] === 1)));
  }

  /**
   * Reads the members' digests until all members that answer have the same writes, or the time is up. Returns the
   * digests of the members that have every known write, and a problem for each other member.
   */
  async compare({ genesis: { epoch } }: EpochMember): Promise<ComparedReplicas> {
    const problems = new Map<NodeId, string>();
    let until = Number.POSITIVE_INFINITY;
    for (let attempt = 0; ; attempt++) {
      if (attempt === FREE_ATTEMPTS) until = performance.now() + MAX_HOLD_MS;
      const ids = epoch.members.map(({ id }) => id).filter((id) => !problems.has(id));
      const replicas = await this.#readAll(ids, attempt >= FREE_ATTEMPTS, problems);
      const hasAll = (own: Replica): boolean =>
        own.epoch === epoch.number && replicas.values().every(({ frontier }) => includesWrites(own.frontier, frontier));
      const isFinal = replicas.values().every(hasAll) || performance.now() >= until;
      if (!isFinal && (await pause(RETRY_MS, this.#context.signal))) continue;

      const digests = new Map<NodeId, string>();
      for (const [id, replica] of replicas) {
        if (hasAll(replica)) digests.set(id, replica.digest);
        else problems.set(id, 'It has not caught up with the writes of the others.');
      }
      return { digests, problems };
    }
  }

  /** Reads the replica of each member. Adds the members that do not answer to `problems`. */
  async #readAll(ids: readonly NodeId[], holds: boolean, problems: Map<NodeId, string>): Promise<Map<NodeId, Replica>> {
    const { self, calls } = this.#context;
    const read = async (id: NodeId): Promise<Replica> =>
      id === self ? this.#readOwn(holds) : decodeReplica(await calls.call(id, TOPIC, Uint8Array.of(Number(holds))));
    const replicas = new Map<NodeId, Replica>();
    for (const [i, answer] of (await Promise.allSettled(ids.map(read))).entries()) {
      if (answer.status === 'fulfilled') replicas.set(ids[i]!, answer.value);
      else problems.set(ids[i]!, errorFrom(answer.reason).message);
    }
    return replicas;
  }

  async #readOwn(holds: boolean): Promise<Replica> {
    const member = currentMember(this.#context);
    if (member === null || !hasReplicaDigest(member)) throw unavailable();
    const held = holds ? member.fence?.hold() : undefined;
    const input = { request: { type: 'digest' }, session: NO_SESSION_ID, sequence: 0 } as const;
    const outcome = await outcomeOf((listener) => member.driver.request(listener, input));
    if (held !== undefined) setTimeout(() => held[Symbol.dispose](), HOLD_MS).unref();
    if (outcome.kind !== 'result' || outcome.result.type !== 'digest') throw unavailable();

    const digest = sha256Hex(toUtf8(outcome.result.digest));
    return { epoch: member.genesis.epoch.number, frontier: frontierOf(outcome.position) ?? {}, digest };
  }
}

function unavailable(): HyperSyncError {
  return new HyperSyncError(codes.nodeNotRunning, 'Its mechanism is not running, or is still fetching the state.');
}

function encodeReplica({ epoch, frontier, digest }: Replica): Uint8Array {
  const writer = new AbiWriter(Number.MAX_SAFE_INTEGER, 256);
  writer.uint(epoch);
  writeVector(writer, frontier);
  writer.bytes(Buffer.from(digest, 'hex'));
  return writer.written();
}

function decodeReplica(bytes: Uint8Array): Replica {
  const reader = new AbiReader(bytes, false);
  return {
    epoch: reader.uint(),
    frontier: readVector(reader),
    digest: Buffer.from(reader.bytes()).toString('hex', 0, DIGEST_BYTES),
  };
}
