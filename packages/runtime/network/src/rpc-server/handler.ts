/**
 * @file The interface of the node behind the client service. It is separate from the session, so that the published
 * type declarations do not depend on @grpc/grpc-js.
 */
import type { JsonValue } from '@hypersync/base';
import type { ResponseRoom } from '../memory/response-room.ts';
import type {
  ClientWatchEvent,
  CommittedAnswer,
  ExecuteOptions,
  ResumePosition,
  ProposeRequest,
  ReadRequest,
  ValuesAnswer,
} from '../rpc/messages.ts';
import type {
  KeyWatchBatch,
  KeyWatchRequest,
  LeaseActor,
  OperationAnswer,
  OperationCall,
  OperationList,
  PersonalDataRequest,
  PersonalDataResult,
  SnapshotPart,
  SnapshotReceipt,
  StoreRequest,
  StoreResponse,
} from '@hypersync/kv-model';
import type { EpochView, Verdict } from '@hypersync/kv-model/claims';
import type { AccessGuard, ClientIdentity } from '@hypersync/access';

/**
 * The node behind the client service. A thrown error reaches the client with its code and message. `details.retryable`,
 * or else the code, determines whether it is retryable.
 */
export interface ClientHandler {
  /**
   * Proposes a value.
   * @param reauthorize Throws if the client may no longer make the request. Call it before a retry in a later epoch.
   */
  propose(
    request: ProposeRequest,
    client: ClientIdentity,
    reauthorize?: () => void,
    room?: ResponseRoom,
  ): Promise<CommittedAnswer>;
  read(
    request: ReadRequest,
    client: ClientIdentity,
    reauthorize?: () => void,
    room?: ResponseRoom,
  ): Promise<ValuesAnswer>;
  /**
   * Streams events from decision `from`, as far as it is retained, or from now if null. The iterator's `return` must
   * settle a pending `next`.
   *
   * @param seesReserved Returns whether the client may now see the decisions about reserved keys.
   */
  watch(
    from: ResumePosition | null,
    client: ClientIdentity,
    seesReserved?: () => boolean,
  ): AsyncIterable<ClientWatchEvent>;
  /** Validates and carries out a request to the built-in store. If absent, such requests fail with HS-2019. */
  execute?(
    request: StoreRequest,
    options: ExecuteOptions,
    client: ClientIdentity,
    actor?: LeaseActor,
    reauthorize?: () => void,
    room?: ResponseRoom,
  ): Promise<StoreResponse>;
  /** Streams the changes to a range of keys. It ends like `watch`, and may be absent like `execute`. */
  watchKeys?(
    request: KeyWatchRequest,
    client: ClientIdentity,
  ): AsyncIterable<KeyWatchBatch> | PacedWatch<KeyWatchBatch>;
  /** Checks the client's right with the guard, and carries the request out. If absent, it fails with HS-2660. */
  personalData?(request: PersonalDataRequest, client: ClientIdentity, guard: AccessGuard): Promise<PersonalDataResult>;
  /** Lists the mechanism's own operations. If this or one of the next two is absent, its requests fail with HS-2019. */
  operations?(): Promise<OperationList>;
  /**
   * Checks the client's right with the guard, and calls an operation.
   *
   * @param admitWrite Throws if the client exceeds its rate. Call it unless the operation only reads.
   */
  call?(
    call: OperationCall,
    options: ExecuteOptions,
    client: ClientIdentity,
    guard: AccessGuard,
    admitWrite: () => void,
    room?: ResponseRoom,
  ): Promise<OperationAnswer>;
  /** Checks the client's right with the guard, and takes a part of a snapshot file. */
  restore?(part: SnapshotPart, client: ClientIdentity, guard: AccessGuard): Promise<SnapshotReceipt>;
  status(client: ClientIdentity): Promise<JsonValue>;
  admin(command: string, body: JsonValue, client: ClientIdentity): Promise<JsonValue>;
  /** Whether the node can serve requests, for the gRPC health service. If absent, it always can. */
  isReady?(): boolean;
  /** If it is absent, its requests fail with HS-2019. */
  readonly epochs?: EpochHandler;
}

/** Serves the clients that trust no single member. */
export interface EpochHandler {
  viewFor(client: ClientIdentity): EpochView;
  /** Calls `listener` whenever the node enters an epoch, until the returned function is called. */
  onChange(listener: () => void): () => void;
  /** Collects the members' verdicts on `count` encoded claims. `actor` says whose leases the client sees. */
  confirm(claims: Uint8Array, count: number, actor: LeaseActor | undefined): Promise<readonly Verdict[]>;
}

/** A watch whose events can stay at their source until the client has room for them. */
export interface PacedWatch<Event> extends AsyncIterableIterator<Event> {
  /** @internal Resolves with true when there may be an event, and with false once the watch has ended. */
  ready(): Promise<boolean>;
  /** @internal Returns the next event, or null if there is none yet. */
  poll(): Promise<Event | null>;
  /** @internal Returns the next event at once if it is known to take at most `maxBytes`, and otherwise null. */
  takeSmall?(maxBytes: number): Event | null;
}
