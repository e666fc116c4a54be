import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { codes } from '@hypersync/base';
import type { NodeConfiguration } from '@hypersync/settings';
import { expect, it, onTestFinished } from 'vitest';
import { withStoredPeerNames } from '../src/configuration/peer-names.ts';
import { initialSelection } from '../src/configuration/selection.ts';

/** Returns the configuration of a node whose data directory holds one file. */
function nodeWith(name: string, content: string): NodeConfiguration & { readonly dataDir: string } {
  const dataDir = mkdtempSync(join(tmpdir(), 'hypersync data '));
  onTestFinished(() => rmSync(dataDir, { recursive: true }));
  writeFileSync(join(dataDir, name), content);
  return { dataDir, peers: [], protocol: { type: null, config: {} } } as unknown as ReturnType<typeof nodeWith>;
}

const DAMAGED = expect.objectContaining({ code: codes.storageCorrupt }) as Error;

it.each(['null', '{"config":{}}', '{"mechanism":"raft","config":[]}'])(
  'refuses the stored selection %s',
  async (content) => {
    await expect(initialSelection(null, nodeWith('selection.json', content))).rejects.toThrow(DAMAGED);
  },
);

it.each(['null', '{"127.0.0.1:7000":1}'])('refuses the stored names of peers %s', (content) => {
  const node = nodeWith('peer-names.json', content);
  expect(() => withStoredPeerNames(node, node.dataDir)).toThrow(DAMAGED);
});
