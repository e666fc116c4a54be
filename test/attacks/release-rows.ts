import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { sha512Hex, toUtf8 } from '@hypersync/base';
import { signable } from '@hypersync/trust';
import { expect } from 'vitest';
import { openKeyring, type KeyRole } from '../../packages/delivery/publisher/src/keyring.ts';
import {
  indexDigestsIn,
  metaOf,
  readHeads,
  signDocument,
  snapshotDocument,
  timestampDocument,
} from '../../packages/delivery/publisher/src/tree/tuf-author.ts';
import { NOW, type VendorBox } from '../../packages/delivery/publisher/test/test-vendor.ts';
import { MirroredHost, release, runPublisher, vendorWithBeta } from './channel-vendor.ts';
import type { AttackCase, AttackRow } from './fixture.ts';

/** The files that a mirror serves instead of the registry's, by path. Null withholds a file. */
type Forgeries = ReadonlyMap<string, Uint8Array | null>;

interface Scene {
  readonly vendor: VendorBox;
  readonly host: MirroredHost;
  /** Reads a file of the TUF repository. */
  read(path: string): Uint8Array;
  /** Returns the path of CORE's current index. */
  indexPath(): string;
}

/**
 * Lets a host upgrade through a mirror. Release 2 is stable, release 3 is in the channel beta, and the host has been
 * installed with `flags`. Whatever the outcome, the host must still have its release.
 */
function attack(
  label: string,
  expected: string,
  flags: readonly string[],
  forge: (scene: Scene) => Promise<Forgeries>,
): AttackCase {
  const command: AttackCase['command'] = async () => {
    const vendor = await vendorWithBeta();
    const host = await MirroredHost.installed(vendor, flags);
    const { tree } = vendor.workspace.paths;
    const read = (path: string) => readFileSync(join(tree, 'tuf', path));
    const indexPath = () => `targets/core/${indexDigestsIn(readHeads(tree).snapshot).core?.sha512}.releases.json`;
    const forgeries = await forge({ vendor, host, read, indexPath });
    host.mirror = (registry) => ({
      ...registry,
      metadata: async (path, maxBytes) =>
        forgeries.has(path) ? (forgeries.get(path) ?? null) : registry.metadata(path, maxBytes),
    });
    const before = (await host.json('status')).json.release;
    const run = await host.json('upgrade', '--yes');
    expect((await host.json('status')).json.release).toBe(before);
    // A recall is either refused with the metadata, or known to the host.
    if (run.code === 0 && flags.includes('--release')) expect(run.json.withdrawn).toHaveLength(1);
    return run;
  };
  return { label, expected, command };
}

const json = (bytes: Uint8Array) => JSON.parse(Buffer.from(bytes).toString());

/** Signs a snapshot and a timestamp that list another index, as a thief of those two keys could. */
async function listing({ vendor }: Scene, index: Uint8Array): Promise<Forgeries> {
  const { snapshot, timestamp } = readHeads(vendor.workspace.paths.tree);
  const keyring = openKeyring(vendor.workspace, vendor.passphrase);
  const [version, now, sha512] = [snapshot!.version + 1, vendor.clock.now(), sha512Hex(index)];
  const document = snapshotDocument(version, snapshot!.meta, now, { core: { size: index.length, sha512 } });
  const signed = await signDocument(document, keyring.signersOf('snapshot'));
  const stamp = timestampDocument(timestamp!.version + 1, metaOf(version, signed), now);
  return new Map([
    [`targets/core/${sha512}.releases.json`, index],
    [`metadata/${version}.snapshot.json`, signed],
    ['metadata/timestamp.json', await signDocument(stamp, keyring.signersOf('timestamp'))],
  ]);
}

/** Returns CORE's index with all of stable sent to the beta. */
function redirected(scene: Scene) {
  const index = json(scene.read(scene.indexPath()));
  index.signed.channels.stable.rollout = {
    release: 3,
    earlier: [2],
    percent: 99,
    salt: '0'.repeat(32),
    customers: [],
    paused: false,
  };
  return index;
}

const signedBy = (role: KeyRole) => async (scene: Scene) => {
  const { workspace, passphrase } = scene.vendor;
  return listing(
    scene,
    await signDocument(signable(redirected(scene).signed), openKeyring(workspace, passphrase).signersOf(role)),
  );
};

