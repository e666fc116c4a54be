/** @file Serves a node that runs from a configuration file, or one that an application embeds. */
export type { NodeServices, ServeOptions } from './embedded/options.ts';
export { embeddedNodeOptions, embeddedServeOptions } from './embedded/configured.ts';
export { serveEmbeddedNode } from './embedded/serve-node.ts';
export { startStandaloneNode, type StandaloneNode } from './standalone/start-node.ts';
