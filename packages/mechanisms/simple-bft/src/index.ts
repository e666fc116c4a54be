/** @file Simple BFT: Simplex consensus (Chan, Pass, TCC 2023) as a HyperSync mechanism. */
import { readFaultClaim } from '@hypersync/governance';
import type { MechanismPlugin } from '@hypersync/interface';
import { domainOf, genesisTip } from './block.ts';
import { offenceOf } from './evidence.ts';
import { checkConfig } from './config.ts';
import { DESCRIPTOR } from './descriptor.ts';
import { describeMessage } from './describe-message.ts';
import { Replica } from './replica.ts';

const plugin: MechanismPlugin<'total-order'> = {
  descriptor: DESCRIPTOR,
  validateConfig: (config) => checkConfig(config),
  create: (init, image) => Replica.create(init, image),
  describeMessage,
  readProof: (proof, { epoch, members }) =>
    readFaultClaim(proof, offenceOf, domainOf(genesisTip(epoch, members)), epoch),
};

export default plugin;
