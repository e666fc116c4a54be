import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort } from '../../packages/runtime/network/src/primitives/free-port.ts';
import { BackgroundProcess } from '../../test/harness/process.ts';

export interface Nginx extends AsyncDisposable {
  readonly url: string;
  /** The requests so far, with the status and what the cache did. */
  requests(): readonly { readonly path: string; readonly status: number; readonly cache: string }[];
}

/**
 * Starts nginx as a cache and load balancer in front of registry servers. Like many CDNs it ignores `Vary`, and it
 * caches responses that have no `Cache-Control`.
 */
export async function startNginx(servers: readonly string[], port?: number): Promise<Nginx> {
  const folder = mkdtempSync(join(tmpdir(), 'hypersync-nginx-'));
  chmodSync(folder, 0o755);
  const address = `127.0.0.1:${port ?? (await freePort())}`;
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path ${kind};`);
  writeFileSync(
    join(folder, 'nginx.conf'),
    `daemon off; master_process off; pid nginx.pid; error_log error.log; events { worker_connections 4096; }
    http {
      ${temporary.join(' ')}
      log_format brief '$request_uri $status $upstream_cache_status'; access_log access.log brief;
      proxy_cache_path cache keys_zone=registry:1m;
      upstream registry { ${servers.map((url) => `server ${new URL(url).host};`).join(' ')} keepalive 64; }
      server {
        listen ${address} backlog=4096;
        location / {
          proxy_pass http://registry; proxy_http_version 1.1; proxy_set_header Connection "";
          proxy_cache registry; proxy_cache_valid any 10m; proxy_ignore_headers Vary;
          add_header X-Cache $upstream_cache_status always;
        }
      }
    }`,
  );
  const nginx = new BackgroundProcess('nginx', ['-p', folder, '-c', 'nginx.conf', '-e', 'error.log'], {
    stdio: 'inherit',
  });
  const url = `http://${address}`;
  await nginx.untilReady(() => fetch(`${url}/-/health`), { intervalMs: 20 });
  return {
    url,
    requests: () =>
      [...readFileSync(join(folder, 'access.log'), 'utf8').matchAll(/^(\S+) (\d+) (\S+)$/gm)].map(
        ([, path, status, cache]) => ({ path: path!, status: Number(status), cache: cache! }),
      ),
    async [Symbol.asyncDispose]() {
      await nginx.stop();
      rmSync(folder, { recursive: true });
    },
  };
}
