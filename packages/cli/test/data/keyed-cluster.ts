import { DEFAULT_POLICY, type DecisionPoint, type Permission } from '@hypersync/access';
import type { Client } from '@hypersync/client';
import { clientHandler, type Host, type Node } from '@hypersync/host';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { openClientService } from '@hypersync/network';
import { expect, onTestFinished } from 'vitest';
import { inServedCluster, type ServedCluster, type ServedOptions } from '../../../../test/world/served-cluster.ts';
import { openApi } from '../../../runtime/api/src/index.ts';
import { ask, catalog, startRunning, type Answered, type Asking } from '../../../runtime/api/test/running.ts';
import { askAt, shareCluster } from '../../../runtime/api/test/simulated.ts';
import { clientOf } from '../../../runtime/client/test/served-cluster.ts';
import type { Environment } from '../../src/environment.ts';
import { programWith, type Finished } from '../program.ts';
import { targetOf } from './snapshot-files.ts';

/** One node, with each way in which an application reaches it. */
export interface KeyedCluster extends AsyncDisposable {
  readonly node: Node;
  client(): Client;
  rest(path: string, request?: Asking): Promise<Answered>;
  /** Runs a command line without quoting. */
  run(line: string, environment?: Partial<Environment>): Promise<Finished>;
  /** Runs a command that must succeed, and returns its result after checking it against its schema. */
  json(line: string): Promise<object>;
}

export interface SimulatedKeyed extends KeyedCluster {
  readonly apiUrl: string;
  /** Denies these permissions until the test ends. */
  deny(rule: (permission: Permission) => boolean): void;
}

/** Starts a real node. */
export async function startKeyed(mechanisms: readonly string[], { host }: { host?: Host } = {}): Promise<KeyedCluster> {
  const running = await startRunning({ mechanisms, host, nodes: 1 });
  const api = running.apis[0]!;
  const node = running.nodes[0]!;
  const service = await serveClients(node, DEFAULT_POLICY);
  return {
    ...commandsAt(service.address, api.address),
    node,
    client: () => clientOf([service.address]),
    rest: (path, request) => ask(api, path, request),
    async [Symbol.asyncDispose]() {
      await service.close({ drainMs: 0 });
      await running[Symbol.asyncDispose]();
    },
  };
}

/** Runs a scenario on a simulated node. */
export function inKeyed(
  options: ServedOptions,
  scenario: (cluster: SimulatedKeyed) => Promise<unknown>,
): Promise<void> {
  return inServedCluster({ ...options, nodes: ['n1'] }, async (served) => {
    await using cluster = await serveKeyed(served);
    await scenario(cluster);
  });
}

/** Runs the tests of the current suite on one simulated node, which `setUp` receives. */
export function shareKeyed(options: ServedOptions, setUp: (cluster: SimulatedKeyed) => unknown): void {
  shareCluster({ ...options, nodes: ['n1'] }, async (served, opened) => setUp(opened.use(await serveKeyed(served))));
}

async function serveKeyed({ world, members: [member] }: ServedCluster): Promise<SimulatedKeyed> {
  let isDenied: (permission: Permission) => boolean = () => false;
  const policy: DecisionPoint = {
    ...DEFAULT_POLICY,
    decide: (_, permissions) => (permissions.some(isDenied) ? { message: 'Denied.' } : null),
    allows: (_, permission) => !isDenied(permission),
  };
  const { node } = member;
  const api = await openApi({ host: world.installed.host, catalog, node, listen: '127.0.0.1:0', tokens: null, policy });
  const service = await serveClients(node, policy);
  return {
    ...commandsAt(service.address, api.address),
    node,
    apiUrl: api.address,
    client() {
      const client = member.connect({ addresses: [service.address] });
      onTestFinished(() => client.close());
      return client;
    },
    rest: (path, request) => askAt(api.address, path, request),
    deny(rule) {
      isDenied = rule;
      onTestFinished(() => void (isDenied = () => false));
    },
    async [Symbol.asyncDispose]() {
      await service.close({ drainMs: 0 });
      await api.close();
    },
  };
}

function serveClients(node: Node, policy: DecisionPoint) {
  return openClientService({
    listen: '127.0.0.1:0',
    insecure: true,
    tokens: null,
    handler: clientHandler(node),
    policy,
  });
}

function commandsAt(clients: string, api: string): Pick<KeyedCluster, 'run' | 'json'> {
  const run: KeyedCluster['run'] = (line, environment = {}) => {
    const [command, action = ''] = line.split(' ');
    const target = command === 'snapshot' ? targetOf(action, api, clients) : ['--clients', clients];
    return programWith(environment, null, ...line.split(' '), ...target);
  };
  return {
    run,
    async json(line) {
      const { code, out, err } = await run(`${line} --output json`);
      expect(code, err).toBe(0);
      const result = JSON.parse(out) as { kind: string };
      checkOutput(result);
      return result;
    },
  };
}
