/**
 * @file The program of `helm test`. It checks that the cluster serves, and writes nothing. Its arguments are the
 * Service's URL, the name in the members' certificates, the folder of a client's Secret, and the seconds to try.
 */
import { existsSync, readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { get, type RequestOptions } from 'node:https';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

const [url, servername, folder, seconds] = process.argv.slice(-4) as [string, string, string, string];
const hasClient = existsSync(`${folder}/token`);

/** Without a client's Secret there is no CA to verify with, and no credential is sent. */
const connection: RequestOptions = hasClient
  ? {
      servername,
      ca: readFileSync(`${folder}/ca.crt`),
      allowPartialTrustChain: true,
      headers: { authorization: `Bearer ${readFileSync(`${folder}/token`, 'utf8').trim()}` },
    }
  : { rejectUnauthorized: false };

/** Returns the response's status, which must be one of those that are expected. */
async function statusOf(path: string, expected: readonly number[]): Promise<number> {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    // Without an agent, each request has its own connection, and may reach another member.
    get(url + path, { ...connection, agent: false, signal: AbortSignal.timeout(15_000) }, resolve).on('error', reject);
  });
  const [status, body] = [response.statusCode!, await text(response)];
  if (!expected.includes(status)) throw new Error(`GET ${path} has the status ${status}: ${body}`);
  return status;
}

async function check(): Promise<string> {
  await statusOf('/readyz', [200]);
  if (!hasClient) return 'The chart has no client with which to read a key.';
  const status = await statusOf('/v1/values/helm-test', [200, 400, 403]);
  if (status === 200) return "It has answered a client's read.";
  return `It accepts the client's token, but ${status === 403 ? 'the policy denies the read' : 'it has no keys to read'}.`;
}

const deadline = Date.now() + Number(seconds) * 1000;
for (;;) {
  try {
    console.log(`The cluster at ${url} is ready. ${await check()}`);
    break;
  } catch (thrown) {
    if (Date.now() >= deadline) {
      const { message, code } = thrown as NodeJS.ErrnoException;
      console.error(`error: The cluster at ${url} does not serve. ${message || code}`);
      process.exit(1);
    }
  }
  await sleep(2000);
}
