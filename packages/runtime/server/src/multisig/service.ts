/** @file Starts the multi-signatures of a configured node. */
import type { KeyObject } from 'node:crypto';
import { bytesEqual, codes, HyperSyncError } from '@hypersync/base';
import type { AuditLog, Host, Log, Node } from '@hypersync/host';
import { multiSignatureDriver, MultiSigner } from '@hypersync/host/multisig';
import { firstTierWith, tierCovers, tierName } from '@hypersync/manifest';
import type { NodeConfiguration } from '@hypersync/settings';
import { invalidKeys, readMemberKeys, readPrivateKey } from './keys.ts';

type Settings = NonNullable<NodeConfiguration['multiSignatures']>;

/**
 * Checks the key files against each other, and returns the node's private key.
 *
 * @throws HS-1004 or HS-2680 if they are unusable.
 */
export function checkKeys(nodeId: string, { keyFile, membersFile }: Settings): KeyObject {
  const privateKey = readPrivateKey(keyFile);
  const listed = readMemberKeys(membersFile).get(nodeId);
  if (listed !== undefined && bytesEqual(listed, multiSignatureDriver(privateKey).publicKey)) return privateKey;
  throw invalidKeys(`${membersFile} does not list the public key of ${keyFile} for node "${nodeId}".`);
}

/**
 * Checks that the installed tier includes multi-signatures.
 * @throws HS-2682 if it does not.
 */
export function checkTier({ tier }: Host): void {
  const first = firstTierWith('multi-signatures');
  if (tierCovers(tier, first)) return;
  const message = `Multi-signatures need the tier ${tierName(first)} or higher, and this installation is ${tierName(tier)}.`;
  throw new HyperSyncError(codes.featureNotInTier, message);
}

/** Starts to certify the node's epochs and checkpoints. The certificates go to `certificates` in its data directory. */
export function startMultiSigner(
  node: Node,
  settings: Settings,
  { dataDir, audit, log }: { readonly dataDir: string; readonly audit: AuditLog; readonly log: Log },
): MultiSigner {
  return new MultiSigner(node, {
    directory: `${dataDir}/certificates`,
    privateKey: checkKeys(node.id, settings),
    keys: () => readMemberKeys(settings.membersFile),
    onIssued: ({ certificate: { statement, threatLevel }, signers, confidence }, path) => {
      const facts = { ...statement, threatLevel, confidence, signers };
      const event = statement.type === 'epoch' ? 'epoch.multisigned' : 'checkpoint.certified';
      audit.note({ by: 'node', event, facts });
      log[statement.type === 'epoch' ? 'info' : 'debug']({ event, ...facts }, `Stored the certificate ${path}.`);
    },
    onError: ({ code, message }) => log.warn({ event: 'multisig.failed', code }, message),
  });
}
