/**
 * @file Decides whether object storage is reached with keys or with an identity of the platform. It sends no request.
 */
import { isAwsHost } from '../aws-domains.ts';
import { isLoopback, type Environment, type StoreSettings } from '../settings.ts';

/** A source of temporary keys on AWS. */
export type AwsIdentity = 'web identity token' | 'container role' | 'instance role';
/** A source of access tokens on Azure. */
export type AzureIdentity = 'workload identity' | 'managed identity';

const AZURE_HOST = /\.blob\.(core\.(windows\.net|usgovcloudapi\.net|chinacloudapi\.cn)|storage\.azure\.net)$/;

const hasKey = (env: Environment, name: string): boolean => Boolean(env[name] || env[`${name}_FILE`]);

/** Returns the identity to use, or null if the bucket needs keys. Keys that are set always come first. */
export function identityOf(
  { service, endpoint }: Pick<StoreSettings, 'service' | 'endpoint'>,
  env: Environment,
): AwsIdentity | AzureIdentity | null {
  return service === 's3' ? awsIdentityOf(endpoint, env) : azureIdentityOf(endpoint, env);
}

/**
 * Selects an AWS identity in the same order as Amazon's own tools, or returns null if keys must be used. An instance
 * role is selected only for Amazon's endpoints or an explicit metadata service, because other providers do not accept
 * it.
 */
export function awsIdentityOf(endpoint: string, env: Environment): AwsIdentity | null {
  if (hasKey(env, 'AWS_ACCESS_KEY_ID') || hasKey(env, 'AWS_SECRET_ACCESS_KEY')) return null;
  if (env['AWS_WEB_IDENTITY_TOKEN_FILE']) return 'web identity token';
  if (env['AWS_CONTAINER_CREDENTIALS_FULL_URI'] || env['AWS_CONTAINER_CREDENTIALS_RELATIVE_URI'])
    return 'container role';
  if (env['AWS_EC2_METADATA_DISABLED']?.toLowerCase() === 'true') return null;
  return isAwsHost(new URL(endpoint).hostname) || env['AWS_EC2_METADATA_SERVICE_ENDPOINT'] ? 'instance role' : null;
}

/**
 * Selects an Azure identity, or returns null if a key must be used. A token opens every storage account of its
 * identity, so an identity is used only with Azure itself or with an emulator on loopback.
 */
export function azureIdentityOf(endpoint: string, env: Environment): AzureIdentity | null {
  if (hasKey(env, 'AZURE_STORAGE_KEY')) return null;
  const url = new URL(endpoint);
  const isWorkload = Boolean(env['AZURE_FEDERATED_TOKEN_FILE']);
  const isEmulated = isLoopback(url) && (isWorkload || Boolean(env['AZURE_POD_IDENTITY_AUTHORITY_HOST']));
  if (url.protocol !== 'https:' || !(AZURE_HOST.test(url.hostname) || isEmulated)) return null;
  return isWorkload ? 'workload identity' : 'managed identity';
}
