/** @file The `multisig` commands. They need no node and no installation. */
import { generateKeyPairSync } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { codes, HyperSyncError, LIMITS, parseJson, readUserText, toUtf8 } from '@hypersync/base';
import type { ThreatLevel } from '@hypersync/governance';
import {
  meets,
  multiSignatureDriver,
  requireEndorsement,
  verifyCertificate,
  type MultiSignatureCertificate,
} from '@hypersync/host/multisig';
import { validateDocument } from '@hypersync/manifest';
import { invalidKeys, MEMBER_NAME, memberLine, readMemberKeys } from '@hypersync/server/multisig';
import { absolute, usageError, type Context } from '../../context.ts';
import { quotedList } from '../../report.ts';

export interface VerifyFlags {
  readonly members: string;
  readonly trusted?: string;
  readonly confidence: ThreatLevel;
}

/** Writes a new private key, and prints its line for the members file. */
export async function keygen({ environment, report }: Context, node: string, out: string): Promise<number> {
  if (!MEMBER_NAME.test(node)) throw usageError(`${JSON.stringify(node.slice(0, 80))} is not a valid node ID.`);
  const { privateKey } = generateKeyPairSync('ml-dsa-87');
  const file = absolute(environment, out);
  try {
    writeFileSync(file, privateKey.export({ type: 'pkcs8', format: 'pem' }), { flag: 'wx', mode: 0o600, flush: true });
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException;
    throw invalidKeys(code === 'EEXIST' ? `${file} exists, and was not changed.` : `Cannot create ${file}: ${code}.`);
  }
  const line = memberLine(node, multiSignatureDriver(privateKey).publicKey);
  report.result({ schemaVersion: 1, kind: 'multisig-key', node, file, line }, line);
  return 0;
}

/** Verifies a certificate with the keys of a members file. */
export async function verify({ environment, report }: Context, flags: VerifyFlags, file: string): Promise<number> {
  const keys = readMemberKeys(absolute(environment, flags.members));
  const [source, maxBytes] = [absolute(environment, file), LIMITS.multiSignatureBytes];
  const document = parseJson(toUtf8(readUserText(source, maxBytes)), { maxBytes, maxDepth: 4, source });
  validateDocument('multisig-certificate', document, source);
  const certificate = document as unknown as MultiSignatureCertificate;
  const { signers, confidence } = await verifyCertificate(certificate, keys);
  if (flags.trusted !== undefined)
    requireEndorsement(signers, keys, readMemberKeys(absolute(environment, flags.trusted)));
  if (!meets(confidence, flags.confidence)) {
    const message = `The signatures are valid, but their confidence is ${confidence}, not ${flags.confidence}.`;
    throw new HyperSyncError(codes.invalidMultiSignature, message);
  }
  const { statement, threatLevel, members } = certificate;
  const what =
    statement.type === 'epoch'
      ? `epoch ${statement.epoch}`
      : `the state after decision ${statement.index} of epoch ${statement.epoch}`;
  const lines = [
    `The certificate of ${what} is valid.`,
    `${signers.length} of ${members.length} members have signed it with ML-DSA-87: ${quotedList(signers)}.`,
    `Its confidence is ${confidence}, and the threat level was ${threatLevel}.`,
  ];
  const facts = { statement, signers, confidence, threatLevel };
  report.result({ schemaVersion: 1, kind: 'multisig-verification', ...facts }, lines.join('\n'));
  return 0;
}
