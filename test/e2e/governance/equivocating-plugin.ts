/** @file Tendermint as a faulty member runs it: two copies share one identity, so it signs conflicting messages. */
import tendermint from '../../../packages/mechanisms/tendermint/src/index.ts';
import { doubleVoting } from '../../../packages/sdk/testkit/src/attackers/twins.ts';

export default doubleVoting.wrap(tendermint);
