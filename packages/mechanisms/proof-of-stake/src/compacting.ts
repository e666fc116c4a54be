import { coveredBy, invariant, type CompactionMessage, type Snapshot } from '@hypersync/consensus-kit';
import { Snapshots } from '@hypersync/consensus-kit/replica';
import { makeCheckpoint } from './chain/attestation.ts';
import { decodeChainState, encodeChainState, type ChainState } from './chain/chain-state.ts';
import { advanceFinality, convict } from './finality.ts';
import { encodeMessage } from './messages.ts';
import type { Savepoint, State } from './state.ts';
import { advance, applyBlock } from './chain/transition.ts';
import { BlockTree } from './tree.ts';
import { mayInstall, noteInstalled } from './weak-subjectivity.ts';

/** A Gasper snapshot holds the `ChainState` after its last block. */
class GasperSnapshots extends Snapshots<State, Savepoint> {
  protected readonly mechanism = 'proof-of-stake';

  protected encodeMessage(s: State, message: CompactionMessage): Uint8Array {
    return encodeMessage({ t: 'compaction', message }, s.setup.shape);
  }

  protected replay(s: State, start: Savepoint, index: number): Pick<Snapshot, 'place' | 'chain' | 'ledger'> {
    const ledger = start.ledger.clone();
    let chain = start.state;
    const log = s.log.filter(({ signed }) => signed.block.slot > start.state.slot);
    for (const { signed } of coveredBy(index, ledger, log)) {
      for (const bundle of signed.block.bundles) ledger.apply(bundle);
      const next = applyBlock(chain, signed.block, s.rules);
      invariant(next.kind === 'valid', 'the finalized chain can be replayed', { slot: signed.block.slot });
      chain = next.state;
    }
    return { place: placeOf(chain.slot), chain: encodeChainState(chain, s.setup.table), ledger };
  }

  protected decode(s: State, { place, chain, ledger }: Snapshot): Savepoint | null {
    const state = decodeChainState(chain, s.rules);
    return state !== null && placeOf(state.slot) === place ? { ledger: ledger.clone(), state } : null;
  }

  protected mayInstall(s: State, { state }: Savepoint): boolean {
    if (state.slot <= s.tree.root.slot) return false;
    if (mayInstall(s, state)) return true;
    s.refused++;
    return false;
  }

  protected restartAt(s: State, { state }: Savepoint): void {
    startAt(s, state);
    for (const [member, verdict] of state.slashed) convict(s, member, verdict, new Uint8Array(0));
  }

  protected truncate(s: State, { state }: Savepoint, encoded: Uint8Array): void {
    s.log = s.log.filter(({ signed }) => signed.block.slot > state.slot);
    s.logKeys = new Set(s.log.map(({ signed }) => signed.block.key));
    s.persistWithoutSync(s.setup.journal.checkpoint(state.slot, encoded));
  }

  protected onInstalled(s: State, { state }: Savepoint): void {
    noteInstalled(s, state);
    s.wanted.clear();
    s.pruneRequests();
    advanceFinality(s);
  }
}

/** Takes, sends, installs and restores the snapshots of every replica. */
export const snapshots = new GasperSnapshots();

/** Converts a slot to a snapshot's `place`, which cannot be negative although the slot of the genesis is -1. */
export function placeOf(slot: number): number {
  return slot + 1;
}

/** Restarts the block tree and the fork choice at a finalized block. */
export function startAt(s: State, state: ChainState): void {
  const { slotsPerEpoch } = s.setup.config;
  const epoch = Math.ceil(Math.max(0, state.slot) / slotsPerEpoch);
  const checkpoint = makeCheckpoint(epoch, state.root);
  s.tree = new BlockTree(state);
  s.fork.restart(checkpoint, advance(state, epoch * slotsPerEpoch, s.rules).stakes);
}
