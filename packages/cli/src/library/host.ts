/** @file `@hypersync/runtime/host`: embeds a node, or a whole cluster, in your process. */
export {
  createNode,
  multiSignatureDriver,
  openHost,
  startCluster,
  watchNode,
  type Cluster,
  type ClusterOptions,
  type Committed,
  type CreateNodeOptions,
  type Host,
  type MultiSignatureDriver,
  type NewNode,
  type Node,
  type PeerOptions,
  type ProposeOptions,
  type StateMachine,
  type TrustAnchor,
} from '@hypersync/host';
/** The trust anchor of this installation. */
export { anchor } from '../anchor.ts';
