import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { startAgent } from '../src/agent/agent.ts';
import { startForge } from '../src/forge/forge.ts';
import { Seals } from '../src/protocol/signing.ts';

const PREFIX = 'hypersync_federation_';
const read = (path: string): string => readFileSync(new URL(`../../../../${path}`, import.meta.url), 'utf8');
const namesIn = (text: string, pattern: RegExp): string[] => [...text.matchAll(pattern)].map((match) => match[1]!);

it('exports exactly the documented metrics, including all that the alerts use', async () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'hypersync-monitoring-'));
  const seals = new Seals(['a-seal-for-the-monitoring-test']);
  const forge = await startForge({ host: '127.0.0.1', port: 0, dataDir, seals });
  const listen = { host: '127.0.0.1', port: 0 };
  const agent = await startAgent({ nodeId: 'a', environment: 'test', seals, forge: { address: forge.url }, listen });
  onTestFinished(async () => {
    await agent.stop();
    await forge.close();
    rmSync(dataDir, { recursive: true });
  });
  const pages = await Promise.all([forge, agent].map(async ({ url }) => (await fetch(`${url}/metrics`)).text()));
  const exported = namesIn(pages.join(''), new RegExp(`^# TYPE ${PREFIX}(\\w+)`, 'gm'));

  const firstCells = namesIn(read('packages/docs/reference/federation/forge.md'), /^\| (`[a-z][^|]+)\|/gm);
  expect(namesIn(firstCells.join(), /`(\w+)`/g).sort()).toEqual(exported.toSorted());
  const alerted = namesIn(read('deployment/monitoring/alerts.yaml'), new RegExp(`${PREFIX}(\\w+)`, 'g'));
  expect(alerted.length).toBeGreaterThan(4);
  expect(exported).toEqual(expect.arrayContaining(alerted));
});
