/**
 * @file The program that compose-nodes.sh pipes into a node's container. Unlike `hypersync status`, it needs neither
 * the installation nor a valid configuration, which the change that is being rolled out may have broken.
 *
 * - `view` prints `READY MECHANISM VIEW` for this node. The mechanism is `-` if it is unknown, and the view is JSON.
 * - `roles SERVICES VIEWS` prints `SERVICE ROLE` for each service. `VIEWS` has each service's name and its `view` line.
 */
import { readFileSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import { dirname, resolve } from 'node:path';
import { json } from 'node:stream/consumers';
import { roleOf, type View } from '../compose.ts';
import { HttpError } from '../https.ts';
import { judgementOf, type ClusterAnswer } from '../report.ts';

const CONFIGURATION = process.env['CONSENSUS_CONFIG'] ?? '/etc/hypersync/node.yaml';
const USUAL_PORT = '8000';

function readIfPresent(name: string): string {
  try {
    return readFileSync(resolve(dirname(CONFIGURATION), name), 'utf8');
  } catch {
    // The probe must work with a broken configuration. Without a file, it tries the defaults or no certificate.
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

const lineOf = (isReady: boolean, mechanism: string, view: View): string =>
  `${isReady} ${mechanism} ${JSON.stringify(view)}`;

async function ask(client: Client, port: string): Promise<string> {
  const response = await get(client, port, '/v1/cluster');
  const body = await json(response);
  if (response.statusCode === 403) {
    const isReady = (await get(client, port, '/readyz')).resume().statusCode === 200;
    return lineOf(isReady, '-', { kind: 'denied', isReady });
  }
  if (response.statusCode !== 200) throw new HttpError(response.statusCode!, JSON.stringify(body));

  const cluster = body as ClusterAnswer;
  const judgement = judgementOf(cluster);
  const members = cluster.members.map(({ id }) => id);
  return lineOf(judgement.isReady, cluster.mechanism.id, { kind: 'judgement', judgement, members });
}

function askOwnNode(): Promise<string> {
  const configuredPort = findSetting('CONSENSUS_API_ADDRESS', 'api_address')?.split(':').at(-1);
  const ports = [...new Set([USUAL_PORT, configuredPort ?? USUAL_PORT])];
  // The node may serve HTTPS or plain HTTP, so any failure of the first is a reason to try the second.
  return Promise.any(ports.map((port) => ask(https, port).catch(() => ask(http, port))));
}

function rolesOf(services: readonly string[], lines: string): string {
  const matches = [...lines.matchAll(/^(\S+) \S+ \S+ (.+)$/gm)];
  const views = new Map(matches.map(([, service, view]) => [service!, JSON.parse(view!) as View]));
  return services.map((service) => `${service} ${roleOf(service, services, views)}`).join('\n');
}

const [command, services = '', views = ''] = process.argv.slice(2);
console.log(command === 'roles' ? rolesOf(services.split(/\s+/), views) : await askOwnNode());
