import { createRequire } from 'node:module';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { installedOnDemand } from './on-demand.ts';

/** The exact versions of the libraries that HyperSync is compared with. No published package depends on them. */
const PEERS = { yjs: '13.6.33', '@automerge/automerge': '3.5.0', merkletreejs: '0.6.0' } as const;
export type Peer = keyof typeof PEERS;

const cache = fileURLToPath(new URL('../../../node_modules/.cache/hypersync-peers/', import.meta.url));

/** Imports a library to compare with. The first call installs all of these libraries into `node_modules/.cache`. */
export async function importPeer(name: Peer): Promise<unknown> {
  const manifest = JSON.stringify({ name: 'peers', private: true, dependencies: PEERS });
  const home = installedOnDemand(cache, new TextEncoder().encode(manifest));
  const file = createRequire(join(home, 'package.json')).resolve(name);
  return import(pathToFileURL(file).href);
}

export function nameOfPeer(name: Peer): string {
  return `${name.split('/').at(-1)} ${PEERS[name]}`;
}
