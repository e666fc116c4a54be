import { toUtf8, type HyperSyncError, type JsonValue, type Random } from '@hypersync/base';
import { isLargeWrite, isStoreQuery } from '@hypersync/kv-model';
import type * as Model from '@hypersync/kv-model';
import { digestOf, digestOfAnswer, shapeOf, textRangeOf, type Claim } from '@hypersync/kv-model/claims';
import type {
  ClientWatchEvent,
  CommittedAnswer,
  ExecuteOptions,
  ProposeRequest,
  ReadRequest,
  ResumePosition,
  StoreConnection,
  ValuesAnswer,
} from '@hypersync/network';
import { askForPersonalData, personalFingerprintOf } from '../agreed-personal-data.ts';
import { isRefusal } from '../retry.ts';
import { ConfirmedCalls, type Answered } from './confirmed-call.ts';
import { ConfirmedWatch, DecisionClaims, KeyClaims, type WatchClaims } from './confirmed-watch.ts';
import { Confirmer, unconfirmed } from './confirmer.ts';
import { ClusterTrust, type FaultModel } from './fault-model.ts';
import { digestsOfProposal, digestsOfRequest, writeOf } from './request-digests.ts';
import type { Connection, Routes } from './routes.ts';

/** A read that overlaps a write may differ between members. They can confirm the next attempt, whatever is written. */
const READ_ATTEMPTS = 4;

/** A request, and how the members confirm one member's answer to it. */
interface Request<T> {
  send(connection: StoreConnection): Promise<T>;
  /** Returns the answer as far as the members confirm it, or null if they do not. */
  confirm(answer: T, route: Connection): Answered<T> | null | Promise<Answered<T> | null>;
  readonly attempts?: number;
}

/**
 * The default connection. Under the crash fault model, it passes everything through. Under the Byzantine one, it
 * returns an answer only once members with more than a third of the weight have signed it. They do that through the
 * member that has answered, so it needs no more than one address.
 */
export class ConfirmedConnection implements StoreConnection {
  readonly #direct: StoreConnection;
  readonly #routes: Routes;
  readonly #trust: ClusterTrust;
  readonly #confirmer: Confirmer;
  readonly #calls: ConfirmedCalls;
  readonly #fanOut: (faulty: number) => StoreConnection;
  readonly #fanOuts = new Map<number, StoreConnection>();

  /**
   * @param direct The connection for the crash fault model, which owns the first route.
   * @param fanOut Opens a connection that compares the replies of all addresses.
   */
  constructor(direct: StoreConnection, routes: Routes, fanOut: (faulty: number) => StoreConnection, random: Random) {
    this.#direct = direct;
    this.#routes = routes;
    this.#fanOut = fanOut;
    this.#trust = new ClusterTrust(routes);
    this.#confirmer = new Confirmer(this.#trust, random);
    this.#calls = new ConfirmedCalls(routes, this.#trust);
  }

  get address(): string | null {
    return this.#current.address;
  }

