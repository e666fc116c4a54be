import type { MessageInitShape } from '@bufbuild/protobuf';
import { rangeContains } from '@hypersync/kv-model';
import type * as store from '@hypersync/network';
import type { Header } from './backend.ts';
import { keyValueOf, rangeOf } from './convert.ts';
import { etcdError } from './errors.ts';
import type { Exchange } from './exchange.ts';
import type * as etcd from './generated/rpc_pb.ts';
import type { Fields } from './methods.ts';
import { byKey, firstPageOf, gather, pagesAt, selectFrom, type Pages } from './range.ts';

type PutResponse = Fields<typeof etcd.PutResponseSchema>;
type DeleteResponse = Fields<typeof etcd.DeleteRangeResponseSchema>;
type TxnResponse = Fields<typeof etcd.TxnResponseSchema>;
type ResponseOp = MessageInitShape<typeof etcd.ResponseOpSchema>;

/**
 * Builds the responses to the operations of one applied command, which must be passed in order. The store limits the
 * size of a result and does not count keys in a transaction, so what is missing is read from the history.
 */
export class WriteResponses {
  readonly #exchange: Exchange;
  /** The revisions before and after the command. They are the same if it changed nothing. */
  readonly #before: number;
  readonly #after: number;
  /** What the operations so far have changed. */
  readonly #written: store.KeyRange[] = [];

  constructor(exchange: Exchange, response: store.KeyResult & { readonly revision: number }) {
    this.#exchange = exchange;
    this.#after = response.revision;
    this.#before = response.revision - (hasWritten(response) ? 1 : 0);
  }

  async put({ key }: Pick<etcd.PutRequest, 'key'>, result: store.PutResult): Promise<PutResponse> {
    const [previous] = result.truncated === true ? await this.#entries({ key }) : [result.previous];
    this.#written.push({ key });
    return { header: this.#header(), ...(previous !== undefined && { prevKv: keyValueOf(previous) }) };
  }

  async delete(request: etcd.DeleteRangeRequest, { deleted, previous }: store.DeleteResult): Promise<DeleteResponse> {
    const range = rangeOf(request);
    const entries = request.prevKv && previous.length < deleted ? await this.#entries(range) : previous;
    if (deleted > 0) this.#written.push(range);
    return { header: this.#header(), deleted: BigInt(deleted), prevKvs: entries.map(keyValueOf) };
  }

  async txn(request: etcd.TxnRequest, { succeeded, results }: store.TxnResult): Promise<TxnResponse> {
    const responses: ResponseOp[] = [];
    for (const [at, operation] of (succeeded ? request.success : request.failure).entries())
      responses.push({ response: await this.#operation(operation, results[at]!) });
    return { header: {}, succeeded, responses };
  }

  async #operation({ request }: etcd.RequestOp, result: store.KeyResult): Promise<NonNullable<ResponseOp['response']>> {
    if (request.case === 'requestPut' && result.type === 'put')
      return { case: 'responsePut', value: await this.put(request.value, result) };
    if (request.case === 'requestDeleteRange' && result.type === 'delete')
      return { case: 'responseDeleteRange', value: await this.delete(request.value, result) };
    if (request.case === 'requestTxn' && result.type === 'txn')
      return { case: 'responseTxn', value: await this.txn(request.value, result) };
    if (request.case !== 'requestRange' || result.type !== 'range') throw new TypeError('The result does not match.');
    const pages: Pages = result.more ? this.#pages({ ...firstPageOf(request.value), limit: 0 }) : [result.entries];
    const body = await selectFrom(this.#exchange, request.value, pages).catch(asUnknownOutcome);
    return { case: 'responseRange', value: { header: this.#header(), ...body } };
  }

  /** Inside a transaction, etcd's headers hold only the revision so far. */
  #header(): Header {
    return { revision: BigInt(this.#written.length === 0 ? this.#before : this.#after) };
  }

  #entries(range: store.KeyRange): Promise<store.KeyEntry[]> {
    return gather(this.#exchange, this.#pages({ type: 'range', ...range })).catch(asUnknownOutcome);
  }

  /**
   * Reads a range as the next operation saw it. A command changes each key at most once, so the keys written so far
   * were as they are after it, and all others as they were before it.
   */
  async *#pages(request: store.RangeRequest): AsyncGenerator<readonly store.KeyEntry[]> {
    const at = (revision: number): Pages => pagesAt(this.#exchange, { ...request, revision });
    if (request.revision || this.#written.length === 0) return yield* at(request.revision || this.#before);
    const isWritten = ({ key }: store.KeyEntry): boolean => this.#written.some((range) => rangeContains(range, key));
    let changed = await gather(this.#exchange, at(this.#after), (entries) => entries.filter(isWritten));
    for await (const page of at(this.#before)) {
      const last = page.at(-1);
      const due = changed.filter((entry) => last !== undefined && byKey(entry, last) <= 0);
      changed = changed.slice(due.length);
      yield [...page.filter((entry) => !isWritten(entry)), ...due].sort(byKey);
    }
    yield changed;
  }
}

function hasWritten(result: store.KeyResult): boolean {
  if (result.type === 'txn') return result.results.some(hasWritten);
  return result.type === 'put' || (result.type === 'delete' && result.deleted > 0);
}

/** The command has been applied, so a failure to read its result must not look like a refusal. */
function asUnknownOutcome(): never {
  throw etcdError('timeout');
}
