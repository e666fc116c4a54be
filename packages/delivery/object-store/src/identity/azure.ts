/** @file Gets access tokens for Azure Storage from a managed identity or a workload identity. */
import { ManagedIdentityCredential, WorkloadIdentityCredential } from '@azure/identity';
import type { AccessToken, TokenCredential } from '@azure/identity';
import { connectionOptions } from '../azure-options.ts';
import type { Agents } from '../http.ts';
import { invalidSettings, parseEndpoint, type Environment } from '../settings.ts';
import { renewing } from './renewing.ts';
import type { AzureIdentity } from './source.ts';

/** Storage has this scope in all of Azure's clouds. */
const SCOPE = 'https://storage.azure.com/.default';
const PUBLIC_AUTHORITY = 'https://login.microsoftonline.com';
/** Stands for any metadata service, because an agent for plain HTTP connects directly to whichever host it is given. */
const METADATA_SERVICE = 'http://metadata.invalid';

/** Returns a credential for Azure's storage library that caches the identity's access token and renews it early. */
export function azureIdentityCredential(identity: AzureIdentity, env: Environment, agents: Agents): TokenCredential {
  let credential: WorkloadIdentityCredential | ManagedIdentityCredential | undefined;
  const getToken = renewing<AccessToken>(identity, async () => {
    credential ??= identity === 'workload identity' ? ofWorkload(env, agents) : ofMachine(env, agents);
    const value = await credential.getToken(SCOPE);
    return { value, expiresAt: value.expiresOnTimestamp };
  });
  return { getToken };
}

function ofWorkload(env: Environment, agents: Agents): WorkloadIdentityCredential {
  const { AZURE_CLIENT_ID: clientId, AZURE_TENANT_ID: tenantId, AZURE_FEDERATED_TOKEN_FILE: tokenFilePath = '' } = env;
  if (!clientId || !tenantId) throw invalidSettings('AZURE_CLIENT_ID and AZURE_TENANT_ID must both be set.');
  const authorityHost = parseEndpoint(env['AZURE_AUTHORITY_HOST'] || PUBLIC_AUTHORITY, 'AZURE_AUTHORITY_HOST');
  return new WorkloadIdentityCredential({
    ...connectionOptions(agents, authorityHost),
    clientId,
    tenantId,
    tokenFilePath,
    authorityHost,
    // Otherwise the library asks the public cloud about the authority, which a government network may not reach.
    disableInstanceDiscovery: true,
    retryOptions: { maxRetries: 1 },
  });
}

function ofMachine({ AZURE_CLIENT_ID: clientId }: Environment, agents: Agents): ManagedIdentityCredential {
  return new ManagedIdentityCredential({
    ...connectionOptions(agents, METADATA_SERVICE),
    ...(clientId && { clientId }),
    retryOptions: { maxRetries: 1 },
  });
}
