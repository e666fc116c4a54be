import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { codes, HyperSyncError, isHyperSyncError, shellWord, type ErrorCode } from '@hypersync/base';
import { checkNodes } from '@hypersync/host';
import { formatAddress, freePort, loopbackHost } from '@hypersync/network';
import { clusterFiles } from '../cluster-files.ts';
import { aborted, integerFlag, type Context } from '../context.ts';
import { withInstallation } from '../installation.ts';
import { Remote } from '../remote/remote.ts';
import { table } from '../report.ts';
import { installedOn, requireDefaultMechanism, sizeWithDefault } from '../default-mechanism.ts';
import { writeFiles } from './certs.ts';

export interface DemoFlags {
  readonly nodes?: string;
  readonly mechanism?: string;
}

interface DemoNode {
  readonly id: string;
  readonly pid: number;
  /** URL of its REST API. */
  readonly api: string;
}

/** The first line that `serve --output json` prints. */
interface StartupLine {
  readonly api?: string;
  readonly error?: { readonly code: ErrorCode; readonly message: string; readonly hint: string };
}

/** Runs a cluster of real processes on this machine until interrupted, then deletes its files. */
export async function demo(context: Context, flags: DemoFlags): Promise<number> {
  const { environment, report } = context;
  const { count, mechanism } = await chooseCluster(context, flags);
  const folder = mkdtempSync(join(tmpdir(), 'hypersync-demo-'));
  const processes: ChildProcess[] = [];
  try {
    const members = await writeCluster(context, { folder, count, mechanism });
    const ids = members.map(({ id }) => id);
    report.note(`Starting ${count} nodes with ${mechanism}, each in its own process, connected by mutual TLS.`);
    for (const id of ids) processes.push(startNode(context, join(folder, id, 'node.yaml')));
    const nodes = await Promise.all(processes.map((process, i) => ready(process, ids[i]!)));
    const remote = new Remote({
      api: nodes[0]!.api,
      token: null,
      credentials: null,
      interrupted: environment.interrupted,
    });
    const value = await firstDecision(remote);
    const client = {
      addresses: members.map(({ clientAddress }) => clientAddress),
      folder: join(folder, 'clients/app'),
    };
    const info = { mechanism, folder, nodes, client, value };
    const text = demoText(context, info, (await remote.call('getCluster')).leader);
    report.item({ schemaVersion: 1, kind: 'demo', ...info, value: value ?? '' }, text);
    await aborted(environment.interrupted);
    return 0;
  } catch (thrown) {
    if (environment.interrupted.aborted) return 0;
    throw thrown;
  } finally {
    await Promise.all(processes.map(stop));
    rmSync(folder, { recursive: true, force: true });
  }
}

const USUAL_NODES = 3;

/**
 * Completes the flags: by default, three nodes or as many as the limits allow, and the installed mechanism with the
 * strongest guarantee.
 * @throws HS-2013 or HS-2014 if the tier, the license or the mechanism does not allow the cluster.
 */
function chooseCluster(
  context: Context,
  flags: DemoFlags,
): Promise<{ readonly count: number; readonly mechanism: string }> {
  const asked = flags.nodes === undefined ? null : integerFlag(flags.nodes, '--nodes', { most: 16 });
  return withInstallation(context, undefined, async (host) => {
    const { byTier, byLicense } = host.limits;
    const usual = Math.min(USUAL_NODES, ...[byTier, byLicense ?? 0].filter((limit) => limit > 0));
    const catalog = installedOn(context.environment.catalog(), host);
    const size = asked ?? sizeWithDefault(catalog, usual) ?? usual;
    const chosen = flags.mechanism ?? requireDefaultMechanism(catalog, size, '--nodes');
    const { id, entry } = host.plugin(chosen);
    const count = asked ?? Math.max(usual, entry.profile.minNodes);
    checkNodes(count, entry, host.limits);
    return { count, mechanism: id };
  });
}

async function writeCluster(
  { environment }: Context,
  { folder, count, mechanism }: { readonly folder: string; readonly count: number; readonly mechanism: string },
): Promise<readonly { readonly id: string; readonly clientAddress: string }[]> {
  const ports = await Promise.all(Array.from({ length: 3 * count }, freePort));
  const members = Array.from({ length: count }, (_, i) => ({
    id: `n${i + 1}`,
    address: formatAddress({ host: loopbackHost(), port: ports[3 * i]! }),
    clientAddress: formatAddress({ host: loopbackHost(), port: ports[3 * i + 1]! }),
    apiAddress: formatAddress({ host: loopbackHost(), port: ports[3 * i + 2]! }),
    signingKey: null,
    joins: false,
  }));
  const { clock, random } = environment;
  const clients = [{ name: 'app', role: 'write' }] as const;
  writeFiles(folder, clusterFiles({ members, clients, mechanism, openApi: true, authority: null, clock, random }));
  return members;
}

