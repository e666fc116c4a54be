/**
 * @file The text with which a node refuses a second process of a connected peer. Its wording is part of the peer
 * protocol, and is written and parsed only here.
 */
import { codes } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import type { PeerState } from './transport.ts';

/**
 * What a node knows of the process that holds a link when another one calls under the same name.
 *
 * - `unproven`: the holder may have ended without closing its connection.
 * - `proven`: the holder has answered a heartbeat that was sent after the caller's first call, so both run.
 */
export type Duplicate = 'unproven' | 'proven';

const PROOF = ', and has answered since this process first called';

/** Returns the text of the refusal. */
export function describeDuplicate(refuser: NodeId, refused: NodeId, duplicate: Duplicate): string {
  return `another process of node "${refused}" is connected to node "${refuser}"${duplicate === 'proven' ? PROOF : ''}`;
}

/** Returns how sure a peer is that another process has this node's name; null if that is not the link's problem. */
export function parseDuplicate({ problem }: Pick<PeerState, 'problem'>): Duplicate | null {
  if (problem?.startsWith(codes.duplicateProcess) !== true) return null;
  return problem.includes(PROOF) ? 'proven' : 'unproven';
}
