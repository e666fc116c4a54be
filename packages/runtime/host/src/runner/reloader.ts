import { codes, HyperSyncError } from '@hypersync/base';
import { Application } from '@hypersync/state';
import type { NodeStorage } from '../datadir/node-storage.ts';
import { CheckpointSnapshots } from '../member/checkpoint-snapshots.ts';
import { encodeGenesis, type Epoch, type Genesis } from '../epoch/epoch.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import { cleanUpOnError } from '../primitives/clean-up-on-error.ts';
import type { NodeState } from './node-state.ts';

export interface ReloaderDeps {
  readonly state: NodeState;
  readonly storage: Pick<NodeStorage, 'begin'>;
  /** Creates a member from the stored state, without running it. */
  readonly load: (genesis: Genesis) => Promise<EpochMember>;
}

/** Replaces a member whose state cannot be used with one that starts from the disk, as after a restart. */
export class Reloader {
  readonly #deps: ReloaderDeps;
  /** The peers' genesis of the current epoch, until a member has started from it. */
  #corrected: Genesis | null = null;

  constructor(deps: ReloaderDeps) {
    this.#deps = deps;
  }

  isNeededFor({ snapshots, state, kind }: EpochMember): boolean {
    const canReload = snapshots instanceof CheckpointSnapshots || (kind.hasLog && state.machine instanceof Application);
    return this.#deps.state.needsReload && (canReload || this.#corrected !== null);
  }

  /**
   * Ends a member and returns its successor, which is not running yet. Returns null if the old member was retired
   * meanwhile.
   */
  async reload(old: EpochMember): Promise<EpochMember | null> {
    const { state, load } = this.#deps;
    await old.end(reloadingError(old));
    const genesis = this.#corrected?.epoch.number === old.genesis.epoch.number ? this.#corrected : old.genesis;
    const member = await cleanUpOnError(load(genesis), async () => state.invalidate());
    this.#corrected = null;
    if (!old.isRetired) return member;
    await member.retire(reloadingError(old));
    return null;
  }

  /** Stores the peers' record of the first epoch, in which the member has not voted. The member must then reload. */
  async adoptRecord(member: EpochMember, epoch: Epoch): Promise<void> {
    const { state, storage } = this.#deps;
    const genesis = { ...member.genesis, epoch };
    // The checkpoint of the initial state may have another form under that record.
    await state.discard();
    await storage.begin({ genesis, offer: null });
    this.#corrected = genesis;
  }

  /** Stores the majority's genesis of a member's epoch, and makes the member fail. The epoch's log stays valid. */
  async correctGenesis(member: EpochMember, genesis: Genesis): Promise<void> {
    const { state, storage } = this.#deps;
    if (Buffer.compare(encodeGenesis(member.genesis), encodeGenesis(genesis)) === 0) return;
    await storage.begin({ genesis, offer: null });
    this.#corrected = genesis;
    state.invalidate();
    member.driver.fail(reloadingError(member));
  }
}

function reloadingError({ self }: EpochMember): HyperSyncError {
  return new HyperSyncError(codes.nodeNotRunning, `Node "${self}" is reloading its state.`);
}