const manifestPath = (scene: Scene, number: number): string => {
  const { pages } = json(scene.read(scene.indexPath())).signed;
  const { releases } = json(scene.read(`targets/core/${pages[0].sha512}.releases-1.json`));
  return `targets/core/${releases[number - 1].manifest.sha512}.manifest.json`;
};

const recall = ({ vendor }: Scene) =>
  runPublisher(vendor, 'yank', 'gossip@1.0.0', '--level', 'warn', '--reason', 'slow');

/** Attacks on releases, channels and rollouts. */
export const RELEASE_ROWS: readonly AttackRow[] = [
  {
    id: 'R01',
    name: 'a mirror moves a host to another channel',
    cases: [
      attack('an edited index', 'HS-1208', [], async (scene) => {
        await runPublisher(scene.vendor, 'channel', 'set', 'nightly', '3');
        return new Map([
          [
            scene.indexPath(),
            toUtf8(
              JSON.stringify(json(scene.read(scene.indexPath()))).replace(
                '"stable":{"release":2',
                '"stable":{"release":3',
              ),
            ),
          ],
        ]);
      }),
      attack('the manifest of the beta for that of stable', 'HS-1208', [], async (scene) => {
        await release(scene.vendor, '1.1.1');
        return new Map([[manifestPath(scene, 4), scene.read(manifestPath(scene, 3))]]);
      }),
      attack('an index that the snapshot key signs', 'HS-1205', [], signedBy('snapshot')),
      attack('an index that the key of another tier signs', 'HS-1205', [], signedBy('tier-pro')),
    ],
  },
  {
    id: 'R02',
    name: 'a mirror moves a host to an older release',
    cases: [
      attack(
        'an older index, listed with stolen snapshot and timestamp keys',
        'HS-1206',
        ['--channel', 'beta'],
        async (scene) => {
          const old = scene.read(scene.indexPath());
          await release(scene.vendor, '1.3.0', '--channel', 'beta');
          await scene.host.upgrade();
          return listing(scene, old);
        },
      ),
      attack('an index from before the last stable release', 'HS-1208', [], async (scene) => {
        const old = scene.read(scene.indexPath());
        await release(scene.vendor, '1.1.1');
        return listing(scene, old);
      }),
      attack('the index is withheld from a host of the beta', 'HS-1622', ['--channel', 'beta'], async (scene) => {
        await runPublisher(scene.vendor, 'channel', 'set', 'nightly', '3');
        return new Map([[scene.indexPath(), null]]);
      }),
      attack(
        'the index is withheld from a host that a rollout has reached',
        'accepted',
        ['--channel', 'beta'],
        async (scene) => {
          await runPublisher(scene.vendor, 'channel', 'set', 'stable', '3', '--percent', '1');
          await scene.host.upgrade('--channel', 'stable');
          await runPublisher(scene.vendor, 'channel', 'pause', 'stable');
          return new Map([[scene.indexPath(), null]]);
        },
      ),
    ],
  },
  {
    id: 'R03',
    name: 'a mirror hides a recall from a pinned host',
    cases: [
      attack('the earlier list of recalls', 'HS-1208', ['--release', '1'], async (scene) => {
        const path = () =>
          `targets/${readHeads(scene.vendor.workspace.paths.tree).targets!.targets['revocations.json']!.hashes['sha512']}.revocations.json`;
        const old = scene.read(path());
        await recall(scene);
        return new Map([[path(), old]]);
      }),
      attack('the metadata from the time of the release', 'HS-1206', ['--release', '1'], async (scene) => {
        const old = scene.read('metadata/timestamp.json');
        await recall(scene);
        await scene.host.upgrade();
        return new Map([['metadata/timestamp.json', old]]);
      }),
      attack('frozen metadata', 'HS-1207', ['--release', '1'], async (scene) => {
        const old = scene.read('metadata/timestamp.json');
        scene.vendor.clock.set(NOW + 31 * 86_400_000);
        await recall(scene);
        return new Map([['metadata/timestamp.json', old]]);
      }),
      attack('the index is withheld', 'accepted', ['--release', '1'], async (scene) => {
        await recall(scene);
        await runPublisher(scene.vendor, 'channel', 'set', 'nightly', '3');
        return new Map([[scene.indexPath(), null]]);
      }),
    ],
  },
];
