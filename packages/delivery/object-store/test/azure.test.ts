import { BlobSASPermissions, BlobServiceClient, generateBlobSASQueryParameters } from '@azure/storage-blob';
import { expect, it, onTestFinished, vi } from 'vitest';
import { openStore } from '../src/index.ts';

const KEY = {
  signedObjectId: 'object',
  signedTenantId: 'tenant',
  signedStartsOn: new Date('2020-01-01'),
  signedExpiresOn: new Date('2100-01-01'),
  signedService: 'b',
  signedVersion: '2025-01-05',
  value: btoa('a delegation key'),
};

// Signing needs only the delegation key, so with this stand-in for it, no token is requested and nothing is sent.
it.each(['acme.blob.core.windows.net', 'acme.z18.blob.storage.azure.net'])(
  'an identity signs a download from %s for the account acme',
  async (host) => {
    const lend = vi.spyOn(BlobServiceClient.prototype, 'getUserDelegationKey').mockResolvedValue(KEY as never);
    onTestFinished(() => lend.mockRestore());
    const env = {
      AZURE_FEDERATED_TOKEN_FILE: 'unused',
      AZURE_CLIENT_ID: 'client',
      AZURE_TENANT_ID: 'tenant',
      AZURE_AUTHORITY_HOST: 'https://127.0.0.1:1',
      HTTPS_PROXY: 'http://127.0.0.1:1',
    };
    const store = await openStore({ location: 'azure://tree', endpoint: `https://${host}`, env });
    const { searchParams } = new URL(await store.signedUrl('head.json', 60));
    const permissions = BlobSASPermissions.parse('r');
    const grant = {
      containerName: 'tree',
      blobName: 'head.json',
      permissions,
      expiresOn: new Date(searchParams.get('se')!),
    };
    expect(searchParams.get('sig')).toBe(generateBlobSASQueryParameters(grant, KEY, 'acme').signature);
  },
);
