/** @file Baseline byte streams on loopback: plain TCP, or grpc-js with mutual TLS as the host uses it. */
import { readFileSync } from 'node:fs';
import { createConnection, createServer } from 'node:net';
import { join } from 'node:path';
import { Client, credentials, Server, ServerCredentials } from '@grpc/grpc-js';

/** The folder of a member's certificate, for gRPC; `-` for TCP. */
export type Way = string;

export interface BareStream {
  on(event: 'data' | 'error', listener: (bytes: Buffer) => void): unknown;
  write(bytes: Buffer): unknown;
}

const PATH = '/bare/Stream';
const OPTIONS = { 'grpc.enable_channelz': 0, 'grpc.enable_retries': 0, 'grpc.ssl_target_name_override': 'bare' };
const same = (bytes: Buffer): Buffer => bytes;

export function dialBare(way: Way, port: number): BareStream {
  if (way === '-') return createConnection({ host: '127.0.0.1', port, noDelay: true });
  const tls = credentials.createSsl(...filesIn(way), { checkServerIdentity: () => undefined });
  return new Client(`127.0.0.1:${port}`, tls, OPTIONS).makeBidiStreamRequest(PATH, same, same);
}

export function listenBare(way: Way, port: number, serve: (stream: BareStream) => void, ready: () => void): void {
  if (way === '-') return void createServer({ noDelay: true }, serve).listen(port, '127.0.0.1', ready);
  const [ca, key, certificate] = filesIn(way);
  const coding = {
    requestSerialize: same,
    requestDeserialize: same,
    responseSerialize: same,
    responseDeserialize: same,
  };
  const server = new Server(OPTIONS);
  server.addService({ serve: { path: PATH, requestStream: true, responseStream: true, ...coding } }, { serve });
  const tls = ServerCredentials.createSsl(ca, [{ private_key: key, cert_chain: certificate }], true);
  server.bindAsync(`127.0.0.1:${port}`, tls, (error) => {
    if (error !== null) throw error;
    ready();
  });
}

function filesIn(folder: string): [ca: Buffer, key: Buffer, certificate: Buffer] {
  const file = (name: string): Buffer => readFileSync(join(folder, name));
  return [file('ca.crt'), file('node.key'), file('node.crt')];
}
