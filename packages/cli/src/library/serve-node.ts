import type { Node } from '@hypersync/host';
import { serveEmbeddedNode, type NodeServices, type ServeOptions } from '@hypersync/server';
import { catalogOfHost } from '../catalog.ts';
import { offer } from '../offer.ts';

/**
 * Serves the client port, the REST API and the dashboard for a node that has been started in this process. If it
 * throws, nothing stays open.
 *
 * @throws HS-2312 if the API would listen beyond loopback without TLS.
 * @throws HS-1007 or HS-1104 if the policy is invalid.
 * @throws The error of a listener that cannot be opened.
 */
export async function serveNode(node: Node, options: ServeOptions): Promise<NodeServices> {
  return serveEmbeddedNode(node, options, catalogOfHost(offer(), options.host));
}
