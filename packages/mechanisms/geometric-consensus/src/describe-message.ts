import { ByteReader, describeSeriesMessage } from '@hypersync/consensus-kit';
import { MAX_NODES } from './config.ts';
import { REPORT } from './statements.ts';

/** Describes a message for traces. Broadcast slot s holds the value of member s mod n in round floor(s / n). */
export function describeMessage(bytes: Uint8Array): string {
  return describeSeriesMessage(bytes, MAX_NODES, describeStatement);
}

function describeStatement(bytes: Uint8Array): string {
  const reader = new ByteReader(bytes);
  if (reader.u8() !== REPORT) return 'output';
  const [round, members] = [reader.varint(), reader.varint()];
  const places = Array.from({ length: MAX_NODES }, (_, i) => i).filter((i) => (members >> i) & 1);
  return `report of ${round} with ${places.join(' ')}`;
}
