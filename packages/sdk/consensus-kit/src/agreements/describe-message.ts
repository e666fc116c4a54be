import type { BroadcastStatement } from '../broadcast/reliable-broadcast.ts';
import { decodeBroadcast, FIRST_FREE_TAG } from '../broadcast/broadcast-statement.ts';
import { STOP_ROUND } from './agreement-window.ts';
import { decodeSeriesMessage } from './messages.ts';
import { decodeRestore } from './restored-result.ts';

/**
 * Describes an `AgreementSeries` message for traces. The cluster size is unknown here, so every size up to
 * `mostMembers` is tried.
 * @param describeOther Describes statements that are not part of a reliable broadcast.
 */
export function describeSeriesMessage(
  bytes: Uint8Array,
  mostMembers: number,
  describeOther: (statement: Uint8Array) => string,
): string {
  const restore = decodeRestore(bytes);
  if (restore !== null) return `restored [${restore.point.join(', ')}] after agreement ${restore.after}`;
  for (let members = 1; members <= mostMembers; members++) {
    const message = decodeSeriesMessage(bytes, members, () => bytes.length);
    if (message === null) continue;
    if (message.kind === 'say' && message.round === STOP_ROUND)
      return `end of the epoch, from ${message.first}: ${message.statements.length} statements`;
    if (message.kind === 'say') {
      const statements = message.statements.map((statement) => describeStatement(statement, describeOther));
      return `agreement ${message.round}, from ${message.first}: ${statements.join(', ')}`;
    }
    const { last, frozen, reports } = message;
    const progress = reports.map(({ round, said, heard }) => `, in ${round} said ${said}, heard ${heard.join(' ')}`);
    return `status: finished ${last}${frozen ? ', frozen' : ''}${progress.join('')}`;
  }
  return `${bytes.length} unreadable bytes`;
}

function describeStatement(bytes: Uint8Array, describeOther: (statement: Uint8Array) => string): string {
  if ((bytes[0] ?? 0) >= FIRST_FREE_TAG) return describeOther(bytes);
  const broadcast: BroadcastStatement | null = decodeBroadcast(bytes, bytes.length);
  return broadcast === null ? 'nonsense' : `${broadcast.step} ${broadcast.slot}`;
}
