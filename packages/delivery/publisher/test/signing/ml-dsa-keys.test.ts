import { verify } from 'node:crypto';
import { afterAll, expect, test } from 'vitest';
import { exportPublicKey, ML_DSA_ROLES, newestSigner, openKeyring, readKeys, writeKeys } from '../../src/keyring.ts';
import { addMlDsaKeys } from '../../src/keys/ml-dsa.ts';
import { rotateKeys } from '../../src/rotate-keys.ts';
import { makeVendorBox, NOW } from '../test-vendor.ts';

const vendor = await makeVendorBox([]);
const { workspace, passphrase } = vendor;
const classical = readKeys(workspace).filter(({ algorithm }) => algorithm !== 'ml-dsa-87');
afterAll(() => vendor.remove());

test.each(ML_DSA_ROLES)('%s signs with ML-DSA-87, and its key stays accepted after a rotation', async (role) => {
  const signer = newestSigner(openKeyring(workspace, passphrase), role);
  const message = Buffer.from('statement');
  const signature = await signer.sign(message);
  expect(signature).toHaveLength(4627);
  expect(verify(null, message, exportPublicKey(workspace, signer.id).pem, signature)).toBe(true);
  const rotated = await rotateKeys(workspace, passphrase, { role });
  expect(rotated).toMatchObject({ made: [{ id: `${role}-2` }], changed: [{ id: signer.id, state: 'accepted' }] });
});

test('a workspace without ML-DSA keys gets them once', () => {
  const records = addMlDsaKeys(workspace, classical, { passphrase, now: NOW });
  expect(records.slice(classical.length).map(({ role }) => role)).toEqual(ML_DSA_ROLES);
  expect(addMlDsaKeys(workspace, records, { passphrase, now: NOW })).toBe(records);
});

test('rotating a role without a key creates its first key', async () => {
  writeKeys(workspace, classical);
  await rotateKeys(workspace, passphrase, { role: 'root-ml-dsa' });
  expect(readKeys(workspace).slice(classical.length)).toMatchObject([{ role: 'root-ml-dsa', state: 'active' }]);
});
