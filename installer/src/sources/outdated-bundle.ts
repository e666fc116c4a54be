import { codes, HyperSyncError, isHyperSyncError, type ErrorCode } from '@hypersync/base';
import type { TierId } from '@hypersync/manifest';

const TOO_OLD = 'is older than this host accepts';

/** What each trust error says about a bundle. Their usual advice is about a registry, which an offline host lacks. */
const VERDICTS: Partial<Record<ErrorCode, string>> = {
  [codes.metadataExpired]: 'has expired',
  [codes.metadataRollback]: TOO_OLD,
  [codes.rootRollback]: TOO_OLD,
  [codes.releaseTooOld]: TOO_OLD,
  [codes.signatureThresholdNotMet]: 'was altered, or was signed with keys that the vendor has since replaced',
};

/**
 * Rewords a trust error that a newer offline bundle would resolve, and keeps its code. Other errors are returned as
 * they are.
 * @param bundle The path of the bundle in use, or null for a registry.
 */
export function explainOutdatedBundle(thrown: unknown, bundle: string | null, tier: TierId): unknown {
  if (bundle === null || !isHyperSyncError(thrown)) return thrown;
  const { code, message, details } = thrown;
  const verdict = VERDICTS[code];
  if (verdict === undefined) return thrown;
  const clock = code === codes.metadataExpired ? ' If that date has not passed yet, correct the system clock.' : '';
  return new HyperSyncError(code, `The offline bundle ${bundle} ${verdict}, so make a new bundle. ${message}`, {
    hint:
      `Make a new bundle on a connected host with hyper-install bundle --tier ${tier}, or ask the vendor for one ` +
      `that is valid for up to a year.${clock}`,
    details,
    cause: thrown,
  });
}
