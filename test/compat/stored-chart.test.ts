import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { recordIn } from '../../packages/services/rollout/src/record.ts';
import { CURRENT, readJson } from './harness/checkout.ts';
import { fixture } from './harness/fixture.ts';
import { CLUSTER_ID, NAME, podsIn, runRolloutStep, type Objects } from './harness/kubernetes.ts';
import { isSince040, RELEASES, type Release } from './releases.ts';

const RECORD = `configmaps/${NAME}-cluster`;
const YEAR_MS = 365 * 86_400_000;

/** Returns the stored objects, and sets the clock to `laterMs` after they were written. */
async function open(release: Release, laterMs = 0): Promise<Objects> {
  const directory = await fixture(release, 'chart');
  vi.setSystemTime(Date.parse(readFileSync(join(directory, 'written-at'), 'utf8')) + laterMs);
  onTestFinished(() => void vi.useRealTimers());
  return readJson(directory, 'objects.json') as Objects;
}

describe.for(RELEASES.filter(isSince040))('the objects that the chart of $version stored', (release) => {
  it('the current rollout finds the release complete, and changes no object', async () => {
    const stored = await open(release);
    expect(stored[`configmaps/${NAME}-releases`].data).toBeDefined();
    const objects = structuredClone(stored);
    expect(await runRolloutStep(CURRENT, objects)).toMatchObject({ kind: 'done' });
    expect(objects).toMatchObject(stored);
  });

  it('the current rollout keeps the recorded cluster while only new, blank pods exist', async () => {
    const objects = await open(release);
    const before = recordIn(objects[RECORD].data)!;
    expect(before.founded).toMatchObject({ clusterId: CLUSTER_ID });
    for (const pod of podsIn(objects)) {
      pod.metadata.uid += '-replaced';
      pod.status = { initContainerStatuses: pod.status.initContainerStatuses };
    }
    await runRolloutStep(CURRENT, objects);
    expect(recordIn(objects[RECORD].data)).toMatchObject(before);
  });

  it('the current rollout renews the certificates, and keeps the CA, the keys and the tokens', async () => {
    const stored = await open(release, YEAR_MS);
    const objects = structuredClone(stored);
    await runRolloutStep(CURRENT, objects);
    const changed = Object.keys(stored)
      .filter((key) => key.startsWith('secrets/'))
      .flatMap((key) =>
        Object.keys(stored[key].data ?? {}).flatMap((file) =>
          objects[key].data[file] === stored[key].data[file] ? [] : `${key}/${file}`,
        ),
      );
    expect(changed).toContain(`secrets/${NAME}-members/${NAME}-0.node.crt`);
    expect(changed.filter((file) => !/\.node\.crt$|-client-.*\/tls\.crt$/.test(file))).toEqual([]);
  });

  it('the current rollout renews the CA so that the old and the new certificate vouch for the same clients', async () => {
    const stored = await open(release, 4 * YEAR_MS);
    const objects = structuredClone(stored);
    await runRolloutStep(CURRENT, objects);
    const certificates = (secret: string) =>
      [stored, objects].map(
        (one) => new X509Certificate(Buffer.from(one[`secrets/${NAME}-${secret}`].data['tls.crt'], 'base64')),
      );
    const authorities = certificates('authority');
    expect(authorities[1]!.validToDate.getTime()).toBeGreaterThan(authorities[0]!.validToDate.getTime());
    for (const client of certificates('client-admin'))
      for (const ca of authorities) expect(client.checkIssued(ca) && client.verify(ca.publicKey)).toBe(true);
  });
});
