import type { MultiSignatureStatus } from '@hypersync/host';
import { plain, quotedList } from '../../report.ts';

/** Returns what `status` says about multi-signatures, which is nothing while they work. */
export function multiSignatureLines(status: MultiSignatureStatus | null): readonly string[] {
  if (status === null) return [];
  const { stopped, surplusKeys } = status;
  const lines = stopped === null ? [] : [`Multi-signatures have stopped. ${stopped.message} ${stopped.hint}`];
  if (surplusKeys.length > 0)
    lines.push(
      `Warning: the members file of the multi-signatures lists nodes that are not members: ${quotedList(surplusKeys)}. They count toward the signatures that hypersync multisig verify demands, so it may refuse new certificates. Unless they are about to be added, delete their lines on every node.`,
    );
  return lines.map(plain);
}
