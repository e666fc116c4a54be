import { coveredBy, type CompactionMessage, type Snapshot } from '@hypersync/consensus-kit';
import { Snapshots } from '@hypersync/consensus-kit/replica';
import { DecidedLog } from './decided-log.ts';
import { moveTo } from './rounds/deciding.ts';
import { encodeMessage } from './messages.ts';
import type { Savepoint, State } from './state.ts';

/** A Tendermint snapshot holds the `ChainState` after its last block. */
class TendermintSnapshots extends Snapshots<State, Savepoint> {
  protected readonly mechanism = 'tendermint';

  protected encodeMessage(s: State, message: CompactionMessage): Uint8Array {
    return encodeMessage({ t: 'compaction', message }, s.setup.table);
  }

  protected replay(s: State, start: Savepoint, index: number): Pick<Snapshot, 'place' | 'chain' | 'ledger'> {
    const ledger = start.ledger.clone();
    let { chain } = start;
    for (const { block } of coveredBy(index, ledger, s.log.after(chain.height))) {
      for (const bundle of block.bundles) ledger.apply(bundle);
      chain = chain.apply(block);
    }
    return { place: chain.height, chain: chain.encode(), ledger };
  }

  protected decode(s: State, snapshot: Snapshot): Savepoint | null {
    const chain = s.setup.genesis.decode(snapshot.chain);
    return chain?.height === snapshot.place ? { ledger: snapshot.ledger.clone(), chain } : null;
  }

  protected mayInstall(s: State, { chain }: Savepoint): boolean {
    return chain.height > s.chain.height;
  }

  protected restartAt(s: State, { chain }: Savepoint): void {
    s.log = new DecidedLog(chain.height);
    moveTo(s, chain);
  }

  protected truncate(s: State, { chain }: Savepoint, encoded: Uint8Array): void {
    s.log.trim(chain.height);
    s.fx.persist(s.setup.journal.checkpoint(chain.height, encoded), false);
  }

  protected onInstalled(s: State): void {
    s.past.clear();
  }
}

/** Takes, sends, installs and restores the snapshots of every replica. */
export const snapshots = new TendermintSnapshots();
