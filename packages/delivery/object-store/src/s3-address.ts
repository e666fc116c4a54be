import { isAwsHost } from './aws-domains.ts';
import { invalidSettings } from './settings.ts';

const PLACEHOLDER = '{bucket}.';
const isS3Host = (hostname: string): boolean => /^s3[.-]/.test(hostname) && isAwsHost(hostname);
const isFipsHost = (hostname: string): boolean => /^s3-fips[.-]/.test(hostname) && isAwsHost(hostname);

/**
 * Returns the URL of a bucket, without a trailing slash. It is virtual-hosted if the endpoint's host starts with
 * `{bucket}.`, is already the bucket's host at AWS, or is one of AWS's FIPS hosts, which have no other style. Otherwise
 * it is path-style.
 * @throws HS-1820 if the bucket's name cannot be part of the host.
 */
export function bucketUrl(endpoint: string, bucket: string): string {
  const { protocol, host, hostname, pathname } = new URL(endpoint);
  const prefix = [PLACEHOLDER, `${bucket}.`].find((start) => hostname.startsWith(start)) ?? '';
  const isBucketHost = prefix !== '' && isS3Host(hostname.slice(prefix.length));
  const isVirtual = prefix === PLACEHOLDER || isBucketHost;
  if (!isVirtual && !isFipsHost(hostname)) return `${endpoint}/${bucket}`;
  const service = isVirtual ? host.slice(prefix.length) : host;
  if (bucket.includes('.') && isAwsHost(hostname))
    throw invalidSettings(
      'This endpoint puts the bucket into the host name, where the certificate of S3 covers no name with a dot. ' +
        'Use a bucket without a dot in its name.',
    );
  return `${protocol}//${bucket}.${service}${pathname.replace(/\/$/, '')}`;
}
