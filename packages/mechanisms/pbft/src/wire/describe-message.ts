import { ByteReader, describeReadMessage } from '@hypersync/consensus-kit';
import { MESSAGE_NAMES } from './messages.ts';

/**
 * Describes a message in one human-readable line. Reads only its header, so it needs no member list and never throws.
 */
export function describeMessage(bytes: Uint8Array): string {
  const reader = new ByteReader(bytes);
  const name = MESSAGE_NAMES[reader.u8()];
  reader.varint(); // Skip the epoch.
  if (name === undefined || !reader.ok) return `garbage of ${bytes.length} bytes`;
  if (name === 'PRE-PREPARE' || name === 'PREPARE' || name === 'COMMIT') {
    const [view, number] = [reader.varint(), reader.varint()];
    const count = name === 'PRE-PREPARE' ? `, ${reader.varint()} requests` : '';
    return reader.ok ? `${name} view ${view} number ${number}${count}` : `damaged ${name}`;
  }
  if (name === 'READ') {
    const text = describeReadMessage(reader);
    return reader.ok ? text : `damaged ${name}`;
  }
  if (name === 'CHECKPOINT') {
    const number = reader.varint();
    return reader.ok ? `${name} number ${number}` : `damaged ${name}`;
  }
  if (name === 'NEW-VIEW') {
    const [view, changes] = [reader.varint(), reader.varint()];
    return reader.ok ? `${name} view ${view} from ${changes} view changes` : `damaged ${name}`;
  }
  if (name === 'STATUS') {
    const [view, active, stable, executed] = [reader.varint(), reader.bool(), reader.varint(), reader.varint()];
    if (!reader.ok) return `damaged ${name}`;
    return `${name} view ${view}${active ? '' : ' pending'} stable ${stable} executed ${executed}`;
  }
  return `${name}, ${bytes.length} bytes`;
}
