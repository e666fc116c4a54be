import { writeEntries, type ByteWriter } from '@hypersync/consensus-kit';
import type { KeyedValues, NodeId } from '@hypersync/interface';

/** The key under which events appear where a key is required. */
export const UNKEYED = 'value';
export const ORIGIN_BYTES = 64;
/** The origin of an event whose publisher is unknown, such as a value from another mechanism. */
export const NO_ORIGIN = '';

/** A rumour from an earlier epoch. `origin` is `NO_ORIGIN` if the value came from another mechanism. */
export interface PastRumour {
  readonly origin: NodeId;
  readonly value: Uint8Array;
}

/** The state transferred from the previous epoch. It is identical on all members. */
export interface TransferredState {
  /** Oldest first. Each new rumour, from any origin, evicts the oldest. */
  readonly rumours: readonly PastRumour[];
  /** Keyed values imported from other mechanisms. Read-only. */
  readonly entries: readonly KeyedValues[];
}

export const NO_TRANSFERRED_STATE: TransferredState = { rumours: [], entries: [] };

export function writeTransferredState(writer: ByteWriter, { rumours, entries }: TransferredState): void {
  writer.list(rumours, (inner, { origin, value }) => inner.string(origin).bytes(value));
  writeEntries(writer, entries);
}