function startNode({ environment, root }: Context, configuration: string): ChildProcess {
  const [interpreter = '', ...program] = environment.self;
  const flags = ['serve', '--config', configuration, '--root', root ?? '', '--output', 'json'];
  return spawn(interpreter, [...program, ...flags], { stdio: ['ignore', 'pipe', 'pipe'] });
}

/**
 * Waits for the line that a node prints once it runs.
 * @throws The node's startup error, or HS-2020 if it exits without output.
 */
async function ready(process: ChildProcess, id: string): Promise<DemoNode> {
  let stderr = '';
  process.stderr?.setEncoding('utf8').on('data', (text: string) => (stderr = (stderr + text).slice(-2000)));
  const ended = once(process, 'close').then(([code]) => {
    throw new HyperSyncError(codes.nodeNotRunning, `Node "${id}" exited with code ${code}:\n${stderr}`);
  });
  const lines = createInterface({ input: process.stdout! });
  const [line] = await Promise.race([once(lines, 'line') as Promise<[string]>, ended]);
  const { api = '', error } = JSON.parse(line) as StartupLine;
  if (error !== undefined) throw new HyperSyncError(error.code, `Node "${id}": ${error.message}`, { hint: error.hint });
  return { id, pid: process.pid ?? 0, api };
}

/** Writes a key and returns its value, or null if the mechanism has no keys. */
async function firstDecision(remote: Remote): Promise<string | null> {
  const body = { key: 'hello', value: 'world', timeoutMs: 30_000 };
  try {
    await remote.call('propose', { body });
    return body.value;
  } catch (cause) {
    if (!isHyperSyncError(cause)) throw cause;
    if (cause.code === codes.unsupportedOperation) return null;
    const message = `The cluster started, but its first proposal failed: ${cause.code} ${cause.message}`;
    throw new HyperSyncError(codes.requestTimeout, message, { cause });
  }
}

interface DemoInfo {
  readonly mechanism: string;
  readonly folder: string;
  readonly nodes: readonly DemoNode[];
  /** Client addresses and the directory with client credentials, for applications. */
  readonly client: { readonly addresses: readonly string[]; readonly folder: string };
  readonly value: string | null;
}

function demoText(
  { root }: Context,
  { mechanism, folder, nodes, client, value }: DemoInfo,
  leader: string | null,
): string {
  const launcher = `${root}/bin/hypersync`;
  const hypersync = root !== null && existsSync(launcher) ? shellWord(launcher) : 'hypersync';
  const outcome = value === null ? 'It has operations of its own instead of keys.' : `First decision: hello = ${value}`;
  const commands = value === null ? ['status', 'operations'] : ['status', 'put color blue', 'get color'];
  // The commands go to a node that survives the suggested failure.
  const victim = nodes.length > 2 ? (nodes.find(({ id }) => id === leader) ?? nodes.at(-1)) : undefined;
  const survivor = nodes.find((node) => node !== victim);
  const effect = victim?.id === leader ? 'the leader; another node takes over' : 'one node; the others keep running';
  return [
    `${nodes.length} nodes are running ${mechanism}. ${outcome}`,
    '',
    table(nodes.map(({ id, pid, api }) => [`  ${id}`, `process ${pid}`, `dashboard ${api}`])),
    '',
    'Try in another terminal:',
    `  export CONSENSUS_CONFIG=${shellWord(join(folder, survivor?.id ?? '', 'node.yaml'))}`,
    ...commands.map((command) => `  ${hypersync} ${command}`),
    ...(victim === undefined ? [] : [`  kill -9 ${victim.pid}    # kills ${effect}`]),
    '',
    'Client addresses and credentials for your own program:',
    `  ${client.addresses.join(',')} ${shellWord(client.folder)}`,
    '',
    'Press Ctrl-C to stop the cluster and delete its files.',
  ].join('\n');
}

function stop(process: ChildProcess): Promise<void> {
  return new Promise((resolve) => {
    if (process.exitCode !== null || process.signalCode !== null || process.pid === undefined) return resolve();
    process.once('exit', () => resolve());
    process.kill('SIGTERM');
  });
}
