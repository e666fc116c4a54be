/** @file PBFT (Castro, Liskov: OSDI 1999, TOCS 2002) as a HyperSync mechanism. */
import { readFaultClaim } from '@hypersync/governance';
import type { MechanismPlugin } from '@hypersync/interface';
import { domainOf, genesisOf } from './genesis.ts';
import { conflictRule } from './wire/conflicts.ts';
import { checkConfig } from './config.ts';
import { DESCRIPTOR } from './descriptor.ts';
import { describeMessage } from './wire/describe-message.ts';
import { Replica } from './replica.ts';

const plugin: MechanismPlugin<'total-order'> = {
  descriptor: DESCRIPTOR,
  validateConfig: checkConfig,
  create: (init, image) => Replica.create(init, image),
  describeMessage,
  readProof: (proof, { epoch, members }) =>
    readFaultClaim(proof, conflictRule, domainOf(genesisOf(epoch, members)), epoch),
};

export default plugin;
