import { expect, it } from 'vitest';
import { IDENTITY, ISSUER } from '../../../packages/delivery/publisher/test/sigstore/sigstore-services.ts';
import { setUp } from './evidence-host.ts';

it.each([false, true])(
  'additional evidence travels through an offline bundle into the generation (keyless: %s)',
  async (isKeyless) => {
    const { host, evidence, pro, outcome, load, proven } = await setUp();
    await evidence.witnessPackages({ isKeyless });
    evidence.publish();
    expect(await outcome('bundle', ...pro, '--out', '/tmp/pro.tgz')).toBe('ok');
    host.registry = () => expect.unreachable();
    expect(await outcome(...pro, '--offline', '/tmp/pro.tgz')).toBe('ok');
    const expected = {
      algorithm: 'ecdsa-p256-sha256',
      mlDsaKey: 'plugins-ml-dsa-1',
      hsm: false,
      timestamps: [{ time: expect.any(String) }],
      logEntries: [{ index: expect.any(String) }],
      identity: isKeyless ? { issuer: ISSUER, identity: IDENTITY } : null,
    };
    expect(await proven()).toMatchObject(expected);
    expect((await load()).runtimeAdditionalEvidence).toMatchObject(expected);
  },
);
