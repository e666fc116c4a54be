import { openRegistry } from '@hypersync/registry-client';
import { fakeTarball, installFake } from '@hypersync/testkit';
import { describe, expect, it } from 'vitest';
import { serve } from '../../../packages/delivery/registry-client/test/servers.ts';
import { unpackTarball } from '../../src/sources/unpack.ts';
import { mlDsaKey } from './evidence-vendor.ts';
import { ROOT } from '../fixture.ts';
import { setUp } from './evidence-host.ts';

describe('additional evidence', () => {
  it('is added by an upgrade to a generation that an older installer wrote', async () => {
    const { host, token, outcome, proven } = await setUp();
    await installFake(host.vendor, 'pro', ROOT, { fs: host.disk, license: token });
    expect(await proven()).toBeUndefined();
    expect(await outcome('upgrade')).toBe('ok');
    expect(await proven()).toMatchObject({ mlDsaKey: 'plugins-ml-dsa-1' });
    expect((await host.json('upgrade')).json.changed).toBe(false);
    expect(await outcome('rollback', '--to', '1')).toBe('ok');
  });

  it('is reused by an upgrade until the vendor rotates its key', async () => {
    const { evidence, pro, outcome, proven } = await setUp();
    await outcome(...pro);
    evidence.bundles.clear();
    evidence.publish();
    expect(await outcome('upgrade')).toBe('ok');
    evidence.packageKey = mlDsaKey('plugins-ml-dsa-2');
    await evidence.signPackages();
    evidence.publish();
    expect(await outcome('upgrade')).toBe('ok');
    expect(await proven()).toMatchObject({ mlDsaKey: 'plugins-ml-dsa-2' });
  });

  it.each([true, false])('follows a rotation of the anchor key (compiled in: %s)', async (isAnchored) => {
    const { evidence, pro, outcome } = await setUp({ isAnchored });
    await outcome(...pro);
    evidence.anchors.push(mlDsaKey('root-ml-dsa-2'));
    evidence.publish();
    expect(await outcome('upgrade')).toBe('ok');
    evidence.compileAnchor();
    expect(await outcome('rollback', '--to', '1')).toBe('ok');
  });

  it('is refused in a generation whose anchor key this host has never trusted', async () => {
    const { host, evidence, pro, outcome } = await setUp();
    await outcome(...pro);
    host.disk.remove(`${ROOT}/trust/accepted-evidence.json`);
    expect(await outcome('validate')).toBe('ok');
    evidence.anchors = [mlDsaKey('other')];
    evidence.compileAnchor();
    expect(await outcome('validate')).toBe('HS-1221');
  });

  it('is weakened only by an installation with --allow-weaker-evidence', async () => {
    const { evidence, pro, outcome, proven } = await setUp();
    await outcome(...pro);
    evidence.demand = { ...evidence.demand, mlDsa: false };
    evidence.publish();
    expect(await outcome('plan', '--allow-weaker-evidence')).toBe('ok');
    expect(await outcome('upgrade', '--yes')).toBe('HS-1222');
    expect(await outcome('upgrade', '--allow-weaker-evidence')).toBe('ok');
    expect(await proven()).toMatchObject({ mlDsaKey: null });
    expect(await outcome('upgrade')).toBe('ok');
  });

  it.each(['hypersync', 'npm'] as const)('is fetched from a registry of the kind %s', async (kind) => {
    const file = 'bundles/a-1.0.0.ml-dsa.sigstore.json';
    const bytes = Buffer.from('{}');
    const versions = { '1.0.0': { dist: { tarball: '/metadata.tgz' } } };
    await using server = await serve((request, response) => {
      versions['1.0.0'].dist.tarball = `http://${request.headers.host}/metadata.tgz`;
      const body = {
        [`/-/hypersync/${file}`]: bytes,
        '/metadata.tgz': fakeTarball(new Map([[file, bytes]])),
        '/@hypersync/metadata': JSON.stringify({
          name: '@hypersync/metadata',
          'dist-tags': { latest: '1.0.0' },
          versions,
        }),
      }[decodeURIComponent(request.url ?? '')];
      response.writeHead(body === undefined ? 404 : 200, { 'content-type': 'application/json' }).end(body);
    });
    const options = { address: server.address, kind, token: null, partials: null, environment: {} };
    const registry = await openRegistry(options, async (tarball) => unpackTarball(tarball, 'the metadata package'));
    const wanted = { name: '@hypersync/a', version: '1.0.0' };
    expect(Buffer.from((await registry.additionalBundle?.({ ...wanted, kind: 'ml-dsa' })) ?? [])).toEqual(bytes);
    expect(await registry.additionalBundle?.({ ...wanted, kind: 'witnessed' })).toBeNull();
    await registry.close();
  });
});
