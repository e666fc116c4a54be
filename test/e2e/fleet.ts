/** @file A vendor's tree in SeaweedFS, served by two `hyper-registry` processes behind a caching nginx. */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { freePort } from '../../packages/runtime/network/src/primitives/free-port.ts';
import { startSeaweed } from '../../packages/delivery/object-store/test/servers.ts';
import { startNginx, type Nginx } from '../../registry/test/nginx.ts';
import { BackgroundProcess } from '../harness/process.ts';
import { run } from './harness/vendor.ts';

const REGISTRY = fileURLToPath(new URL('../../registry/src/main.ts', import.meta.url));

export interface Fleet extends AsyncDisposable {
  readonly proxy: Nginx;
  readonly servers: readonly ChildProcess[];
}

export async function startFleet(tree: string): Promise<Fleet> {
  await using opened = new AsyncDisposableStack();
  const store = opened.use(await startSeaweed());
  const [location, port] = [store.newLocation(), await freePort()];
  const upload = await run(process.execPath, [REGISTRY, 'restore', '--from', tree, '--tree', location], store.env);
  if (upload.code !== 0) throw new Error(upload.stderr);
  const serve = async (): Promise<{ server: ChildProcess; address: string }> => {
    const flags = ['--port', '0', '--origin', `http://127.0.0.1:${port}`, '--log-level', 'error', '--output', 'json'];
    // Clients drop their credentials when a redirect leads to another host name.
    const env = { ...store.env, HYPERSYNC_STORE_PUBLIC_ENDPOINT: store.endpoint.replace('127.0.0.1', 'localhost') };
    const server = new BackgroundProcess(process.execPath, [REGISTRY, 'serve', '--tree', location, ...flags], {
      env,
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    opened.use(server);
    const line = await server.firstLine();
    return { server: server.child, address: (JSON.parse(line) as { address: string }).address };
  };
  const started = await Promise.all([serve(), serve()]);
  const proxy = opened.use(
    await startNginx(
      started.map(({ address }) => address),
      port,
    ),
  );
  const running = opened.move();
  return { proxy, servers: started.map(({ server }) => server), [Symbol.asyncDispose]: () => running.disposeAsync() };
}

// The benchmark runs this file as a program, with a tree as its argument. It ends when its input does.
if (import.meta.main) {
  await using fleet = await startFleet(process.argv[2]!);
  console.log(JSON.stringify({ address: fleet.proxy.url, pids: fleet.servers.map(({ pid }) => pid) }));
  await once(process.stdin.resume(), 'end');
}
