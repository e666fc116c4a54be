import type { MemoryPlan } from '@hypersync/base/memory-plan';
import type { AbiReader, AbiWriter } from '@hypersync/interface';

/** The figures of a member's memory plan that bound what any member may propose, and its memory limit. */
export type Capacity = Pick<MemoryPlan, 'limit' | 'transactionOperations' | 'deletionBytes' | 'stateBytes'>;

/** The message in which a member announces its capacity. */
export interface CapacityMessage {
  readonly t: 'capacity';
  readonly capacity: Capacity;
  /** If this is false, the receiver answers with its own capacity. */
  readonly isReply: boolean;
}

export function writeCapacity(writer: AbiWriter, { capacity, isReply }: CapacityMessage): void {
  const { limit, transactionOperations, deletionBytes, stateBytes } = capacity;
  for (const count of [limit, transactionOperations, deletionBytes, stateBytes]) writer.uint(count);
  writer.flag(isReply);
}

export function readCapacity(reader: AbiReader): CapacityMessage {
  const capacity = {
    limit: reader.uint(),
    transactionOperations: reader.uint(),
    deletionBytes: reader.uint(),
    stateBytes: reader.uint(),
  };
  return { t: 'capacity', capacity, isReply: reader.flag() };
}
