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
  type NodeStore,
  type PeerOptions,
  type ProposeOptions,
  type StateMachine,
  type TrustAnchor,
} from '@hypersync/host';
export { parseTokens } from '@hypersync/api';
export type { PersonalData, PersonalDataService } from '@hypersync/compliance/personal-data';
export { openPersonalData, type PersonalDataDeps } from '@hypersync/server/personal-data';
export { serveNode } from './serve-node.ts';
export type { NodeServices, ServeOptions } from '@hypersync/server';
/** The trust anchor of this installation. */
export { anchor } from '../anchor.ts';
