/** @file Tendermint (Buchman, Kwon, Milosevic 2018, with CometBFT's additions) as a HyperSync mechanism. */
import { hashKey } from '@hypersync/consensus-kit';
import { toFaultClaim } from '@hypersync/governance';
import type { MechanismPlugin } from '@hypersync/interface';
import { domainOf, genesisId } from './chain/block.ts';
import { readEvidence } from './evidence.ts';
import { checkConfig, mergeConfig } from './config.ts';
import { DESCRIPTOR } from './descriptor.ts';
import { describeMessage } from './describe-message.ts';
import { Replica } from './replica.ts';

const plugin: MechanismPlugin<'total-order'> = {
  descriptor: DESCRIPTOR,
  validateConfig: (config) => checkConfig(config),
  create: (init, image) => Replica.create(init, image),
  describeMessage,
  readProof(proof, { epoch, members, config }) {
    const evidence = readEvidence(proof);
    const domain = domainOf(hashKey(genesisId(epoch, members, mergeConfig(config))));
    return evidence && toFaultClaim({ ...evidence, offence: evidence.kind }, domain, epoch);
  },
};

export default plugin;
