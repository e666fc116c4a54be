import type { EpochToCertify } from '../epoch/certifier.ts';
import type { EpochMember } from '../epoch/epoch-member.ts';
import { threatOf } from '../epoch/threat.ts';
import type { OwnEpoch } from './catch-up.ts';

/** Returns what a member signs about the start of its epoch. */
export function subjectToCertify({ genesis, deps }: EpochMember, { epoch, record, digest }: OwnEpoch): EpochToCertify {
  const { mechanism, members } = genesis.epoch;
  const threatLevel = threatOf(genesis).level;
  return {
    epoch,
    mechanism,
    record,
    beginning: digest,
    threatLevel,
    members,
    plugin: deps.plugin.module,
    keys: deps.keys,
  };
}
