import { ByteWriter, coveredBy, hashKey, type CompactionMessage, type Snapshot } from '@hypersync/consensus-kit';
import { Snapshots } from '@hypersync/consensus-kit/replica';
import { verifyPendingEvidence } from '@hypersync/governance';
import { tipOf } from './block.ts';
import { finalizeChain } from './finalizing.ts';
import { WITHOUT_SYNC } from './journal.ts';
import { encodeMessage } from './messages.ts';
import { makeGuard, type Savepoint, type State } from './state.ts';
import { enterIteration } from './voting.ts';

const HASH_BYTES = 32;

/** In a Simplex snapshot, the chain's state is the hash of the finalized tip, followed by the committed accusations. */
class SimplexSnapshots extends Snapshots<State, Savepoint> {
  protected readonly mechanism = 'simple-bft';

  protected encodeMessage(s: State, message: CompactionMessage): Uint8Array {
    return encodeMessage({ t: 'compaction', message }, s.setup.table);
  }

  protected replay(s: State, start: Savepoint, index: number): Pick<Snapshot, 'place' | 'chain' | 'ledger'> {
    const ledger = start.ledger.clone();
    const guard = makeGuard(s.setup);
    guard.restoreDecided(start.decided);
    let { tip } = start;
    for (const { block } of coveredBy(index, ledger, s.chain.log.slice(s.chain.firstAbove(tip.height)))) {
      for (const bundle of block.bundles) {
        for (const { operation, result } of ledger.apply(bundle))
          if (result === 'accused') guard.decide(s.now, ledger.index, bundle.origin, operation.value);
      }
      tip = tipOf(block);
    }
    const chain = new ByteWriter(64).raw(tip.hash).raw(guard.encodeDecided()).finish();
    return { place: tip.height, chain, ledger };
  }

  protected decode(_s: State, { place, chain, ledger }: Snapshot): Savepoint {
    const hash = chain.slice(0, HASH_BYTES);
    return {
      ledger: ledger.clone(),
      tip: { height: place, hash, key: hashKey(hash) },
      decided: chain.slice(HASH_BYTES),
    };
  }

  protected mayInstall(s: State, { tip }: Savepoint): boolean {
    return tip.height > s.chain.tip.height;
  }

  protected restartAt(s: State, { tip }: Savepoint): void {
    s.chain.reset(tip);
  }

  protected truncate(s: State, { tip }: Savepoint, encoded: Uint8Array): void {
    s.chain.trim(tip.height);
    s.fx.persist(s.setup.journal.checkpoint(tip.height, encoded), WITHOUT_SYNC);
  }

  protected onInstalled(s: State, { tip: { height } }: Savepoint): void {
    if (height >= s.iteration) enterIteration(s, height + 1);
    s.ballots.forgetUpTo(height);
    s.votes.forgetUpTo(height);
    s.unverified.forgetUpTo(height);
    verifyPendingEvidence(s);
    finalizeChain(s);
  }
}

/** Takes, sends, installs and restores the snapshots of every replica. */
export const snapshots = new SimplexSnapshots();
