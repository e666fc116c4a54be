// The auditor verifies a payment with the client package and the cluster's record, without contacting any node.
import { readFileSync } from 'node:fs';
import { errorCodes, isHyperSyncError, verifyReceipt, Value } from '@hypersync/client';

const [recordFile, receiptFile] = process.argv.slice(2);
if (recordFile === undefined || receiptFile === undefined) {
  process.stderr.write("Pass the file with the cluster's record, and the file with the receipt.\n");
  process.exit(64);
}

try {
  const { request, position } = verifyReceipt({ record: readFileSync(recordFile), receipt: readFileSync(receiptFile) });
  if (request.type !== 'put' || request.value === undefined) throw new TypeError('The receipt is not for a payment.');
  console.log(`${new Value(request.key).text()} = ${new Value(request.value).text()}, in epoch ${position.epoch}`);
} catch (error) {
  if (!isHyperSyncError(error) || error.code !== errorCodes.invalidReceipt) throw error;
  console.error(error.message);
  process.exitCode = 1;
}
