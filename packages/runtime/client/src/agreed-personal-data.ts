/** @file Personal data under the Byzantine fault model. */
import { codes, HyperSyncError, isHyperSyncError, toHex } from '@hypersync/base';
import type { PersonalDataRequest, PersonalDataResult, PersonalEntry } from '@hypersync/kv-model';

type Ask = (request: PersonalDataRequest) => Promise<PersonalDataResult>;

/** Returns a text that is equal for the results that correct nodes give to one read of personal data. */
export function personalFingerprintOf({ values, next, missingValues }: PersonalDataResult): string {
  return JSON.stringify([values.map((entry) => ({ ...entry, value: toHex(entry.value) })), next, missingValues]);
}

/**
 * Reads from all nodes. A change goes to one node, because each node encrypts for itself and the cluster could not
 * deduplicate it. A read from all nodes then confirms it, unless the client may not read.
 *
 * @param askAll Returns the result on which f + 1 nodes agree.
 * @throws HS-2215 if the change is not visible, which a concurrent change can also cause.
 */
export async function askForPersonalData(
  request: PersonalDataRequest,
  askOne: Ask,
  askAll: Ask,
): Promise<PersonalDataResult> {
  const { operation, subject, tenant, purpose, name } = request;
  if (operation === 'get' || operation === 'list' || operation === 'export') return askAll(request);
  const result = await askOne(request);
  let found: readonly PersonalEntry[] = [];
  try {
    found = (await askAll({ operation: name === undefined ? 'list' : 'get', subject, tenant, purpose, name })).values;
  } catch (thrown) {
    if (!isHyperSyncError(thrown)) throw thrown;
    if (thrown.code === codes.clientForbidden) return result;
    if (thrown.code !== codes.dataKeysMissing) throw unconfirmed(thrown);
  }
  if (isVisible(request, result, found)) return result;
  throw unconfirmed();
}

function isVisible(request: PersonalDataRequest, result: PersonalDataResult, found: readonly PersonalEntry[]): boolean {
  if (request.operation === 'put') return found.length === 1 && toHex(found[0]!.value) === toHex(request.value!);
  if (request.operation !== 'retention') return found.length === 0;
  return found.every(({ purpose, expiresAt }) =>
    result.purposes.some((set) => set.purpose === purpose && set.expiresAt === expiresAt),
  );
}

const unconfirmed = (cause?: Error): HyperSyncError =>
  new HyperSyncError(codes.repliesDisagree, 'One node reported the change, but too few others confirm it.', {
    cause,
    details: { retryable: true, sent: true },
  });
