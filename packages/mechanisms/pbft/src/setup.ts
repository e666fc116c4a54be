import { WeightTable } from '@hypersync/consensus-kit';
import { bundleLimits, replicaSetup, StoredImage, type ReplicaSetup } from '@hypersync/consensus-kit/replica';
import { ByzantineGuard } from '@hypersync/governance';
import { MECHANISM_FEATURES, type DurableImage, type MechanismInit } from '@hypersync/interface';
import { mergeConfig, type Config } from './config.ts';
import { genesisOf } from './genesis.ts';
import { Journal } from './journal.ts';
import { conflictRule } from './wire/conflicts.ts';
import type { Shape } from './wire/messages.ts';
import { CLAIM_BYTES, MAX_STATEMENT } from './wire/statements.ts';

/** The part of a replica's state that is constant until it restarts. */
export interface Setup extends ReplicaSetup<Config> {
  /** Hash of the empty log, which binds it to this epoch and member list. */
  readonly genesis: Uint8Array;
  readonly shape: Shape;
  readonly journal: Journal;
  readonly image: DurableImage;
}

/** Derives the constants of a run from the host's parameters and the durable image. */
export function makeSetup(init: MechanismInit, image: DurableImage): Setup {
  const config = mergeConfig(init.config);
  const table = new WeightTable(init.members);
  const { maxBatchBytes, watermarkWindow: window } = config;
  const proves =
    config.authentication === 'signatures' && (init.featureVersion ?? 0) >= MECHANISM_FEATURES.provenClaims;
  const shape = { epoch: init.epoch, table, limits: bundleLimits(config), maxBatchBytes, window, proves };
  const shared = replicaSetup(init, new StoredImage('pbft', image), { config, table });
  return { ...shared, genesis: genesisOf(init.epoch, table.members), shape, journal: new Journal(shape), image };
}

/** Creates the guard that stores and reports evidence and tracks the committed accusations. */
export function makeGuard({
  self,
  epoch,
  table,
  config,
}: Pick<Setup, 'self' | 'epoch' | 'table' | 'config'>): ByzantineGuard {
  const maxPayload = MAX_STATEMENT + CLAIM_BYTES * config.watermarkWindow;
  return new ByzantineGuard({ self, members: table, epoch, conflict: conflictRule, maxPayload });
}
