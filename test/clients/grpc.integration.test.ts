import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { startRunning, type Running } from '../../packages/runtime/api/test/running.ts';
import { clientHandler } from '../../packages/runtime/host/src/index.ts';
import { issueCertificates, type ClientService } from '../../packages/runtime/network/src/index.ts';
import { closeAll, serve } from '../../packages/runtime/network/test/clients.ts';
import { SHIPPED_PROTO } from './protobuf.ts';

const run = promisify(execFile);
const PYTHON_CLIENT = fileURLToPath(new URL('grpc-client.py', import.meta.url));
/** Debian's interpreter, which has the packages python3-grpcio and python3-grpc-tools. */
const PYTHON = '/usr/bin/python3';
const base64 = (text: string): string => Buffer.from(text).toString('base64');

describe('gRPC clients in other languages, over TLS', () => {
  let running: Running;
  let service: ClientService;
  let folder: string;
  beforeAll(async () => {
    running = await startRunning();
    await running.nodes[0]!.propose('first', { timeoutMs: 20_000 });
    const { authority, nodes } = issueCertificates({ nodes: [{ id: 'n1', hosts: ['127.0.0.1'] }] });
    const ca = authority.certificate;
    service = await serve(clientHandler(running.nodes[0]!), { credentials: { ca, ...nodes.get('n1')! } });
    folder = mkdtempSync(join(tmpdir(), 'hypersync-grpc-'));
    writeFileSync(join(folder, 'ca.crt'), ca);
  });
  afterAll(async () => {
    await closeAll();
    await running[Symbol.asyncDispose]();
    rmSync(folder, { recursive: true, force: true });
  });

  async function grpcurl(flags: readonly string[], ...command: string[]): Promise<string> {
    const access = ['-cacert', join(folder, 'ca.crt'), '-H', 'authorization: Bearer write-token'];
    return (await run('grpcurl', [...access, ...flags, service.address, ...command])).stdout;
  }
  const talk = async (request: object, ...flags: string[]): Promise<unknown> => {
    const data = JSON.stringify({ requests: [{ id: 1, ...request }] });
    return JSON.parse(await grpcurl([...flags, '-d', data], 'hypersync.client.v1.Clients/Talk'));
  };

  it('grpcurl lists and describes the services, and checks health', async () => {
    expect(await grpcurl([], 'list')).toContain('hypersync.client.v1.Clients');
    expect(await grpcurl([], 'describe')).toContain('rpc Talk');
    expect(JSON.parse(await grpcurl([], 'grpc.health.v1.Health/Check'))).toEqual({ status: 'SERVING' });
  });

  it('grpcurl writes through reflection and reads with the .proto file', async () => {
    const written = await talk({ propose: { key: 'color', value: base64('blue') } });
    expect(written).toMatchObject({ answers: [{ id: 1, committed: { node: 'n1' } }] });
    const read = await talk(
      { read: { key: 'color' } },
      '-import-path',
      dirname(SHIPPED_PROTO),
      '-proto',
      'client.proto',
    );
    expect(read).toMatchObject({ answers: [{ values: { values: [base64('blue')] } }] });
  });

  it('grpcurl runs a transaction and lists a prefix', async () => {
    const [key, value] = [base64('svc/a'), base64('up')];
    const txn = { compare: [{ key, operator: 'EQUAL', version: 0 }], success: [{ put: { key, value } }] };
    expect(await talk({ execute: { txn } })).toMatchObject({ answers: [{ executed: { txn: { succeeded: true } } }] });
    const listed = await talk({ execute: { range: { key: base64('svc/'), end: base64('svc0') } } });
    expect(listed).toMatchObject({ answers: [{ executed: { range: { entries: [{ key, value, version: '1' }] } } }] });
  });

  it('Python generates a client from the .proto file, and writes, compares, reads and watches', async () => {
    const outputs = [`--python_out=${folder}`, `--grpc_python_out=${folder}`];
    await run(PYTHON, ['-m', 'grpc_tools.protoc', `-I${dirname(SHIPPED_PROTO)}`, ...outputs, 'client.proto']);
    const { stdout } = await run(PYTHON, [PYTHON_CLIENT, service.address, join(folder, 'ca.crt')], {
      env: { PYTHONPATH: folder, TOKEN: 'write-token' },
    });
    expect(JSON.parse(stdout)).toEqual({ current: 'ff00', read: ['ff00'], missed: true, changed: ['ff00'] });
  });
});
