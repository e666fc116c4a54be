import { attacker } from '@hypersync/testkit/consensus';
import type { SignedBlock } from '../src/chain/block.ts';
import { decodeMessage, encodeMessage } from '../src/messages.ts';
import { makeSetup } from '../src/state.ts';

/**
 * A Byzantine proposer whose blocks carry other members' bundles with invalid signatures. The block root does not cover
 * those signatures, so validators must verify them, or they would serve the block to nodes that sync later.
 */
export const corrupting = attacker('corrupting', ({ init }) => {
  const { shape } = makeSetup(init, new Map());
  const corrupted = ({ block, signature }: SignedBlock): SignedBlock => {
    const bundles = block.bundles.map((bundle) => ({ ...bundle, signature: bundle.signature.map((byte) => byte ^ 1) }));
    return { block: { ...block, bundles }, signature };
  };
  return {
    effects(effects) {
      const send = effects.send.map((one) => {
        const message = decodeMessage(one.bytes, shape);
        if (message?.t === 'block')
          return { ...one, bytes: encodeMessage({ ...message, signed: corrupted(message.signed) }, shape) };
        if (message?.t === 'blocks')
          return { ...one, bytes: encodeMessage({ ...message, blocks: message.blocks.map(corrupted) }, shape) };
        return one;
      });
      return { ...effects, send };
    },
  };
});
