/** @file The commands that export the proof behind a conviction, and verify it without a cluster. */
import { existsSync } from 'node:fs';
import type { ConvictionProof } from '@hypersync/api/rest';
import { cannotWrite, codes, HyperSyncError, LIMITS, readUserText, sha256Hex, toUtf8 } from '@hypersync/base';
import { replaceFileSync } from '@hypersync/base/durable-write';
import { anyText, count, decode, isObject, list, oneOf, record } from '@hypersync/base/shape';
import { verifyConviction, type KeptProof } from '@hypersync/host';
import { absolute, integerFlag, usageError, type Context } from '../../context.ts';
import { withInstallation } from '../../installation.ts';
import { remoteOf, type NodeFlags } from '../../remote/endpoints.ts';
import { plain } from '../../report.ts';

export interface ExportFlags extends NodeFlags {
  readonly epoch?: string;
}

export interface VerifyFlags {
  readonly publicKey: string;
}

type ProofFile = Omit<ConvictionProof, 'config'> & Pick<KeptProof, 'config'> & { readonly kind: 'conviction-proof' };

const isProofFile = record<ProofFile>({
  kind: oneOf('conviction-proof'),
  member: anyText,
  publicKey: anyText,
  offence: anyText,
  epoch: count,
  mechanism: anyText,
  config: (value): value is KeptProof['config'] => isObject(value),
  members: list(record<ProofFile['members'][number]>({ id: anyText, weight: count })),
  evidence: anyText,
});

/** Writes the proof behind a node's conviction to a new file. */
export async function exportProof(context: Context, flags: ExportFlags, member: string, path: string): Promise<number> {
  const file = absolute(context.environment, path);
  if (existsSync(file)) throw usageError(`${file} already exists.`, 'Choose another file.');
  const range = { most: Number.MAX_SAFE_INTEGER };
  const query = flags.epoch === undefined ? {} : { epoch: integerFlag(flags.epoch, '--epoch', range) };
  const proof = await remoteOf(context, flags).call('getConvictionProof', { params: { member }, query });
  const content = { schemaVersion: 1, kind: 'conviction-proof', ...proof } as const;
  try {
    replaceFileSync(file, `${JSON.stringify(content)}\n`, { temporary: `${file}.partial-${process.pid}` });
  } catch (thrown) {
    throw cannotWrite(file, thrown);
  }
  const text = `Wrote the proof that node "${member}" committed ${proof.offence} in epoch ${proof.epoch} to ${file}.`;
  context.report.result(content, plain(text));
  return 0;
}

/** Verifies an exported proof. The key comes from the user, because a forger would put its own key into the file. */
export async function verifyProof(context: Context, { publicKey }: VerifyFlags, path: string): Promise<number> {
  const file = absolute(context.environment, path);
  const proof = decode(toUtf8(readUserText(file, LIMITS.convictionFileBytes)), isProofFile, LIMITS.convictionFileBytes);
  if (proof === null)
    throw new HyperSyncError(codes.invalidConvictionProof, `${file} does not contain an exported proof.`);
  const { member, offence, epoch, mechanism, config, members } = proof;
  const evidence = Buffer.from(proof.evidence, 'base64');
  const conviction = { member, offence, epoch, publicKey };
  await withInstallation(context, undefined, (host) =>
    verifyConviction(host, conviction, { mechanism, config, members, evidence }),
  );
  context.report.result(
    { schemaVersion: 1, kind: 'conviction-verification', ...conviction, mechanism, proofSha256: sha256Hex(evidence) },
    plain(
      `The proof is valid: as node "${member}", this key committed ${offence} under ${mechanism} in epoch ${epoch}.`,
    ),
  );
  return 0;
}
