/**
 * @file Stands in for the releases that founded clusters at old feature versions, which this release cannot do. The
 * compatibility suite opens what those releases really wrote.
 */
import type { Node } from '../../packages/runtime/host/src/node/node.ts';

/** Makes a node take plain requests in an old epoch, and never raise the version by itself. */
export function actAsEarlierRelease(node: Node): Node {
  return Object.defineProperty(node, 'isInOldEpoch', { value: false });
}
