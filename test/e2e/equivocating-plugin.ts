/** @file PBFT as a faulty member runs it: two copies share one identity, so it signs conflicting messages. */
import pbft from '../../packages/mechanisms/pbft/src/index.ts';
import { doubleVoting } from '../../packages/testkit/src/attackers/twins.ts';

export default doubleVoting.wrap(pbft);
