/** @file Writes the data directory of a node on an in-memory host. */
import { frame } from '@hypersync/storage';
import { AbiWriter } from '../../../packages/sdk/interface/src/index.ts';
import { encodeGenesis, type Epoch } from '../../../packages/runtime/host/src/epoch/epoch.ts';
import type { Host } from '../fixture.ts';

export function writeFile({ disk }: Host, path: string, bytes: Uint8Array): void {
  for (const { index } of path.matchAll(/(?<=.)\//g))
    if (disk.stat(path.slice(0, index)) === null) disk.makeDirectory(path.slice(0, index), 0o755);
  disk.writeFile(path, bytes, 0o644);
}

/** Stores an epoch with the runtime's own encoders. */
export function enterEpoch(
  host: Host,
  dataDir: string,
  epoch: Pick<Epoch, 'number' | 'mechanism' | 'featureVersion' | 'format'>,
  size = 1,
): void {
  const framed = (bytes: Uint8Array): Uint8Array => frame(bytes, { sequence: 0, salt: 0 }, Buffer.alloc(0));
  const members = Array.from({ length: size }, (_, i) => ({ id: `n${i + 1}`, address: '', weight: 1, publicKey: '' }));
  const config = { longerThanOneSector: 'x'.repeat(600) };
  const writer = new AbiWriter(Number.MAX_SAFE_INTEGER, 1024);
  writer.bytes(encodeGenesis({ epoch: { ...epoch, config, members }, transferred: { kind: 'nothing' } }));
  writer.flag(false);
  writeFile(host, `${dataDir}/epochs/${epoch.number}/begin`, framed(writer.written()));
  if (host.disk.stat(`${dataDir}/node`) === null) writeFile(host, `${dataDir}/node`, framed(Buffer.from('n1')));
}
