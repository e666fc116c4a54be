import { codes, HyperSyncError } from '@hypersync/base';
import { extendLineage } from '@hypersync/interface';
import { decodeGenesis, encodeGenesis, type Epoch, type Genesis, type WriterMarks } from '../epoch/epoch.ts';
import { extendHistory } from '../epoch/epoch-history.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import { replacedBetween } from '../epoch/identity.ts';
import { lineageOf } from '../epoch/lineage.ts';
import { governEpoch } from '../governance/ledger.ts';
import type { Ending } from '../lifecycle/ballots.ts';

/** Returns the ending that continues a member's epoch with `next`. It omits the history, which every member has. */
export function endingFor({ genesis, descriptor }: EpochMember, next: Epoch, marks: WriterMarks): Ending {
  const members = next.members.map(({ id }) => id);
  // A member with a new storage ID is a new writer, as if it had been removed and added again.
  const replaced = replacedBetween(genesis.epoch, next);
  const kept = members.filter((id) => !replaced.includes(id));
  const lineage = extendLineage(extendLineage(lineageOf(genesis), next.number, kept), next.number, members);
  return encodeGenesis({
    ...governEpoch(next, descriptor, { ...genesis, convicted: [], uptimeReports: new Map() }),
    convictions: genesis.convictions,
    revision: genesis.revision,
    transferred: { kind: 'continued', lineage, marks },
  });
}

/**
 * Returns the genesis of the epoch that an ending starts.
 *
 * @throws HS-2050 unless the ending continues this epoch.
 */
export function genesisAfter(current: Genesis, ending: Ending): Genesis {
  const next = decodeGenesis(ending, 'The proposal for the next epoch');
  if (next.transferred.kind !== 'continued' || next.epoch.number !== current.epoch.number + 1)
    throw new HyperSyncError(codes.invalidEpoch, `The proposal does not continue epoch ${current.epoch.number}.`);
  return { ...next, history: extendHistory(current, next.epoch) };
}
