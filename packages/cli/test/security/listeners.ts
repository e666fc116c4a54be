import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DEFAULT_POLICY, type Role } from '@hypersync/access';
import { openApi } from '@hypersync/api';
import { sha256Hex, toUtf8 } from '@hypersync/base';
import { AccessController, Policy } from '@hypersync/compliance/access';
import { openEtcdApi } from '@hypersync/etcd-api';
import { clientHandler } from '@hypersync/host';
import { connectClient, openClientService } from '@hypersync/network';
import { ask, catalog, type Running } from '../../../runtime/api/test/running.ts';
import { TestClient } from '../../../runtime/etcd-api/test/client.ts';
import { targetOf } from '../data/snapshot-files.ts';
import { program } from '../program.ts';

export const GRPC_STATUS = { notFound: 5, permissionDenied: 7 } as const;

/** Resolves to `ok`, or to the code of the error. */
export const outcome = (result: Promise<unknown>): Promise<string | number> =>
  result.then(() => 'ok').catch(({ code }: { code: string | number }) => code);

export type Listeners = Awaited<ReturnType<typeof openListeners>>;

/** Serves the first node over REST, gRPC and the etcd API, to clients whose token is their name. */
export async function openListeners(running: Running, roles: Readonly<Record<string, Role>>, policyText?: string) {
  const opened = new AsyncDisposableStack();
  const node = running.nodes[0]!;
  const tokens = Object.entries(roles).map(([name, role]) => ({ name, role, sha256: sha256Hex(toUtf8(name)) }));
  const policy =
    policyText === undefined
      ? DEFAULT_POLICY
      : new AccessController(await Policy.parse(policyText, 'policy.yaml'), { audit: null });
  const shared = { listen: '127.0.0.1:0', tokens, policy };
  const api = await openApi({ host: running.host, catalog, node, ...shared });
  const service = await openClientService({ handler: clientHandler(node), insecure: true, ...shared });
  const etcdApi = await openEtcdApi({ node, insecure: true, ...shared });
  for (const listener of [api, service, etcdApi]) opened.defer(() => listener.close());
  const as = (token: string) => {
    const grpc = connectClient({ addresses: [service.address], insecure: true, token });
    opened.defer(() => grpc.close());
    const rest = (line: string, body?: object) => {
      const [method, path] = line.split(' ') as [string, string];
      return ask(api, path, { method, token, body });
    };
    const command = (folder: string, ...argv: string[]) => {
      const file = join(folder, `${token}.token`);
      writeFileSync(file, token);
      return program(null, ...argv, ...targetOf(argv[1]!, api.address, service.address), '--token-file', file);
    };
    return { grpc, rest, command, etcd: opened.use(new TestClient(etcdApi.address, { token })) };
  };
  return { node, api, as, close: () => opened.disposeAsync() };
}
