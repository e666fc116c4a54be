import { toUtf8 } from '@hypersync/base';
import { expect, it, vi } from 'vitest';
import { HttpError } from '../src/https.ts';
import { LicenseHandover } from '../src/license.ts';

const license = { secret: 'ours', bytes: toUtf8('eyJ.a.b\n') };
const refusal = (reason: string) => new HttpError(409, JSON.stringify({ detail: 'No.', details: { reason } }));
const member = (error?: Error) => ({
  giveLicense: vi.fn(async (_token: string) => {
    if (error !== undefined) throw error;
  }),
});

it('gives each content of the Secret to every ready member once', async () => {
  const [handover, members] = [new LicenseHandover(), [member(), member()]];
  expect(await handover.give(license, [], '')).toEqual({ given: '', problem: null });
  const { given } = await handover.give(license, members, '');
  expect(await handover.give(license, members, given)).toEqual({ given, problem: null });
  for (const { giveLicense } of members) expect(giveLicense.mock.calls.map(([token]) => token)).toEqual(['eyJ.a.b']);
});

it.for([
  { kind: 'invalid', error: refusal('HS-1306') },
  { kind: 'unfit', error: refusal('HS-1301') },
  { kind: 'unanswered', error: new Error('timed out') },
])('keeps trying a license that one member finds $kind', async ({ kind, error }) => {
  const outcome = await new LicenseHandover().give(license, [member(), member(error)], 'before');
  expect(outcome).toMatchObject({ given: 'before', problem: { kind, message: expect.stringContaining('license') } });
});

it('has no problem with a license that the cluster has moved on from', async () => {
  const { given, problem } = await new LicenseHandover().give(license, [member(refusal('HS-1310'))], '');
  expect([given === '', problem]).toEqual([false, null]);
});

it('asks a member that cannot take a license only once', async () => {
  const [handover, old] = [new LicenseHandover(), member(new HttpError(404, ''))];
  await handover.give(license, [old], '');
  expect(await handover.give(license, [old], '')).toEqual({ given: '', problem: null });
  expect(old.giveLicense).toHaveBeenCalledOnce();
});
