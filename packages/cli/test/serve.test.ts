// @module-tag slow
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text as textOf } from 'node:stream/consumers';
import { fixedClock, systemClock } from '@hypersync/base';
import { freePort } from '@hypersync/network';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { hostWith, tokenFor } from '../../runtime/api/test/running.ts';
import { Remote } from '../src/remote/remote.ts';
import { program, programWith } from './program.ts';

const host = hostWith('raft');
let folder = '';
let configuration = '';
beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'hypersync serve '));
  configuration = join(folder, 'n1/node.yaml');
  const { name, role, sha256 } = tokenFor('read');
  writeFileSync(join(folder, 'tokens'), `${role} ${name.replaceAll(' ', '-')} ${sha256}\n`);
});
afterEach(() => rmSync(folder, { recursive: true }));

/** Issues or renews certificates as if it were this many days from now. */
async function certify(nodes: string, days = 0): Promise<void> {
  const clock = fixedClock(systemClock.now() + days * 86_400_000);
  expect(await programWith({ clock }, null, 'certs', '--nodes', nodes, '--open-api', '--out', folder)).toMatchObject({
    code: 0,
  });
}

interface Served {
  readonly api: string;
  /** Returns the log lines with this event ID. */
  readonly told: (event: string) => readonly Record<string, unknown>[];
  readonly hangUp: () => void;
  /** As SIGTERM; resolves to the exit code. */
  readonly stop: () => Promise<number>;
}

/** Runs one member in this process. Its peers are down, but it serves its API. */
async function serve(
  env: Readonly<Record<string, string>> = {
    CONSENSUS_API_TOKENS: join(folder, 'tokens'),
    CONSENSUS_API_ADDRESS: '127.0.0.1:0',
  },
): Promise<Served> {
  const interrupted = new AbortController();
  const first = Promise.withResolvers<string>();
  const log: Record<string, unknown>[] = [];
  let hangUp = (): void => {};
  const ended = programWith(
    {
      env,
      interrupted: interrupted.signal,
      stdout: { write: (text) => first.resolve(text) },
      stderr: {
        write: (text) => {
          if (text.startsWith('{')) log.push(JSON.parse(text) as Record<string, unknown>);
        },
      },
      onHangUp: (listener) => ((hangUp = listener), () => {}),
    },
    host,
    'serve',
    '--config',
    configuration,
    '--output',
    'json',
  );
  const { api } = JSON.parse(await first.promise) as { readonly api: string };
  return {
    api,
    told: (event) => log.filter((line) => line['event'] === event),
    hangUp: () => hangUp(),
    stop: async () => {
      interrupted.abort();
      return (await ended).code;
    },
  };
}

describe('a configuration that prevents a node from starting', () => {
  it.each([
    ['too few members', 'HS-2014', /type: raft/, 'type: simple-bft'],
    ['a name that the certificate does not have', 'HS-2202', /node_id: n1/, 'node_id: n2'],
    ['the key of another certificate', 'HS-2202', /node\.key/, '../n2/node.key'],
    ['the signing key of another member', 'HS-1007', /signing\.key/, '../n2/signing.key'],
    ['a malformed signing key', 'HS-1007', /signing\.key/, 'node.yaml'],
    ['a port out of range', 'HS-2201', /(bind_address: .*:)\d+/, '$170010'],
    ['one port for two services', 'HS-1007', /(bind_address: (.*)\n +client_address:).*/, '$1 $2'],
    [
      'an unauthenticated API beyond loopback',
      'HS-2312',
      /(api_address: ).*([^]*tls_enabled: )true/,
      '$1"0.0.0.0:0"$2false',
    ],
  ])('gets the same error from validate and serve: %s', async (_, problem, from, to) => {
    await certify(`n1=127.0.0.1:${await freePort()},n2=127.0.0.1:1,n3=127.0.0.1:2`);
    const installed = hostWith('raft', 'simple-bft');
    expect(await program(installed, 'validate', configuration)).toMatchObject({ code: 0 });
    writeFileSync(configuration, readFileSync(configuration, 'utf8').replace(from, to));
    const told = await program(installed, 'validate', configuration);
    expect(told.err).toContain(problem);
    const interrupted = AbortSignal.abort();
    const served = await programWith({ interrupted }, installed, 'serve', '--config', configuration);
    expect(served).toMatchObject({ code: told.code, err: expect.stringContaining(told.err) });
  });
});

