/** @file Gets temporary keys from AWS. Each source loads only its own library. */
import { LIMITS } from '@hypersync/base';
import { send, type Agents } from '../http.ts';
import { invalidSettings, parseEndpoint, type Environment } from '../settings.ts';
import { renewing } from './renewing.ts';
import type { AwsIdentity } from './source.ts';

/** The credentials that sign a request to S3. Only temporary keys have a session token. */
export interface AwsKeys {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
}

type TemporaryKeys = AwsKeys & { readonly expiration?: Date };

/** The part of the library's request that a call of STS uses. */
interface StsRequest {
  readonly method: string;
  readonly protocol: string;
  readonly hostname: string;
  readonly port?: number;
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string;
}

/** The limits for a service on the same machine. The libraries' default of one second is too short on a busy one. */
const LOCAL = { timeout: 3000, maxRetries: 1 } as const;
/**
 * A logger that drops everything. The libraries would otherwise print their warnings on the console, with the errors of
 * their requests.
 */
const SILENT = { debug() {}, info() {}, warn() {}, error() {} };

/** Returns a function that resolves to the current keys of an identity. */
export function awsIdentityKeys(
  identity: AwsIdentity,
  region: string,
  env: Environment,
  agents: Agents,
): () => Promise<AwsKeys> {
  const sources: Readonly<Record<AwsIdentity, () => Promise<TemporaryKeys>>> = {
    'web identity token': () => fromWebIdentity(region, env, agents),
    'container role': () => fromContainer(env),
    'instance role': fromInstance,
  };
  return renewing(identity, async () => {
    const { accessKeyId, secretAccessKey, sessionToken, expiration } = await sources[identity]();
    const value = { accessKeyId, secretAccessKey, ...(sessionToken !== undefined && { sessionToken }) };
    return { value, expiresAt: expiration?.getTime() ?? Infinity };
  });
}

async function fromWebIdentity(region: string, env: Environment, agents: Agents): Promise<TemporaryKeys> {
  const { AWS_ROLE_ARN: roleArn, AWS_ENDPOINT_URL_STS: endpoint } = env;
  if (!roleArn) throw invalidSettings('AWS_ROLE_ARN is not set.');
  const handle = async ({ method, protocol, hostname, port, path, headers, body }: StsRequest) => {
    const url = new URL(`${protocol}//${hostname}:${port ?? ''}${path}`);
    const signal = AbortSignal.timeout(LIMITS.downloadConnectMs);
    const response = await send(agents, url, { method, headers, body, signal });
    return { response: { statusCode: response.statusCode, headers: response.headers, body: response } };
  };
  const { fromTokenFile } = await import('@aws-sdk/credential-provider-web-identity');
  return fromTokenFile({
    roleArn,
    webIdentityTokenFile: env['AWS_WEB_IDENTITY_TOKEN_FILE'] ?? '',
    roleSessionName: env['AWS_ROLE_SESSION_NAME'] || 'hypersync',
    logger: SILENT,
    clientConfig: {
      region,
      requestHandler: { handle },
      ...(endpoint && { endpoint: parseEndpoint(endpoint, 'AWS_ENDPOINT_URL_STS') }),
    },
  })();
}

async function fromContainer(env: Environment): Promise<TemporaryKeys> {
  const { fromHttp } = await import('@aws-sdk/credential-provider-http');
  return fromHttp({
    ...LOCAL,
    logger: SILENT,
    awsContainerCredentialsFullUri: env['AWS_CONTAINER_CREDENTIALS_FULL_URI'] ?? '',
    awsContainerCredentialsRelativeUri: env['AWS_CONTAINER_CREDENTIALS_RELATIVE_URI'] ?? '',
    awsContainerAuthorizationToken: env['AWS_CONTAINER_AUTHORIZATION_TOKEN'] ?? '',
    awsContainerAuthorizationTokenFile: env['AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE'] ?? '',
  })();
}

async function fromInstance(): Promise<TemporaryKeys> {
  const { fromInstanceMetadata } = await import('@smithy/credential-provider-imds');
  return fromInstanceMetadata({ ...LOCAL, logger: SILENT })();
}
