import { DEFAULT_POLICY, type DecisionPoint, type Permission } from '@hypersync/access';
import type { Client } from '@hypersync/client';
import { clientHandler, type CreateNodeOptions, type Node } from '@hypersync/host';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { openClientService } from '@hypersync/network';
import { expect, onTestFinished } from 'vitest';
import { ask, startRunning, type Answered, type Asking } from '../../../runtime/api/test/running.ts';
import { clientOf } from '../../../runtime/client/test/served-cluster.ts';
import type { Environment } from '../../src/environment.ts';
import { programWith, type Finished } from '../program.ts';

/** One real node, with each way in which an application reaches it. */
export interface KeyedCluster extends AsyncDisposable {
  readonly node: Node;
  readonly apiUrl: string;
  client(): Client;
  rest(path: string, request?: Asking): Promise<Answered>;
  /** Runs a command line without quoting. */
  run(line: string, environment?: Partial<Environment>): Promise<Finished>;
  /** Runs a command that must succeed, and returns its result after checking it against its schema. */
  json(line: string): Promise<object>;
  /** Denies these permissions until the test ends. */
  deny(rule: (permission: Permission) => boolean): void;
}

export async function startKeyed(
  mechanisms: readonly string[],
  options: Partial<CreateNodeOptions> = {},
): Promise<KeyedCluster> {
  let isDenied: (permission: Permission) => boolean = () => false;
  const policy: DecisionPoint = {
    ...DEFAULT_POLICY,
    decide: (_, permissions) => (permissions.some(isDenied) ? { message: 'Denied.' } : null),
    allows: (_, permission) => !isDenied(permission),
  };
  const running = await startRunning({
    mechanisms,
    host: options.host,
    nodes: 1,
    api: { policy },
    node: () => options,
  });
  const node = running.nodes[0]!;
  const api = running.apis[0]!;
  const handler = clientHandler(node);
  const service = await openClientService({ listen: '127.0.0.1:0', insecure: true, tokens: null, handler, policy });
  const run: KeyedCluster['run'] = (line, environment = {}) => {
    const target = ['--clients', service.address, ...(line.startsWith('snapshot') ? ['--api', api.address] : [])];
    return programWith(environment, null, ...line.split(' '), ...target);
  };
  return {
    node,
    apiUrl: api.address,
    client: () => clientOf([service.address]),
    rest: (path, request) => ask(api, path, request),
    run,
    async json(line) {
      const { code, out, err } = await run(`${line} --output json`);
      expect(code, err).toBe(0);
      const result = JSON.parse(out) as { kind: string };
      checkOutput(result);
      return result;
    },
    deny(rule) {
      isDenied = rule;
      onTestFinished(() => void (isDenied = () => false));
    },
    async [Symbol.asyncDispose]() {
      await service.close({ drainMs: 0 });
      await running[Symbol.asyncDispose]();
    },
  };
}
