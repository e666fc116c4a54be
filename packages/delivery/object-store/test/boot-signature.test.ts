// @module-tag linux
// The boot script of AWS instances signs its own requests. This compares it with the signer of the S3 driver.
import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { AwsV4Signer } from 'aws4fetch';
import { expect, it } from 'vitest';

const SCRIPT = fileURLToPath(new URL('../../../../deployment/cloud/cluster/boot/aws.sh', import.meta.url));
const KEYS = JSON.stringify({ AccessKeyId: 'id', SecretAccessKey: 'se/cret', Token: 'to+ken=' });
/** Answers metadata requests with the credentials, and prints curl's options for any other request. */
const HARNESS = `. "$0"; field() { cat; }
request() { options=$(cat); case $* in *METADATA*) echo "$KEYS" ;; *) printf '%s' "$options" ;; esac; }; "$1"`;

it.each([
  ['read_installer', 's3', 'https://bucket.example/hyper-install'],
  ['read_secret', 'secretsmanager', 'https://secrets.example/'],
])('%s signs every header without the help of curl', async (call, service, url) => {
  const region = 'us-gov-west-1';
  const settings = { region, metadata: 'METADATA', installer_url: url, secret_url: url.slice(0, -1), secret_id: 'a' };
  const env = { PATH: process.env['PATH'], KEYS, ...settings };
  const options = execFileSync('sh', ['-c', HARNESS, SCRIPT, call], { env, encoding: 'utf8' });
  const headers = new Headers(
    [...options.matchAll(/^header = "(.+?):(.*)"$/gm)].map(([, name = '', value = '']): [string, string] => [
      name,
      value,
    ]),
  );
  const sent = headers.get('authorization');
  headers.delete('authorization');
  const body = service === 's3' ? null : '{"SecretId":"a"}';
  const credentials = { accessKeyId: 'id', secretAccessKey: 'se/cret', sessionToken: 'to+ken=' };
  const datetime = headers.get('x-amz-date') ?? '';
  const signer = new AwsV4Signer({ ...credentials, url, service, region, headers, body, datetime, allHeaders: true });
  expect(sent).toContain('x-amz-security-token');
  expect(sent).toBe(await signer.authHeader());
});
