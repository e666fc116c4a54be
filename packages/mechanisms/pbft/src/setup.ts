import { BATCH_OVERHEAD, OPERATION_OVERHEAD, WeightTable, type LedgerOptions } from '@hypersync/consensus-kit';
import { ByzantineGuard } from '@hypersync/governance';
import type { DurableImage, Epoch, MechanismInit, NodeId } from '@hypersync/interface';
import { mergeConfig, type Config } from './config.ts';
import { genesisOf } from './genesis.ts';
import { Journal } from './journal.ts';
import { conflictRule } from './wire/conflicts.ts';
import type { Shape } from './wire/messages.ts';
import { CLAIM_BYTES, MAX_STATEMENT } from './wire/statements.ts';

/** The part of a replica's state that is constant until it restarts. */
export interface Setup {
  readonly self: NodeId;
  readonly epoch: Epoch;
  readonly table: WeightTable;
  readonly config: Config;
  /** Hash of the empty log, which binds it to this epoch and member list. */
  readonly genesis: Uint8Array;
  readonly shape: Shape;
  readonly journal: Journal;
  /** Index of the last decision that the application had applied at startup. */
  readonly applied: number;
  readonly incarnation: number;
  readonly featureVersion: number | undefined;
  readonly image: DurableImage;
  readonly ledger: LedgerOptions;
}

export function makeSetup(init: MechanismInit, image: DurableImage): Setup {
  const config = mergeConfig(init.config);
  const table = new WeightTable(init.members);
  const maxBundleBytes = config.maxValueBytes + BATCH_OVERHEAD + OPERATION_OVERHEAD;
  const limits = { maxValueBytes: config.maxValueBytes, maxBundleBytes };
  const { maxBatchBytes, watermarkWindow: window } = config;
  const shape = { epoch: init.epoch, table, limits, maxBatchBytes, window };
  const journal = new Journal(shape);
  return {
    self: init.self,
    epoch: init.epoch,
    table,
    config,
    genesis: genesisOf(init.epoch, table.members),
    shape,
    journal,
    applied: init.applied,
    featureVersion: init.featureVersion,
    incarnation: journal.incarnationIn(image) + 1,
    image,
    ledger: {
      epoch: init.epoch,
      mayStop: (origins) => table.hasOneThird(origins),
    },
  };
}

export function makeGuard({
  self,
  epoch,
  table,
  config,
}: Pick<Setup, 'self' | 'epoch' | 'table' | 'config'>): ByzantineGuard {
  const maxPayload = MAX_STATEMENT + CLAIM_BYTES * config.watermarkWindow;
  return new ByzantineGuard({ self, members: table, epoch, conflict: conflictRule, maxPayload });
}
