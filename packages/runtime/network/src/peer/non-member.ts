/**
 * @file The text with which a node refuses a peer that it does not list. Released nodes send the epoch and the cluster
 * only in this text, so its wording is part of the peer protocol, and is written and parsed only here.
 */
import { codes } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import type { PeerState } from './transport.ts';

/** Returns the text of the refusal. */
export function describeNonMember(refuser: NodeId, refused: NodeId, epoch?: number, clusterId?: string): string {
  const where = `${epoch === undefined ? '' : ` of epoch ${epoch}`}${clusterId === undefined ? '' : ` in cluster ${clusterId}`}`;
  return `node "${refuser}" does not list node "${refused}" as a member${where}`;
}

/**
 * Returns the epoch and the cluster in which a peer does not list this node. Each is null unless a refusal names it.
 */
export function parseNonMember({ connected, problem }: Pick<PeerState, 'connected' | 'problem'>): {
  readonly epoch: number | null;
  readonly clusterId: string | null;
} {
  const refusal = !connected && problem?.startsWith(codes.peerNotAMember) === true ? problem : '';
  const [, epoch, clusterId = null] = / as a member(?: of epoch (\d+))?(?: in cluster (\w{32}))?/.exec(refusal) ?? [];
  return { epoch: epoch === undefined ? null : Number(epoch), clusterId };
}
