/** @file Reports the leases that a merging restore has given another ID, because another owner had taken theirs. */
import { errorFrom } from '@hypersync/base';
import type { Client } from '@hypersync/client';
import { alternativeLeaseId } from '@hypersync/kv-model';
import type { Context } from '../context.ts';
import { plain } from '../report.ts';
import { leaseOwnersIn } from './file.ts';
import type { SavedLeases } from './restore.ts';

/** The text names this many leases, and the JSON result all of them. */
const NAMED_LEASES = 10;

interface MovedLease {
  readonly from: number;
  readonly to: number;
  readonly owner: string | null;
}

/** Warns of moved leases, and returns the fields for the JSON result. The restore is done, so a failure only warns. */
export async function reportMovedLeases({ report }: Context, client: Client, source: SavedLeases) {
  if (source.survey.usedLeases.size === 0) return {};
  const movedLeases = await findMovedLeases(client, source).catch((thrown: unknown) => {
    report.note(`It is unknown whether a restored lease has got another ID. ${errorFrom(thrown).message}`);
    return [];
  });
  if (movedLeases.length === 0) return {};
  const lines = movedLeases
    .slice(0, NAMED_LEASES)
    .map(({ from, to, owner }) => plain(`Lease ${from}${owner === null ? '' : ` of ${owner}`} is now lease ${to}.`));
  if (movedLeases.length > NAMED_LEASES) lines.push(`--output json lists all ${movedLeases.length}.`);
  const head = 'Other leases have taken the IDs of saved leases. Their keys expire unless the new IDs are renewed:';
  report.warn([head, ...lines].join('\n'));
  return { movedLeases };
}

async function findMovedLeases(client: Client, { head, survey }: SavedLeases): Promise<readonly MovedLease[]> {
  const owners = leaseOwnersIn(head);
  const { leases } = await client.execute({ type: 'leases' });
  const live = new Set(leases.map(({ lease }) => lease));
  const moved: MovedLease[] = [];
  for (const [from, key] of survey.usedLeases) {
    const owner = owners.get(from) ?? null;
    if (!live.has(alternativeLeaseId(from, owner ?? ''))) continue;
    const { entries } = await client.execute({ type: 'range', key, keysOnly: true });
    const to = entries[0]?.lease ?? 0;
    if (to !== 0 && to !== from) moved.push({ from, to, owner });
  }
  return moved;
}
