import type { JsonBytes, JsonObject } from '@hypersync/base';
import { type OptionRules } from '@hypersync/base/options';
import { mapWatch } from '../abort.ts';
import { checkCallOptions, COMMAND } from '../arguments/options.ts';
import type { CommandOptions } from '../store-access.ts';
import type { Value, Writable } from '../value.ts';
import type { FollowOptions, OperationAccess } from './follow.ts';
import { valueFromJson, valueToJson } from './json-bytes.ts';

/** A member, as the SWIM failure detector of one node sees it. */
export interface GossipMember extends JsonObject {
  readonly id: string;
  /** `left` means that it has shut down in an orderly way. */
  readonly state: 'alive' | 'suspect' | 'dead' | 'left';
  /** Increases when the member restarts or refutes a suspicion. */
  readonly incarnation: number;
}

/** An event that a member has published. */
export interface GossipEvent {
  /** The same at every member. */
  readonly id: string;
  /** The member at which it was published. It is empty if that is unknown. */
  readonly origin: string;
  readonly value: Value;
}

/** Missed events. Both fields are null if the cursor is from a sealed epoch or another cluster. */
export interface GossipGap extends JsonObject {
  readonly origin: string | null;
  readonly count: number | null;
}

/** A batch of a subscription. */
export interface GossipPage {
  readonly events: readonly GossipEvent[];
  readonly gaps: readonly GossipGap[];
  /** Resumes after this page, at any member. */
  readonly cursor: string;
}

/** The options of `gossip.subscribe`. */
export interface SubscribeOptions extends FollowOptions {
  readonly cursor?: string | undefined;
  /** Where to begin without a cursor. @default 'start' */
  readonly from?: 'start' | 'now';
}

const SUBSCRIBE: OptionRules<SubscribeOptions> = { cursor: 'string?', from: ['start', 'now', undefined], ...COMMAND };

interface StreamAccess extends OperationAccess {
  follow(name: string, input: object, options: FollowOptions): AsyncIterableIterator<JsonObject>;
}

/** The operations of gossip. All methods throw like `Client.call`. */
export class Gossip {
  readonly #client: StreamAccess;

  /** @internal */
  constructor(client: StreamAccess) {
    this.#client = client;
  }

  /** Returns the members as the connected node sees them. */
  async members(options: CommandOptions = {}): Promise<readonly GossipMember[]> {
    const { members } = await this.#client.call('members.list', {}, checkCallOptions('gossip.members', options));
    return members as readonly GossipMember[];
  }

  /** Resolves once the event is on the disk of the connected node. */
  async publish(value: Writable, options: CommandOptions = {}): Promise<void> {
    await this.#client.call(
      'events.publish',
      { value: valueToJson(value) },
      checkCallOptions('gossip.publish', options),
    );
  }

  /** Yields a first page at once, which may be empty, and more as events arrive. It survives the loss of a node. */
  subscribe(options: SubscribeOptions = {}): AsyncIterableIterator<GossipPage> {
    const common = checkCallOptions('gossip.subscribe', options, SUBSCRIBE);
    const { cursor, from } = options;
    return mapWatch(this.#client.follow('events.read', { cursor, from }, common), pageOf);
  }
}

function pageOf({ events, gaps, cursor }: JsonObject): GossipPage {
  const encoded = events as readonly { id: string; origin: string; value: JsonBytes }[];
  return {
    events: encoded.map(({ id, origin, value }) => ({ id, origin, value: valueFromJson(value) })),
    gaps: gaps as readonly GossipGap[],
    cursor: cursor as string,
  };
}
