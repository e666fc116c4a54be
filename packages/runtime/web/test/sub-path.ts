import { mkdtempDisposable, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { BackgroundProcess } from '../../../../test/harness/process.ts';
import { freePort } from '../../network/src/primitives/free-port.ts';

const MANUAL = new URL('../../../docs/operations/dashboard.md', import.meta.url);

/**
 * Starts nginx with the `location` block of the manual, once for each target.
 * @param targets The address of a server, by the name of the sub-path below which it appears.
 */
export async function startSubPaths(
  targets: Readonly<Record<string, string>>,
): Promise<AsyncDisposable & { readonly url: string }> {
  await using stack = new AsyncDisposableStack();
  const { path } = stack.use(await mkdtempDisposable(join(tmpdir(), 'hypersync-nginx-')));
  const block = /```nginx\n([^`]+)```/.exec(await readFile(MANUAL, 'utf8'))![1]!;
  const locations = Object.entries(targets).map(([name, address]) =>
    block.replace('/hypersync/', `/${name}/`).replace('http://127.0.0.1:8001', address),
  );
  const listen = `127.0.0.1:${await freePort()}`;
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path ${kind};`);
  await writeFile(
    join(path, 'nginx.conf'),
    `daemon off; master_process off; pid nginx.pid; events {}
    http { ${temporary.join(' ')} access_log off; server { listen ${listen}; ${locations.join('')} } }`,
  );
  const nginx = new BackgroundProcess('nginx', ['-p', path, '-c', 'nginx.conf', '-e', 'stderr'], { stdio: 'ignore' });
  stack.defer(() => nginx.stop('SIGKILL'));
  const url = `http://${listen}`;
  await nginx.untilReady(() => fetch(url), { intervalMs: 20 });
  return Object.assign(stack.move(), { url });
}
