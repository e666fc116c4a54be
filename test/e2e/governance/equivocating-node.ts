/**
 * @file Runs a member that equivocates, until it is killed. It prints a line once it runs. The arguments are its
 * configuration file, and the mechanism's settings as JSON.
 */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createNode } from '../../../packages/runtime/host/src/index.ts';
import { bundle } from '../../../packages/runtime/sandbox/test/bundle.ts';
import { fixtureHost } from '../../../packages/runtime/host/test/fixture-host.ts';
import type { NodeConfigurationFile } from '../../../packages/runtime/settings/src/node-configuration-file.ts';
import { parseYaml } from '../../../packages/delivery/document-parser/src/parse-yaml.ts';
import plugin from './equivocating-plugin.ts';

const [path, config] = process.argv.slice(2) as [string, string];
const limits = { maxBytes: 65_536, maxDepth: 8, source: path };
const { consensus } = parseYaml(readFileSync(path), limits) as unknown as NodeConfigurationFile;
const read = (name: string): string => readFileSync(join(dirname(path), name), 'utf8');
const source = await bundle('test/e2e/governance/equivocating-plugin.ts');

await createNode({
  host: await fixtureHost([{ source, descriptor: plugin.descriptor }]),
  nodeId: consensus.node_id,
  bindAddress: consensus.bind_address,
  peers: consensus.peers.map((peer) => ({ id: peer.id!, address: peer.address!, publicKey: peer.public_key! })),
  mechanism: 'tendermint',
  config: JSON.parse(config) as Record<string, unknown>,
  governance: {},
  dataDir: join(dirname(path), 'data'),
  signingKey: read('signing.key'),
  credentials: { ca: read('ca.crt'), certificate: read('node.crt'), key: read('node.key') },
}).start();
console.log('started');
