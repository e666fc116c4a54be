import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { blocksOf } from './manual.ts';
import { NodeHost } from './nodes.ts';

export const PAGE = 'packages/docs/applications/agents.md';
export const EXAMPLE = 'packages/examples/src/agent-signatures';

/** Creates an installation with the manual's programs, `page.mts` and `worker.mts`, and the example `example.mts`. */
export async function createAgentsHost(): Promise<NodeHost> {
  const host = await NodeHost.create();
  mkdirSync(join(host.folder, 'node_modules/@hypersync'), { recursive: true });
  symlinkSync(join(host.folder, 'root/current/runtime'), join(host.folder, 'node_modules/@hypersync/runtime'));
  const example = readFileSync(new URL(`../../../${EXAMPLE}/main.ts`, import.meta.url), 'utf8')
    .replace('@hypersync/consensus-kit', '@hypersync/governance')
    .replaceAll('@hypersync/', '@hypersync/runtime/');
  writeFileSync(join(host.folder, 'example.mts'), example);
  writeFileSync(join(host.folder, 'page.mts'), blocksOf(PAGE, 'In one process', 'ts')[0]!);
  writeFileSync(join(host.folder, 'worker.mts'), blocksOf(PAGE, 'Deploy a worker', 'ts')[0]!);
  return host;
}
