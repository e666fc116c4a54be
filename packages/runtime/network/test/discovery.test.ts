import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import type { ServerResponse } from 'node:http';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { HyperSyncError } from '@hypersync/base';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { discover, type Discovery, type DiscoverySource } from '../src/discovery/discovery.ts';
import type { DiscoveredPeer } from '../src/discovery/source.ts';
import type { Resolver } from '../src/discovery/dns.ts';
import { kubernetesSource, podApi } from '../src/discovery/kubernetes.ts';
import { eventually, testCertificates } from './members.ts';

const found: (readonly DiscoveredPeer[])[] = [];
const failures: HyperSyncError[] = [];
/** Pauses end when a test says so. */
let pauses: (() => void)[] = [];
let discovery: Discovery = { miss() {}, stop() {} };

const time = {
  monotonic: () => 0,
  wake: (_at: number, callback: () => void) => {
    pauses.push(callback);
    return () => void (pauses = pauses.filter((waiting) => waiting !== callback));
  },
};

function follow(source: DiscoverySource, names?: Resolver): void {
  const handlers = {
    found: (peers: readonly DiscoveredPeer[]) => void found.push(peers),
    failed: (error: HyperSyncError) => void failures.push(error),
  };
  discovery = discover(source, handlers, { time, ...(names === undefined ? {} : { names }) });
}

/** Signals a missing member and ends the pause of the discovery loop, once it has begun. */
async function goOn(): Promise<void> {
  discovery.miss();
  await eventually(() => expect(pauses).toHaveLength(1));
  pauses.pop()?.();
}

beforeEach(() => {
  found.length = failures.length = 0;
  pauses = [];
});
afterEach(() => discovery.stop());

describe('DNS', () => {
  it('reports only changes, and a failure once, while keeping the last list', async () => {
    const failure = new Error('queryA ESERVFAIL');
    const answers = [['10.0.0.2', '::1'], ['::1', '10.0.0.2'], failure, failure, ['10.0.0.3']];
    let asked = 0;
    const lookup = (name: string) => {
      expect(name).toBe('peers.example');
      const answer = answers[asked++] ?? [];
      return answer instanceof Error
        ? Promise.reject(answer)
        : Promise.resolve(answer.map((address) => ({ address, family: 4 })));
    };
    follow(
      { kind: 'dns', name: 'peers.example', port: 7000 },
      { lookup, resolveSrv: () => Promise.reject(new Error('not asked')) },
    );
    for (let i = 0; i < 4; i++) await goOn();
    await eventually(() => expect(found).toHaveLength(2));
    expect(found).toEqual([
      [
        { id: null, address: '10.0.0.2:7000' },
        { id: null, address: '[::1]:7000' },
      ],
      [{ id: null, address: '10.0.0.3:7000' }],
    ]);
    expect(failures.map(({ code, message }) => [code, message])).toEqual([
      ['HS-2209', 'Member discovery failed: queryA ESERVFAIL'],
    ]);
  });

  it('queries again only when a member is missing', async () => {
    let asked = 0;
    const lookup = () => Promise.resolve([{ address: `10.0.0.${++asked}`, family: 4 }]);
    follow({ kind: 'dns', name: 'peers.example', port: 7000 }, { lookup, resolveSrv: () => Promise.resolve([]) });
    await eventually(() => expect(pauses).toHaveLength(1));
    pauses.pop()?.();
    await new Promise((resolve) => setImmediate(resolve));
    expect(asked).toBe(1);
    discovery.miss();
    await eventually(() => expect(found).toHaveLength(2));
  });

  it('takes name and port from SRV records', async () => {
    const record = { name: 'n1.peers.example', port: 7001, priority: 0, weight: 0 };
    follow(
      { kind: 'srv', name: '_peers._tcp.example' },
      { lookup: () => Promise.resolve([]), resolveSrv: () => Promise.resolve([record]) },
    );
    await eventually(() => expect(found).toEqual([[{ id: 'n1', address: 'n1.peers.example:7001' }]]));
  });
});

