import type { MultiSignatureStatus } from '@hypersync/host';
import { plain } from '../../report.ts';

/** Returns what `status` says about multi-signatures, which is nothing unless they have stopped. */
export function multiSignatureLines(status: MultiSignatureStatus | null): readonly string[] {
  if (status?.stopped == null) return [];
  const { message, hint } = status.stopped;
  return [plain(`Multi-signatures have stopped. ${message} ${hint}`)];
}
