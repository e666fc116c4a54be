/**
 * @file Prints a node's judgement of its cluster for compose.sh, which pipes this file into the node's container:
 * `ID READY MAY_STILL_FAIL MECHANISM MEMBERS_THAT_ARE_UP...`. Unlike `hypersync status`, it needs neither the
 * installation nor a valid configuration, which the change that is being rolled out may have broken. If the access
 * policy denies the node's own certificate, it prints `denied READY`.
 */
import { readFileSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import { dirname, resolve } from 'node:path';
import { json } from 'node:stream/consumers';

interface Cluster {
  readonly node: string;
  readonly mayStillFail: number;
  readonly mechanism: { readonly id: string };
  readonly status: { readonly ready: boolean } | null;
  readonly members: readonly { readonly id: string; readonly peer: { readonly connected: boolean } | null }[];
  /** Nodes of release 0.1.0 do not report it. */
  readonly health?: {
    readonly ready: boolean;
    readonly members: readonly { readonly id: string; readonly state: string }[];
  };
}

const CONFIGURATION = process.env['CONSENSUS_CONFIG'] ?? '/etc/hypersync/node.yaml';
const USUAL_PORT = '8000';

function readIfPresent(name: string): string {
  try {
    return readFileSync(resolve(dirname(CONFIGURATION), name), 'utf8');
  } catch {
    return '';
  }
}

function findSetting(variable: string, key: string): string | undefined {
  return (
    process.env[variable] ?? new RegExp(`^ +${key}: *["']?([^\\s"']+)`, 'm').exec(readIfPresent(CONFIGURATION))?.[1]
  );
}

type Client = Pick<typeof https, 'get'>;

function get(client: Client, port: string, path: string): Promise<http.IncomingMessage> {
  const options = {
    host: '127.0.0.1',
    port,
    path,
    cert: readIfPresent(findSetting('CONSENSUS_TLS_CERT', 'cert_file') ?? 'node.crt'),
    key: readIfPresent(findSetting('CONSENSUS_TLS_KEY', 'key_file') ?? 'node.key'),
    // The connection stays inside the container, and the certificate need not name loopback.
    rejectUnauthorized: false,
    signal: AbortSignal.timeout(3000),
  };
  return new Promise((done, fail) => {
    client.get(options, done).on('error', fail);
  });
}

async function ask(client: Client, port: string): Promise<string> {
  const response = await get(client, port, '/v1/cluster');
  const body = await json(response);
  if (response.statusCode === 403) return `denied ${(await get(client, port, '/readyz')).resume().statusCode === 200}`;
  if (response.statusCode !== 200) throw new Error(`The API answered with ${response.statusCode}.`);

  const { node, mayStillFail, mechanism, status, members, health } = body as Cluster;
  const up =
    health?.members.filter(({ state }) => state === 'up') ?? members.filter(({ peer }) => peer?.connected ?? true);
  const isReady = (health ?? status)?.ready === true;
  return [node, isReady, mayStillFail, mechanism.id, ...up.map(({ id }) => id)].join(' ');
}

const configuredPort = findSetting('CONSENSUS_API_ADDRESS', 'api_address')?.split(':').at(-1);
const ports = [...new Set([USUAL_PORT, configuredPort ?? USUAL_PORT])];
console.log(await Promise.any(ports.map((port) => ask(https, port).catch(() => ask(http, port)))));