describe('a node of hypersync serve', () => {
  it('reports the expiry of the current certificates after a reload', async () => {
    const nodes = `n1=127.0.0.1:${await freePort()},n2=127.0.0.1:1,n3=127.0.0.1:2`;
    await certify(nodes);
    const node = await serve();
    const expiries = async (): Promise<Record<string, number>> => {
      const ca = readFileSync(join(folder, 'ca.crt'), 'utf8');
      const remote = new Remote({
        api: node.api,
        token: 'secret-read',
        credentials: { ca },
        interrupted: new AbortController().signal,
      });
      const found: Record<string, number> = {};
      for await (const line of remote.lines('getMetrics')) {
        const [, name = '', value] = /^hypersync_certificate_expiry_\w+\{certificate="(\w+)"\} (\d+)$/.exec(line) ?? [];
        if (value !== undefined) found[name] = Number(value);
      }
      return found;
    };
    const onDisk = (): number =>
      Date.parse(new X509Certificate(readFileSync(join(folder, 'n1/node.crt'))).validTo) / 1000;
    const before = onDisk();
    expect(await expiries()).toEqual({ peers: before, api: before });
    // Still good now, and for longer: the file alone changes nothing.
    await certify(nodes, 0.01);
    expect(onDisk()).toBeGreaterThan(before);
    expect(await expiries()).toEqual({ peers: before, api: before });
    node.hangUp();
    await expect.poll(() => node.told('access.read')).toHaveLength(1);
    expect(await expiries()).toEqual({ peers: onDisk(), api: onDisk() });
    expect(await node.stop()).toBe(0);
  });

  it('beyond loopback and without tokens, admits REST callers with a certificate', async () => {
    await certify(`n1=127.0.0.1:${await freePort()},n2=127.0.0.1:1,n3=127.0.0.1:2`);
    const port = await freePort();
    const written = readFileSync(configuration, 'utf8');
    writeFileSync(configuration, written.replace(/api_address: .*/, `api_address: "0.0.0.0:${port}"`));
    const node = await serve({});
    expect(await program(null, 'members', '--config', configuration)).toMatchObject({ code: 0 });
    const anonymous = await program(
      null,
      'members',
      '--api',
      `https://127.0.0.1:${port}`,
      '--ca',
      join(folder, 'ca.crt'),
    );
    expect(anonymous.err).toContain('HS-2301');
    expect(await node.stop()).toBe(0);
  });

  it('exports the trace of a request to traces_endpoint, at the latest when it stops', async () => {
    await certify(`n1=127.0.0.1:${await freePort()},n2=127.0.0.1:1,n3=127.0.0.1:2`);
    const [port, collected] = [await freePort(), [] as string[]];
    await using collector = createServer((request, response) => {
      void textOf(request).then((body) => (collected.push(body), response.end()));
    });
    await once(collector.listen(port, '127.0.0.1'), 'listening');
    const node = await serve({
      CONSENSUS_API_ADDRESS: '127.0.0.1:0',
      CONSENSUS_TRACES_ENDPOINT: `http://127.0.0.1:${port}/v1/traces`,
    });
    const trace = '0af7651916cd43dd8448eb211c80319c';
    const headers = { traceparent: `00-${trace}-b7ad6b7169203331-01` };
    await (await fetch(`${node.api}/v1/values/color?timeoutMs=100`, { headers })).text();
    expect(await node.stop()).toBe(0);
    expect(collected.join()).toMatch(new RegExp(`"traceId":"${trace}".*"name":"read"`));
  });

  it('status explains why the node is not ready and what to do', async () => {
    await certify(`n1=127.0.0.1:${await freePort()},n2=127.0.0.1:1,n3=127.0.0.1:2`);
    writeFileSync(join(folder, 'token'), 'secret-read');
    const status = async () => {
      const node = await serve();
      const whom = ['--api', node.api, '--ca', join(folder, 'ca.crt'), '--token-file', join(folder, 'token')];
      const { code, out, err } = await program(null, 'status', ...whom);
      await node.stop();
      return { code, out, err };
    };
    const lonely = await status();
    expect(lonely).toMatchObject({
      code: 83,
      err: expect.stringMatching(/Node "n1" cannot reach a quorum[^]*Start .* \("n2", "n3"\)/),
    });
    expect(lonely.out).toContain('Not every member has confirmed epoch 1 yet');
    expect(lonely.out + lonely.err).not.toMatch(/migration|status\(\)/);
    rmSync(join(folder, 'n1/data'), { recursive: true });
    writeFileSync(configuration, readFileSync(configuration, 'utf8').replace('data_dir', 'join: true\n  $&'));
    const newcomer = await status();
    expect(newcomer).toMatchObject({ code: 83, err: expect.stringContaining('hypersync members add') });
    expect(newcomer.out).toContain('Node "n1" is waiting to be added to the cluster');
    expect(newcomer.out + newcomer.err).not.toMatch(/not responding|is unreachable|[Rr]estart/);
  });

  it('records REST API rejections in its log and audit log', async () => {
    await certify(`n1=127.0.0.1:${await freePort()},n2=127.0.0.1:1,n3=127.0.0.1:2`);
    const node = await serve();
    const token = join(folder, 'token');
    const ask = async (secret: string, ...argv: readonly string[]): Promise<string> => {
      writeFileSync(token, secret);
      const whom = ['--api', node.api, '--ca', join(folder, 'ca.crt'), '--token-file', token];
      return (await program(null, ...argv, ...whom)).err;
    };
    expect(await ask('secret-other', 'members')).toContain('HS-2301');
    expect(await ask('secret-read', 'migrate', 'start', '--to', 'raft')).toContain('HS-2302');
    expect(await node.stop()).toBe(0);
    const refused = {
      'HS-2301': { count: 1, last: 'The token is unknown or revoked.', from: '127.0.0.1' },
      'HS-2302': {
        count: 1,
        last: 'Client "the-reader" has the role read, but this request requires admin.',
        from: '127.0.0.1',
      },
    };
    expect(node.told('api.refused')).toMatchObject([refused]);
    const audit = readFileSync(join(folder, 'n1/data/audit/000000000001.ndjson'), 'utf8').trim().split('\n');
    const entries = audit.map((line) => JSON.parse(line) as { readonly event: string; readonly facts: unknown });
    expect(entries.filter(({ event }) => event === 'api.refused')).toMatchObject([{ by: 'node', facts: refused }]);
  });
});
