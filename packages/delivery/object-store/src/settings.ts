import { codes, HyperSyncError } from '@hypersync/base';

/** Environment variables, by name. */
export type Environment = Readonly<Record<string, string | undefined>>;

/** Where a bucket is and how to reach it. */
export interface StoreOptions {
  /** `s3://bucket/prefix` or `azure://container/prefix`. The prefix is optional. */
  readonly location: string;
  /** The service's URL. It defaults to `HYPERSYNC_STORE_ENDPOINT`, and there is no other default. */
  readonly endpoint?: string | undefined;
  /** The service's URL in signed URLs. It defaults to `HYPERSYNC_STORE_PUBLIC_ENDPOINT`, and then to `endpoint`. */
  readonly publicEndpoint?: string | undefined;
  /** The S3 region. It defaults to `AWS_REGION`, and then to `us-east-1`. */
  readonly region?: string | undefined;
  /** The environment variables, which include the credentials and the proxy settings. */
  readonly env: Environment;
  /**
   * The timeout of one attempt, in ms. A transfer gets additional time for its size.
   * @default 15000
   */
  readonly timeoutMs?: number;
  /**
   * The number of attempts for each request.
   * @default 4
   */
  readonly attempts?: number;
}

/** Validated {@link StoreOptions}. The endpoints have no trailing slash. */
export interface StoreSettings {
  readonly service: 's3' | 'azure';
  readonly location: string;
  readonly bucket: string;
  /** Empty, or ending in a slash. */
  readonly prefix: string;
  readonly endpoint: string;
  readonly publicEndpoint: string;
  readonly region: string;
}

const LOCATION = /^(s3|azure):\/\/([a-z0-9][a-z0-9.-]{1,61}[a-z0-9])((?:\/[\w-][\w.-]{0,63}){0,8})\/?$/;
const LOOPBACK = /^(localhost|127(\.\d+){3}|\[::1\])$/;

/** Whether a text is meant as the location of a bucket, and not as a path. */
export function isStoreLocation(text: string): boolean {
  return /^[a-z][a-z\d+.-]*:\/\//i.test(text);
}

/**
 * Validates the options and applies the defaults. Messages do not quote the values, which may contain a secret.
 * @throws HS-1820.
 */
export function storeSettings(options: StoreOptions): StoreSettings {
  const variable = (name: string): string | undefined => options.env[name] || undefined;
  const [, service, bucket, path = ''] = LOCATION.exec(options.location) ?? [];
  if (bucket === undefined) {
    throw invalidSettings(
      'The location must be s3://BUCKET/PREFIX or azure://CONTAINER/PREFIX. ' +
        'The name has 3 to 63 lowercase letters, digits, dots and hyphens. ' +
        'The prefix has up to 8 parts of letters, digits, dots, hyphens and underscores.',
    );
  }
  const location = `${service}://${bucket}${path}`;
  const endpoint = options.endpoint ?? variable('HYPERSYNC_STORE_ENDPOINT');
  if (endpoint === undefined)
    throw invalidSettings(`${location} has no endpoint. Pass --endpoint, or set HYPERSYNC_STORE_ENDPOINT.`);
  const publicEndpoint = options.publicEndpoint ?? variable('HYPERSYNC_STORE_PUBLIC_ENDPOINT') ?? endpoint;
  const region = options.region ?? variable('AWS_REGION') ?? 'us-east-1';
  if (!/^[\w-]{1,64}$/.test(region)) throw invalidSettings('The region must be a name such as us-gov-west-1.');
  return {
    service: service as StoreSettings['service'],
    location,
    bucket,
    prefix: path === '' ? '' : `${path.slice(1)}/`,
    endpoint: parseEndpoint(endpoint, 'The endpoint'),
    publicEndpoint: parseEndpoint(publicEndpoint, 'The public endpoint'),
    region,
  };
}

/** Whether a URL names this machine. */
export const isLoopback = ({ hostname }: URL): boolean => LOOPBACK.test(hostname);

/**
 * Returns the URL of a service without a trailing slash.
 * @throws HS-1820 if it is malformed, or would carry credentials over the network in plain text.
 */
export function parseEndpoint(text: string, name: string): string {
  const url = URL.parse(text);
  if (url === null || !/^https?:$/.test(url.protocol) || url.search + url.hash + url.username + url.password !== '')
    throw invalidSettings(`${name} must be a URL such as https://s3.example, without credentials, query or fragment.`);
  if (url.protocol === 'http:' && !isLoopback(url))
    throw invalidSettings(`${name} must use HTTPS, unless it is a loopback address.`);
  return url.href.replace(/\/+$/, '');
}

/** Creates HS-1820. */
export function invalidSettings(message: string): HyperSyncError {
  return new HyperSyncError(codes.storeSettingsInvalid, message);
}
