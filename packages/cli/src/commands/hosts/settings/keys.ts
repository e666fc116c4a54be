/** @file Gives a new host its own key for multi-signatures. */
import { createPrivateKey, generateKeyPairSync } from 'node:crypto';
import { existsSync } from 'node:fs';
import { multiSignatureDriver } from '@hypersync/host/multisig';
import { memberLine, readMemberKeys } from '@hypersync/server/multisig';
import type { HostNode } from '../host-node.ts';

/** The file names of the multi-signature settings, by their keys in the configuration. */
export const MULTI_SIGNATURES = { key_file: 'ml-dsa.key', members_file: 'members.txt' } as const;

/** Returns the public key that belongs to a private multi-signature key in PEM format. */
export const publicKeyIn = (pem: string): Uint8Array => multiSignatureDriver(createPrivateKey(pem)).publicKey;

/**
 * Writes the members file with the node's own line replaced. It keeps the key of an attempt that was cut off.
 * @throws HS-2680 if the file is invalid.
 */
export function writeMemberKeys(node: HostNode, members: string): void {
  const { key_file: keyFile, members_file: membersFile } = MULTI_SIGNATURES;
  if (!existsSync(node.path(keyFile)))
    node.write(keyFile, generateKeyPairSync('ml-dsa-87').privateKey.export({ type: 'pkcs8', format: 'pem' }));
  const others = members.split('\n').filter((line) => !['', node.name].includes(line.trim().split(/\s/)[0]!));
  node.write(membersFile, [...others, memberLine(node.name, publicKeyIn(node.read(keyFile))), ''].join('\n'));
  readMemberKeys(node.path(membersFile));
}
