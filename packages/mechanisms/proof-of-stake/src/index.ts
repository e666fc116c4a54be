/**
 * @file Proof of Stake: Gasper (LMD GHOST and Casper FFG) for a permissioned cluster, as a HyperSync mechanism. "Epoch"
 * in this package means a Gasper epoch of `slotsPerEpoch` slots, unless it is called the cluster's epoch.
 */
import { readFaultClaim } from '@hypersync/governance';
import type { MechanismPlugin } from '@hypersync/interface';
import { domainOf, genesisRoot } from './chain/block.ts';
import { offenceOf } from './slashing/offences.ts';
import { checkConfig } from './config.ts';
import { describeMessage } from './describe-message.ts';
import { DESCRIPTOR } from './descriptor.ts';
import { Validator } from './validator.ts';

const plugin: MechanismPlugin<'total-order'> = {
  descriptor: DESCRIPTOR,
  validateConfig: (config) => checkConfig(config),
  create: (init, image) => Validator.create(init, image),
  describeMessage,
  readProof: (proof, { epoch, members }) =>
    readFaultClaim(proof, offenceOf, domainOf(genesisRoot(epoch, members)), epoch),
};

export default plugin;
