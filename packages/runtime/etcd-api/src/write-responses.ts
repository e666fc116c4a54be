import { setImmediate } from 'node:timers/promises';
import type * as store from '@hypersync/network';
import { Answer } from './answers/answer.ts';
import { join, nest, type Body } from './answers/body.ts';
import type { Header } from './backend.ts';
import { clamp, rangeOf } from './convert.ts';
import { etcdError, isCondition } from './errors.ts';
import type { Exchange } from './exchange.ts';
import * as etcd from './generated/rpc_pb.ts';
import { encode } from './methods.ts';
import { rangeBody, select, type Entries } from './range.ts';
import { encodePutsResponse } from './answers/small-responses.ts';

type Result<Request extends store.KeyRequest> = store.StoreResponse<Request>;
type Respond<Request extends store.KeyRequest> = (
  responses: WriteResponses,
  result: Result<Request>,
  header: Header,
) => Promise<Body>;

const OPERATION = etcd.ResponseOpSchema.field;
const NO_FIELDS = join();
/** The responses to this many operations are built in one turn of the event loop. */
const TURN_OPERATIONS = 512;

/** Carries out a command and sends the response that `respond` builds, which may have any number of entries. */
export async function answerCommand<Request extends store.KeyRequest>(
  exchange: Exchange,
  command: Request,
  respond: Respond<Request>,
): Promise<void> {
  using answer = new Answer(exchange);
  // The history is held from before the command, because a compaction may follow the command before its result is read.
  answer.holdHistory();
  const result = await exchange.execute(command, { room: roomOf(answer) });
  const applied = result as Result<store.KeyRequest>;
  const { backend } = exchange;
  const { revision } = applied;
  const small = applied.type === 'txn' ? encodePutsResponse(backend.headerOnly(revision), applied, revision) : null;
  if (small !== null) return exchange.sendWhole(small);
  answer.holdHistory();
  const body = await respond(new WriteResponses(answer, applied), result, backend.header(revision)).catch(asApplied);
  await answer.send(body).catch(asApplied);
}

/** Counts the entries that the store returns with the result as part of the answer. */
function roomOf(answer: Answer): store.ResponseRoom {
  return {
    reserve(maxBytes, measure) {
      const bytes = measure?.() ?? maxBytes;
      return bytes === 0 ? null : answer.reserve(bytes);
    },
  };
}

/**
 * Rethrows a failure to read the result of an applied command, with a status that does not look like a refusal of the
 * command.
 */
function asApplied(thrown: unknown): never {
  if (isCondition(thrown, 'responseExceedsMemory')) throw etcdError('resultExceedsMemory');
  throw etcdError(isCondition(thrown, 'responseTooLarge') ? 'resultTooLarge' : 'timeout');
}

/**
 * Builds the responses to the operations of one applied command, which must be passed in order. The store limits the
 * size of a result and does not count keys in a transaction, so what is missing is read from the history.
 */
class WriteResponses {
  readonly #answer: Answer;
  /** The revisions before and after the command. They are the same if it changed nothing. */
  readonly #before: number;
  readonly #after: number;
  /** The ranges that the operations so far have changed. */
  readonly #written: store.KeyRange[] = [];
  #operations = 0;

  constructor(answer: Answer, response: store.KeyResult & { readonly revision: number }) {
    this.#answer = answer;
    this.#after = response.revision;
    this.#before = response.revision - (hasWritten(response) ? 1 : 0);
  }

  async put({ key }: Pick<etcd.PutRequest, 'key'>, result: store.PutResult, header?: Header): Promise<Body> {
    const schema = etcd.PutResponseSchema;
    const returned = result.previous === undefined ? [] : [result.previous];
    const entries = result.truncated === true ? this.#asSeen({ key }) : { returned };
    const previous = await this.#field(schema.field.prevKv.number, entries);
    this.#written.push({ key });
    return join(encode(schema, { header: header ?? this.#header() }), previous);
  }

  async delete(request: etcd.DeleteRangeRequest, result: store.DeleteResult, header?: Header): Promise<Body> {
    const schema = etcd.DeleteRangeResponseSchema;
    const range = rangeOf(request);
    const { deleted, previous: returned } = result;
    const entries = request.prevKv && returned.length < deleted ? this.#asSeen(range) : { returned };
    const previous = await this.#field(schema.field.prevKvs.number, entries);
    if (deleted > 0) this.#written.push(range);
    return join(encode(schema, { header: header ?? this.#header(), deleted: BigInt(deleted) }), previous);
  }

  async txn(request: etcd.TxnRequest, { succeeded, results }: store.TxnResult, header: Header = {}): Promise<Body> {
    const schema = etcd.TxnResponseSchema;
    const responses: Body[] = [];
    for (const [at, operation] of (succeeded ? request.success : request.failure).entries())
      responses.push(nest(schema.field.responses.number, await this.#operation(operation, results[at]!)));
    return join(encode(schema, { header, succeeded }), ...responses);
  }

  async #operation({ request }: etcd.RequestOp, result: store.KeyResult): Promise<Body> {
    this.#operations++;
    if (this.#operations % TURN_OPERATIONS === 0) await setImmediate();
    if (request.case === 'requestPut' && result.type === 'put')
      return nest(OPERATION.responsePut.number, await this.put(request.value, result));
    if (request.case === 'requestDeleteRange' && result.type === 'delete')
      return nest(OPERATION.responseDeleteRange.number, await this.delete(request.value, result));
    if (request.case === 'requestTxn' && result.type === 'txn')
      return nest(OPERATION.responseTxn.number, await this.txn(request.value, result));
    if (request.case !== 'requestRange' || result.type !== 'range') throw new TypeError('The result does not match.');
    const [range, revision] = [rangeOf(request.value), clamp(request.value.revision)];
    const stored = (): Entries => (revision === 0 ? this.#asSeen(range) : { range, revision });
    const entries = result.more ? stored() : { returned: result.entries };
    const header = encode(etcd.RangeResponseSchema, { header: this.#header() });
    return nest(OPERATION.responseRange.number, await rangeBody(this.#answer, request.value, entries, header));
  }

  /** Inside a transaction, etcd's headers hold only the revision so far. */
  #header(): Header {
    return { revision: BigInt(this.#written.length === 0 ? this.#before : this.#after) };
  }

  async #field(field: number, entries: Entries): Promise<Body> {
    if ('returned' in entries && entries.returned.length === 0) return NO_FIELDS;
    const { selection } = await select(this.#answer, entries);
    return selection.finish(field);
  }

  /**
   * Describes a range as the next operation saw it. A command changes each key at most once, so that operation saw the
   * keys written so far as they are after the command, and all other keys as they were before it.
   */
  #asSeen(range: store.KeyRange): Entries {
    return { range, revision: this.#before, written: [...this.#written] };
  }
}

function hasWritten(result: store.KeyResult): boolean {
  if (result.type === 'txn') return result.results.some(hasWritten);
  return result.type === 'put' || (result.type === 'delete' && result.deleted > 0);
}
