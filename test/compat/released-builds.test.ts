import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import {
  releasedPluginFeatureVersion,
  runtimeCapabilities,
} from '../../packages/delivery/manifest/src/builds/index.ts';
import type { TierManifest } from '../../packages/delivery/manifest/src/index.ts';
import { readJson } from './harness/checkout.ts';
import { fixture } from './harness/fixture.ts';
import { isSince030, RELEASES } from './releases.ts';

/** Later releases declare their capabilities. */
const UNDECLARED = RELEASES.slice(0, 3);
const WITH_QUORUM_READS = ['hotstuff', 'pbft', 'simple-bft', 'tendermint'];
const LATER_LIMITS: Record<string, number> = { paxos: Infinity, 'proof-of-stake': 4, raft: Infinity };

describe.for(UNDECLARED)('the packages of $version', (release) => {
  it.for(['0.1.5', '0.2.0', '0.3.0', '1.0.0', '1.0.2', '7.0.0'])(
    'are recognized under the number %s',
    async (version) => {
      const installed = join(await fixture(release, 'delivery'), 'host/current');
      const { runtime, plugins } = readJson(installed, 'manifest.json') as TierManifest;
      const { featureVersion } = release;
      const expected = { featureVersion, releaseIndex: isSince030(release), updater: isSince030(release) };
      expect(runtimeCapabilities({ version, files: runtime.files })).toEqual(expected);
      for (const { mechanism, files } of plugins) {
        const newest = WITH_QUORUM_READS.includes(mechanism.id) ? Math.max(2, featureVersion) : 3;
        const limit = LATER_LIMITS[mechanism.id] ?? newest;
        expect(releasedPluginFeatureVersion(mechanism.id, { version, files }), mechanism.id).toBe(limit);
      }
    },
  );
});
