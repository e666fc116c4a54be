import assert from 'node:assert/strict';
import { join } from 'node:path';
import { freePort } from '../../packages/runtime/network/src/primitives/free-port.ts';
import { eventually } from '../compat/harness/cluster.ts';
import { openInstallation, outputInProcess, serveInProcess } from '../compat/harness/in-process.ts';
import type { NodeHost } from '../e2e/harness/nodes.ts';

export interface NodesInProcess {
  /** The address of each node's REST API. */
  readonly apiAddresses: readonly string[];
  /** Runs a command in this process, and returns its JSON result. Throws if it fails. */
  hypersync(...args: readonly string[]): Promise<unknown>;
  stop(): Promise<void>;
}

/** Starts nodes in the test's process with a host's plugins, and waits until they are ready. They cannot crash. */
export async function startInProcess(host: NodeHost, configurations: readonly string[]): Promise<NodesInProcess> {
  await using opened = new AsyncDisposableStack();
  const installation = opened.adopt(await openInstallation(join(host.folder, 'root')), (one) => one.close());
  const apiAddresses: string[] = [];
  for (const path of configurations) {
    const address = `127.0.0.1:${await freePort()}`;
    apiAddresses.push(address);
    const node = await serveInProcess(installation, 'serve', '--config', path, '--api-address', address);
    opened.defer(node.stop);
  }
  for (const address of apiAddresses) {
    await eventually(async () => assert.equal((await fetch(`http://${address}/readyz`)).status, 200));
  }
  const running = opened.move();
  return {
    apiAddresses,
    hypersync: (...args) => outputInProcess(installation, ...args),
    stop: () => running.disposeAsync(),
  };
}
