import { checkOptions, type OptionRules } from '@hypersync/base/options';
import type { Node } from '@hypersync/host';
import { serveEmbeddedNode, type NodeServices, type ServeOptions } from '@hypersync/server';
import { catalogOfHost } from '../catalog.ts';
import { offer } from '../offer.ts';

const SERVE_OPTIONS: OptionRules<ServeOptions> = {
  host: 'object',
  clientAddress: 'string?',
  apiAddress: 'string?',
  credentials: 'object|null',
  tokens: 'array?',
  policy: 'string?',
  auditDir: 'string?',
  personalData: 'object?',
  log: 'object?',
};

/**
 * Serves the client port, the REST API and the dashboard for a node that has been started in this process. If it
 * throws, nothing stays open.
 *
 * @throws HS-2312 if the API would listen beyond loopback without TLS.
 * @throws HS-1007 or HS-1104 if the policy is invalid.
 * @throws The error of a listener that cannot be opened.
 */
export async function serveNode(node: Node, options: ServeOptions): Promise<NodeServices> {
  checkOptions('serveNode', options, SERVE_OPTIONS);
  return serveEmbeddedNode(node, options, catalogOfHost(offer(), options.host));
}
