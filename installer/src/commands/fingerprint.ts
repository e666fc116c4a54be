import { codes, HyperSyncError, sha256Hex, toUtf8 } from '@hypersync/base';
import { anchorOf, type Context } from '../context.ts';

/** `hyper-install fingerprint`: prints the SHA-256 of the compiled-in trust root, or compares it with `expected`. */
export function fingerprint(context: Context, expected: string | null): number {
  const { vendor, registry, root } = anchorOf(context);
  const digest = sha256Hex(toUtf8(root));
  const rootVersion = (JSON.parse(root) as { readonly signed: { readonly version: number } }).signed.version;
  if (expected !== null && !/^[0-9a-f]{64}$/i.test(expected))
    throw new HyperSyncError(codes.invalidUsage, 'A fingerprint consists of 64 hexadecimal digits.');
  if (expected !== null && expected.toLowerCase() !== digest) {
    const message = `This installer trusts root ${rootVersion} of ${vendor}, whose fingerprint is ${digest}.`;
    throw new HyperSyncError(codes.fingerprintMismatch, message);
  }
  const verdict = expected === null ? '' : '\nIt is the fingerprint that you expected.';
  context.report.result(
    { schemaVersion: 1, kind: 'fingerprint', vendor, registry, rootVersion, fingerprint: digest },
    `This installer trusts root ${rootVersion} of ${vendor} (${registry}), whose fingerprint is:\n${digest}${verdict}`,
  );
  return 0;
}