describe('Kubernetes', () => {
  const certificates = testCertificates('api');
  let server: Server;
  let account: string;
  let slices: unknown;
  let status = 200;
  /** Takes requests and answers nothing. */
  let silent = false;
  const watches: ServerResponse[] = [];
  const asked: string[] = [];

  beforeEach(async () => {
    account = mkdtempSync(join(tmpdir(), 'hypersync-account-'));
    writeFileSync(join(account, 'token'), 'first\n');
    writeFileSync(join(account, 'ca.crt'), certificates.authority.certificate);
    writeFileSync(join(account, 'namespace'), 'prod');
    const { certificate, key } = certificates.of('api');
    server = createServer({ cert: certificate, key }, (request, response) => {
      asked.push(`${request.headers.authorization} ${request.url}`);
      if (silent) return;
      response.writeHead(status, { 'content-type': 'application/json' });
      if (status !== 200) response.end('{}');
      else if (request.url?.includes('watch=true') === true) {
        response.flushHeaders();
        watches.push(response);
      } else response.end(JSON.stringify(slices));
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  });
  afterEach(async () => {
    discovery.stop();
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
    rmSync(account, { recursive: true });
    [status, silent, watches.length, asked.length] = [200, false, 0, 0];
  });

  const slice = (...pods: [name: string, address: string][]) => ({
    metadata: { resourceVersion: '17' },
    items: [
      {
        addressType: 'IPv4',
        ports: [
          { name: 'metrics', port: 9000 },
          { name: 'peers', port: 7000 },
        ],
        endpoints: pods.map(([name, address]) => ({
          addresses: [address],
          conditions: { ready: false },
          targetRef: { kind: 'Pod', name },
        })),
      },
      {
        addressType: 'IPv6',
        ports: [{ name: 'peers', port: 7000 }],
        endpoints: [{ addresses: ['fd00::1'], hostname: 'hs-0' }],
      },
      { addressType: 'IPv4', endpoints: null, ports: null },
    ],
  });
  const service = () => {
    const address = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
    return { kind: 'kubernetes', service: 'hs', port: 'peers', api: { address, account } } as const;
  };

  it('lists the pods of a headless service, and again on a watch event', async () => {
    slices = slice(['hs-0', '10.1.0.1'], ['hs-1', '10.1.0.2']);
    follow(service());
    await eventually(() => expect(watches).toHaveLength(1));
    slices = slice(['hs-0', '10.1.0.9']);
    writeFileSync(join(account, 'token'), 'second');
    watches[0]?.write('{"type":"MODIFIED"}\n');
    await goOn();
    await eventually(() => expect(found).toHaveLength(2));
    expect(found).toEqual([
      [
        { id: 'hs-0', address: '10.1.0.1:7000' },
        { id: 'hs-1', address: '10.1.0.2:7000' },
      ],
      [{ id: 'hs-0', address: '10.1.0.9:7000' }],
    ]);
    const path =
      '/apis/discovery.k8s.io/v1/namespaces/prod/endpointslices?labelSelector=kubernetes.io%2Fservice-name%3Dhs';
    expect(asked.slice(0, 3)).toEqual([
      `Bearer first ${path}`,
      `Bearer first ${path}&watch=true&timeoutSeconds=60&resourceVersion=17`,
      `Bearer second ${path}`,
    ]);
    expect(failures).toEqual([]);
  });

  it('reports an API rejection, and recovers when it ends', async () => {
    [status, slices] = [403, slice(['hs-0', '10.1.0.1'])];
    follow(service());
    await eventually(() => expect(failures[0]?.message).toContain('returned status 403'));
    status = 200;
    await goOn();
    await eventually(() => expect(found).toHaveLength(1));
  });

  it('reports a forbidden watch once, then polls every five seconds', async () => {
    const waited: number[] = [];
    const source = kubernetesSource(service(), async (ms) => void waited.push(ms), time);
    const { signal } = new AbortController();
    status = 403;
    await expect(source.change(signal)).rejects.toThrow('returned status 403');
    await source.change(signal);
    expect(waited).toEqual([5000]);
    status = 200;
    const rung = source.change(signal);
    await eventually(() => expect(watches).toHaveLength(1));
    watches[0]?.end();
    await rung;
    status = 403;
    await expect(source.change(signal)).rejects.toThrow('returned status 403');
  });

  it('does not take a response that is no list for a service without pods', async () => {
    slices = { kind: 'Status' };
    const source = kubernetesSource(service(), () => Promise.resolve(), time);
    await expect(source.list(new AbortController().signal)).rejects.toThrow('did not return a list');
  });

  it('limits the size of a response', async () => {
    slices = { items: Array.from({ length: 100 }, () => 'x'.repeat(100_000)) };
    follow(service());
    await eventually(() => expect(failures[0]?.message).toContain('exceeds the size limit'));
  });

  it('times out on a silent API and on a dead watch connection', async () => {
    const source = kubernetesSource(service(), () => Promise.resolve(), time);
    const { signal } = new AbortController();
    slices = slice(['hs-0', '10.1.0.1']);
    await source.list(signal);
    expect(pauses).toEqual([]);
    // No event arrives and the API ignores the watch timeout, so the list must be read again.
    const rung = source.change(signal);
    await eventually(() => expect(watches).toHaveLength(1));
    const left = new Promise((resolve) => watches[0]?.once('close', resolve));
    // After another full round trip, the headers of this response have arrived.
    await source.list(signal);
    expect(pauses).toHaveLength(1);
    pauses[0]?.();
    await Promise.all([rung, left]);
    silent = true;
    const listed = expect(source.list(signal)).rejects.toMatchObject({
      code: 'HS-2209',
      message: expect.stringContaining('did not answer within 10 s'),
    });
    await eventually(() => expect(asked).toHaveLength(4));
    pauses[0]?.();
    await listed;
    expect(pauses).toEqual([]);
  });

  it('trusts only the authority of the service account', async () => {
    writeFileSync(join(account, 'ca.crt'), testCertificates('api').authority.certificate);
    follow(service());
    await eventually(() => expect(failures).toHaveLength(1));
    expect(asked).toEqual([]);
  });

  it('is found by the variables of a pod', () => {
    expect(podApi({ KUBERNETES_SERVICE_HOST: 'fd00::1', KUBERNETES_SERVICE_PORT: '443' })?.address).toBe(
      'https://[fd00::1]:443',
    );
    expect(podApi({})).toBeNull();
  });
});
