import { SUSPECT_PHI } from '@hypersync/interface';
import { expect, it } from 'vitest';
import { fixtureHost } from '../fixture-host.ts';
import { startNodes } from '../running-nodes.ts';
import { SEQUENCER_DESCRIPTOR, sequencerSource } from '../sequencer.ts';

const THRESHOLD = 32;

it("the suspicion level passed to a mechanism is scaled to the node's threshold", async () => {
  const source = sequencerSource((text) =>
    text
      .replace("case 'clock':", "case 'suspicion': this.phi = input.phi; return; case 'clock':")
      .replace('detail: {', 'detail: { phi: this.phi ?? 0,'),
  );
  const host = await fixtureHost([{ descriptor: SEQUENCER_DESCRIPTOR, source }]);
  const each = () => ({ suspectThreshold: THRESHOLD, heartbeatIntervalMs: 100 });
  await using running = await startNodes({ host, mechanism: 'sequencer', nodes: 2, each });
  const [n1, n2] = [running.nodes[0]!, running.nodes[1]!];
  await expect.poll(() => n1.peers[0]!.phi).toBeLessThan(Infinity);
  await n2.stop({ drainMs: 0 });
  // This is higher than the level reported for a closed connection.
  const told = async (): Promise<unknown> => (await n1.status()).detail['phi'];
  await expect.poll(told, { interval: 5 }).toBeGreaterThanOrEqual(2 * SUSPECT_PHI);
  expect(n1.peers[0]!.phi).toBeGreaterThan(THRESHOLD);
});