  propose(request: ProposeRequest): Promise<CommittedAnswer> {
    const answer = this.#call<CommittedAnswer>({
      send: (connection) => connection.propose(request),
      confirm: (committed, route) => this.#confirmProposal(request, committed, route),
    });
    const isComparison = request.kind === 'compare' || request.kind === 'compare-delete';
    return isComparison ? answer.then((committed) => this.#withCurrent(request.key!, committed)) : answer;
  }

  read(request: ReadRequest): Promise<ValuesAnswer> {
    let nonce: string | undefined;
    return this.#call<ValuesAnswer>({
      attempts: READ_ATTEMPTS,
      send: (connection) => connection.read(request),
      confirm: ({ position, values, node }, route) => {
        if (position.class !== 'total-order') return null;
        if (isLinearizable(request)) nonce ??= this.#confirmer.nonce();
        const { epoch, index } = position;
        const claim = { kind: 'values', key: request.key, epoch, index, nonce, digest: digestOf(values) } as const;
        return this.#ifConfirmed(route, claim, { position, values, node });
      },
    });
  }

  execute(request: Model.StoreRequest, options: ExecuteOptions = {}): Promise<Model.StoreResponse> {
    const send = (connection: StoreConnection): Promise<Model.StoreResponse> => connection.execute(request, options);
    if (!isStoreQuery(request))
      return this.#call({
        send,
        confirm: (response, route) => this.#confirmCommand(request, options, response, route),
      });
    let nonce: string | undefined;
    const confirm: Request<Model.StoreResponse>['confirm'] = (response, route) => {
      const isPinned = request.type === 'range' && Boolean(request.revision);
      if (isLinearizable(options) && !isPinned) nonce ??= this.#confirmer.nonce();
      return this.#ifConfirmed(route, claimOfQuery(request, response, nonce), response);
    };
    return this.#call({ attempts: READ_ATTEMPTS, send, confirm });
  }

  watch(from?: ResumePosition): AsyncIterableIterator<ClientWatchEvent> {
    return this.#watch((connection) => connection.watch(from), new DecisionClaims(from));
  }

  watchKeys(request: Model.KeyWatchRequest): AsyncIterableIterator<Model.KeyWatchBatch> {
    return this.#watch((connection) => connection.watchKeys(request), new KeyClaims(request, this.#confirmer.nonce()));
  }

  /** Each member decrypts and audits for itself, so none can vouch for another. The client compares their answers. */
  async personalData(request: Model.PersonalDataRequest): Promise<Model.PersonalDataResult> {
    const model = await this.#trust.current();
    if (model !== 'byzantine') return this.#unconfirmed(model).personalData(request);
    const route = this.#routes.preferred;
    const askAll = (query: Model.PersonalDataRequest): Promise<Model.PersonalDataResult> =>
      this.#calls.run(async (member) => {
        const value = await member.personalData(query);
        return { value, fingerprint: personalFingerprintOf(value) };
      });
    return askForPersonalData(request, (change) => route.personalData(change), askAll).catch((error: unknown) => {
      if (!isRefusal(error)) this.#routes.moveOn(route);
      throw error;
    });
  }

  operations(): Promise<Model.OperationList> {
    return this.#call<Model.OperationList>({
      send: (connection) => connection.operations(),
      confirm: (value) => ({ value, fingerprint: JSON.stringify(value) }),
    });
  }

  call(call: Model.OperationCall, options: ExecuteOptions): Promise<Model.OperationAnswer> {
    // No mechanism with total order has operations of its own, so only a refusal can be true there.
    return this.#call({ send: (connection) => connection.call(call, options), confirm: () => null });
  }

  restore(part: Model.SnapshotPart): Promise<Model.SnapshotReceipt> {
    return this.#direct.restore(part);
  }

  /** The status is that of one node, so nobody else can confirm it. */
  status(): Promise<JsonValue> {
    return this.#direct.status();
  }

  admin(command: string, body: JsonValue): Promise<JsonValue> {
    return this.#direct.admin(command, body);
  }

  leave(cause?: HyperSyncError): void {
    this.#direct.leave(cause);
  }

  close(): void {
    this.#trust.close();
    for (const connection of [this.#direct, this.#routes, ...this.#fanOuts.values()]) connection.close();
  }

  get #current(): StoreConnection {
    return this.#trust.model === 'byzantine' ? this.#routes.preferred : this.#direct;
  }

  /** Before feature version 6, the client compares replies, as far as it has the addresses for that. */
  #unconfirmed(model: FaultModel): StoreConnection {
    const members = model === 'unsigned' ? (this.#trust.view?.record.members.length ?? 0) : 0;
    const faulty = Math.min(Math.floor((members - 1) / 3), Math.floor((this.#routes.addresses.length - 1) / 2));
    return faulty < 1 ? this.#direct : this.#fanOuts.getOrInsertComputed(faulty, this.#fanOut);
  }

  #call<T>(request: Request<T>): Promise<T> {
    const { model } = this.#trust;
    if (model === 'byzantine') return this.#calls.run((route) => this.#ask(request, route));
    return model === null ? this.#callWhileLearning(request) : request.send(this.#unconfirmed(model));
  }

  /** Sends a request at once, and holds its answer back until the client knows whether it may believe one member. */
  async #callWhileLearning<T>(request: Request<T>): Promise<T> {
    const learning = this.#trust.ask();
    const early = request.send(this.#direct);
    const failure = new Promise<never>(
      (_, reject) => void early.catch((error: unknown) => isRefusal(error) || reject(error)),
    );
    const model = await Promise.race([learning, failure]).catch(async () => {
      // The request's own error says more than that of the lookup. If it succeeds, the node has become ready meanwhile.
      await early;
      return this.#trust.ask().catch((again: unknown) => Promise.reject(unconfirmed(again)));
    });
    if (model !== 'byzantine')
      return this.#unconfirmed(model) === this.#direct ? early : request.send(this.#unconfirmed(model));
    const { first } = this.#routes;
    return this.#calls.run((route) => this.#ask(request, route, route === first ? early : undefined), first);
  }

  async #ask<T>(request: Request<T>, route: Connection, early?: Promise<T>): Promise<Answered<T>> {
    for (let attempt = 0; attempt < (request.attempts ?? 1); attempt++) {
      const answer = await (attempt === 0 && early !== undefined ? early : request.send(route));
      const confirmed = await request.confirm(answer, route);
      if (confirmed !== null) return confirmed;
      if (this.#trust.model !== 'byzantine') break;
    }
    throw unconfirmed();
  }

  async #ifConfirmed<T>(route: Connection, claim: Claim, value: T): Promise<Answered<T> | null> {
    return (await this.#confirmer.confirms(route, claim)) ? { value } : null;
  }

  #confirmProposal(
    request: ProposeRequest,
    answer: CommittedAnswer,
    route: Connection,
  ): ReturnType<Request<CommittedAnswer>['confirm']> {
    const { certificate, node, result } = answer;
    const { id: session, sequence } = request.session!;
    // A write has no receipt if it was applied under another fault model, and then any digest is confirmed.
    if (certificate.length === 0) {
      const claim = { kind: 'write', session, sequence, requests: [], digest: digestOf([result]) } as const;
      // Nobody confirms the position, but the write precedes the start of the known epoch.
      const position = { class: 'total-order', epoch: this.#trust.view?.epoch ?? 0, index: 0 } as const;
      return this.#ifConfirmed(route, claim, { position, result, certificate, node });
    }
    const receipt = this.#confirmer.receiptOf(certificate, request.session!, digestsOfProposal(request));
    if (receipt === null) return null;
    const { epoch, applied } = receipt;
    const position = { class: 'total-order', epoch, index: epoch === applied.epoch ? applied.index : 0 } as const;
    // The receipt of a write that exceeds one log entry states the result of a transaction.
    const isLarge = request.key !== undefined && isLargeWrite(writeOf(request, request.key));
    const compared = request.kind?.startsWith('compare') === true ? Uint8Array.of(Number(applied.tookEffect)) : null;
    return { value: { position, result: compared ?? (isLarge ? null : applied.result), certificate, node } };
  }

  /** Adds to a failed comparison what the key holds, which a receipt does not state. */
  async #withCurrent(key: string, answer: CommittedAnswer): Promise<CommittedAnswer> {
    if (this.#trust.view === null || answer.result?.[0] !== 0 || answer.current !== undefined) return answer;
    const found = await this.execute({ type: 'range', key: toUtf8(key) });
    return { ...answer, current: (found.type === 'range' && found.entries[0]?.value) || null };
  }

  #confirmCommand(
    command: Model.StoreCommand,
    options: ExecuteOptions,
    answer: Model.StoreResponse,
    route: Connection,
  ): Promise<Answered<Model.StoreResponse> | null> | null {
    const { receipt, ...response } = answer;
    const { id: session, sequence } = options.session!;
    const requests = digestsOfRequest(command, response.revision);
    const needsReceipt = options.receipt !== undefined || receipt !== undefined;
    if (needsReceipt && this.#confirmer.receiptOf(receipt ?? new Uint8Array(), options.session!, requests) === null)
      return null;
    const claim = {
      kind: 'write',
      session,
      sequence,
      requests,
      shape: shapeOf(command),
      digest: digestOf(response),
    } as const;
    return this.#ifConfirmed(route, claim, answer);
  }

  #watch<T>(
    open: (connection: StoreConnection) => AsyncIterableIterator<T>,
    claims: WatchClaims<T>,
  ): AsyncIterableIterator<T> {
    // The lookup goes first, so that it does not wait behind the watch's events.
    if (this.#trust.model === null) this.#trust.reconsider();
    const route = this.#routes.preferred;
    return new ConfirmedWatch(open(this.#current), claims, {
      trust: this.#trust,
      confirms: (claim) => this.#confirmer.confirms(route, claim),
      distrust: () => this.#routes.moveOn(route),
      confirmRefusal: (refusal) =>
        this.#calls.run(async (member) => {
          if (member === route) throw refusal;
          const watch = open(member);
          await watch.next().finally(() => void watch.return?.());
          return { value: undefined };
        }, route),
    });
  }
}

const isLinearizable = ({ level = 'linearizable' }: { readonly level?: string }): boolean => level === 'linearizable';

function claimOfQuery(query: Model.StoreQuery, response: Model.StoreResponse, nonce: string | undefined): Claim {
  const common = { nonce, current: response.revision, digest: digestOfAnswer(response) };
  if (query.type === 'leases') return { kind: 'leases', ...common };
  if (query.type === 'lease') return { kind: 'leases', lease: query.lease, keys: query.keys, ...common };
  const { revision, limit, keysOnly, count } = query;
  return {
    kind: 'range',
    ...textRangeOf(query),
    revision: revision || response.revision,
    limit,
    keysOnly,
    count,
    ...common,
  };
}
