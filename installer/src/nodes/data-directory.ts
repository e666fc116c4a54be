/** @file Reads the few facts of a node's data directory that every release stores in the same way. */
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import { count } from '@hypersync/base/shape';
import type { FileSystem } from '@hypersync/store';

/** What a node needs from an installation, according to the newest epoch that it has entered. */
export interface LocalNode {
  readonly name: string;
  readonly dataDir: string;
  readonly mechanism: string;
  readonly members: number;
  readonly featureVersion: number;
  /** The mechanism's own format. */
  readonly format: number;
  /** Whether the cluster decides the security settings, so that the node's policy file has no effect. */
  readonly hasAdoptedSecurity: boolean;
}

/** A durable file is a header and its content, in sectors that each end with a marker byte. */
const SECTOR = 512;
const HEADER = 20;
const VERSIONED_OWNER = /\(node (\S+) at feature version (\d+);/;

/**
 * Reads what the node in a data directory needs. Returns null if no node has entered an epoch there.
 * @throws If the directory is unreadable or damaged.
 */
export function readLocalNode(fs: FileSystem, dataDir: string): LocalNode | null {
  if (fs.stat(`${dataDir}/epochs`) === null) return null;
  // A migration that was only prepared leaves a folder without a genesis.
  const genesisPath = fs
    .readDirectory(`${dataDir}/epochs`)
    .filter((name) => /^\d+$/.test(name))
    .toSorted((a, b) => Number(b) - Number(a))
    .map((name) => `${dataDir}/epochs/${name}/begin`)
    .find((path) => fs.stat(path) !== null);
  if (genesisPath === undefined) return null;
  const genesis = lengthPrefixed(readContentStart(fs, genesisPath));
  const record = JSON.parse(lengthPrefixed(genesis).toString()) as Record<string, unknown>;
  const { mechanism, members, security, format = 1 } = (record['epoch'] ?? record) as Record<string, unknown>;
  const { featureVersion = 1 } = record;
  if (typeof mechanism !== 'string' || !Array.isArray(members) || !count(format) || !count(featureVersion))
    throw new HyperSyncError(codes.invalidEpoch, `${genesisPath} does not contain a valid epoch record.`);
  const owner = fs.stat(`${dataDir}/node`) === null ? '' : readContentStart(fs, `${dataDir}/node`).toString();
  const [, id = owner, ownerVersion = 1] = VERSIONED_OWNER.exec(owner) ?? [];
  return {
    name: /^[\w.-]+$/.test(id) ? id : dataDir,
    dataDir,
    mechanism: mechanism.replaceAll(/\p{Cc}/gu, ''),
    members: members.length,
    format,
    hasAdoptedSecurity: security !== undefined,
    featureVersion: Math.max(featureVersion, Number(ownerVersion)),
  };
}

/** Returns enough of a durable file's content to hold an epoch record. */
function readContentStart(fs: FileSystem, path: string): Buffer {
  const file = fs.readFile(path, LIMITS.beginningBytes);
  const sectors: Uint8Array[] = [];
  for (let at = 0; at < Math.min(file.length, 2 * LIMITS.epochBytes); at += SECTOR)
    sectors.push(file.subarray(at, at + SECTOR - 1));
  const bytes = Buffer.concat(sectors);
  return bytes.subarray(HEADER, HEADER + bytes.readUInt32LE(8));
}

/** Returns the field that starts with its length as a LEB128 number, or as much of it as there is. */
function lengthPrefixed(bytes: Buffer): Buffer {
  const start = bytes.findIndex((byte) => byte < 128) + 1;
  const length = bytes.subarray(0, start).reduceRight((sum, byte) => sum * 128 + (byte & 127), 0);
  return bytes.subarray(start, start + length);
}
