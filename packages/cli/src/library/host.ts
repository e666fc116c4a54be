/** @file `@hypersync/runtime/host`: embeds a node, or a whole cluster, in your process. */
export {
  multiSignatureDriver,
  openHost,
  startCluster,
  type Cluster,
  type ClusterOptions,
  type CommandContext,
  type Committed,
  type CreateNodeOptions,
  type Host,
  type MultiSignatureDriver,
  type NewNode,
  type Node,
  type RulesContext,
  type StateMachine,
} from '@hypersync/host';
export { parseTokens } from '@hypersync/api';
export { openPersonalData } from '@hypersync/server/personal-data';
export { createNode, serveNode, type WithConfigFile } from './embedded-node.ts';
export type { NodeServices, ServeOptions } from '@hypersync/server';
/** The trust anchor of this installation. */
export { anchor } from '../anchor.ts';
