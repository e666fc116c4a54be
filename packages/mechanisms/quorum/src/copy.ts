import type { PlainData, StateWriter } from '@hypersync/consensus-kit';
import type { QuorumNode } from './node.ts';

/** Clones a node between steps. Registers and byte arrays are immutable, so they are shared. */
export function cloneNode(node: QuorumNode): QuorumNode {
  return {
    ...node,
    fx: node.fx.clone(),
    signed: node.signed.clone(),
    stopVotes: new Map(node.stopVotes),
    awake: new Set(node.awake),
    registers: node.registers.clone(),
    inherited: new Map(node.inherited),
    keys: node.keys.clone(),
    tombstones: new Set(node.tombstones),
    scans: new Map(
      [...node.scans].map(([id, scan]) => [id, { ...scan, entries: [...scan.entries], pages: new Map(scan.pages) }]),
    ),
    imports: new Map(node.imports),
    collection: node.collection && { ...node.collection, replies: new Map(node.collection.replies) },
    drains: new Map(node.drains),
    fences: new Map(node.fences),
    disinherited: [],
    volatile: new Map(node.volatile),
    settled: new Map(node.settled),
    shown: new Map(node.shown),
    operations: new Map(
      [...node.operations].map(([id, operation]) => [
        id,
        { ...operation, replies: new Map(operation.replies), stored: new Set(operation.stored) },
      ]),
    ),
    sealing: node.sealing && {
      ...node.sealing,
      cursors: new Map(node.sealing.cursors),
      joined: new Map(node.sealing.joined),
    },
    hints: new Map(node.hints),
    hintIds: new Map(node.hintIds),
    heard: new Set(node.heard),
    present: new Set(node.present),
    stops: node.stops.slice(),
    accused: new Set(node.accused),
    dirty: new Set(node.dirty),
    outbox: node.outbox.slice(),
  };
}

/** Writes a canonical encoding of all state that can affect the node's behavior. It includes the field names. */
export function writeNode(node: QuorumNode, state: StateWriter): void {
  const { fx, settings, signed, quorums: _q, keys: _k, ...rest } = node;
  fx.writeTo(state);
  signed.writeTo(state);
  state.data({ ...settings });
  state.data({ ...rest, registers: new Map(node.registers) } as unknown as Record<string, PlainData>);
}
