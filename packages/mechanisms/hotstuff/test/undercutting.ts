import type { ConsensusMechanism, Effects, Guarantee } from '@hypersync/interface';
import { ByteReader, ByteWriter } from '@hypersync/consensus-kit';
import { attacker, type Attack, type AttackContext } from '@hypersync/testkit/consensus';
import { genesisQc, makeBlock, type Block } from '../src/chain/block.ts';
import { decodeStatement, encodeStatement, type QuorumCertificate, type Statement } from '../src/chain/certificate.ts';
import { mergeConfig } from '../src/config.ts';
import { decodeMessage, encodeMessage, type Message } from '../src/messages.ts';
import { voteFor } from '../src/safety.ts';
import { makeShape } from '../src/state.ts';

/**
 * A Byzantine leader that, after a timeout, builds on the last committed block and ignores the certified ones above it.
 * A partitioned member may have committed one of those. The TC rule (two-chain) or the lock (three-chain) must stop
 * honest members from following.
 */
export const undercutting = attacker('undercutting', <G extends Guarantee>({ init }: AttackContext<G>): Attack<G> => {
  const shape = makeShape(init);
  const { chainLength } = mergeConfig(init.config);
  const { table, genesis } = shape;
  /** By the block that they certify. */
  const qcs = new Map([[genesis.key, genesisQc(genesis)]]);
  let fork: Block | null = null;

  /** What it proposes in place of an honest block; null where it would need a TC and has none. */
  const forkIn = (round: number, inner: ConsensusMechanism<G>): Block | null => {
    const { committedId, committedHeight, highQcRound } = inner.status().detail;
    const qc = qcs.get(String(committedId));
    if (qc === undefined || highQcRound === round - 1 || highQcRound === qc.round) return null;
    const height = Number(committedHeight) + 1;
    return makeBlock({ round, height, author: init.self, qc, bundleIds: [], evidence: [] });
  };

  const lieOf = (truth: Statement): Statement => {
    if (fork === null || truth.round !== fork.round || truth.kind === 'timeout') return truth;
    return truth.kind === 'vote' ? { kind: 'vote', ...voteFor(fork, chainLength) } : { ...truth, id: fork.id };
  };

  const output = (message: Message): Message => {
    if (fork === null) return message;
    const vote = voteFor(fork, chainLength);
    if (message.t === 'proposal' && message.block.round === fork.round) return { ...message, block: fork };
    if (message.t === 'vote' && message.vote.round === fork.round) return { ...message, vote };
    if (message.t !== 'timeout' || message.vote?.vote.round !== fork.round) return message;
    return { ...message, vote: { ...message.vote, vote } };
  };

  return {
    inputs(inputs) {
      for (const input of inputs) {
        const message = input.t === 'message' ? decodeMessage(input.bytes, shape) : null;
        for (const qc of message === null ? [] : certificatesIn(message)) qcs.set(qc.key, qc);
      }
      return inputs;
    },
    effects(effects: Effects<G>, _now, inner) {
      for (const request of effects.crypto) {
        const truth = request.op === 'sign' ? decodeStatement(unwrap(request.message).payload) : null;
        if (truth?.kind === 'proposal') fork = forkIn(truth.round, inner);
      }
      const crypto = effects.crypto.map((request) => {
        if (request.op !== 'sign') return request;
        const { domain, epoch, payload } = unwrap(request.message);
        const truth = decodeStatement(payload);
        if (truth === null) return request;
        const lie = encodeStatement(lieOf(truth));
        return { ...request, message: new ByteWriter().string(domain).varint(epoch).bytes(lie).finish() };
      });
      const send = effects.send.map((one) => {
        const truth = fork === null ? null : decodeMessage(one.bytes, shape);
        const lie = truth === null ? null : output(truth);
        return lie === null || lie === truth ? one : { ...one, bytes: encodeMessage(lie, table) };
      });
      return { ...effects, crypto, send };
    },
  };
});

function certificatesIn(message: Message): readonly QuorumCertificate[] {
  if (message.t === 'proposal') return [message.block.qc];
  return message.t === 'timeout' || message.t === 'sync' ? [message.highQc] : [];
}

/** What the authenticator signs: domain, epoch, payload. */
function unwrap(message: Uint8Array): {
  readonly domain: string;
  readonly epoch: number;
  readonly payload: Uint8Array;
} {
  const reader = new ByteReader(message);
  return { domain: reader.string(200), epoch: reader.varint(), payload: reader.bytes(message.length) };
}
