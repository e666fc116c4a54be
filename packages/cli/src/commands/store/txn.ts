import { MAX_TRANSACTION_BYTES, parseTransaction, transactionAsJson } from '@hypersync/api';
import type { KeyResult } from '@hypersync/client';
import type { Context } from '../../context.ts';
import { withClient } from '../../remote/client.ts';
import { allOf } from '../../remote/read-stream.ts';
import { shownReceipt, writeOptionsOf, type WriteFlags } from './flags.ts';
import { entryLine, keysCounted } from './format.ts';

/** Runs the transaction on standard input, which has the same JSON form as in the REST API. */
export async function txn(context: Context, flags: WriteFlags): Promise<number> {
  const options = writeOptionsOf(flags);
  const input = await allOf(context.environment.stdin(), MAX_TRANSACTION_BYTES, 'Standard input');
  const request = await parseTransaction(input, 'Standard input');
  const response = await withClient(context, flags, (client) => client.execute(request, options));
  const [receipt, line] = shownReceipt(response.receipt);
  const body = { ...transactionAsJson(request, response), ...receipt, revision: response.revision };
  context.report.result({ schemaVersion: 1, kind: 'transaction', ...body }, linesOf(response).join('\n') + line);
  return 0;
}

/** Returns a line for the result, followed by indented lines for what it contains. */
function linesOf(result: KeyResult): readonly string[] {
  const block = (head: string, lines: readonly string[]): string[] => [head, ...lines.map((line) => `  ${line}`)];
  const listed = (entries: readonly { key: Uint8Array; value: Uint8Array }[]): string[] =>
    entries.map(({ key, value }) => entryLine(key, value));
  switch (result.type) {
    case 'txn':
      return block(result.succeeded ? 'succeeded' : 'failed', result.results.flatMap(linesOf));
    case 'range':
      return block(
        `get: ${keysCounted(result.entries.length)}${result.more ? ' of more' : ''}`,
        listed(result.entries),
      );
    case 'put':
      return block('put', listed(result.previous === undefined ? [] : [result.previous]));
    case 'delete':
      return block(`delete: ${keysCounted(result.deleted)}`, listed(result.previous));
  }
}
