import type {
  ConsensusMechanism,
  Guarantee,
  Input,
  MechanismPlugin,
  Member,
  Membership,
  Micros,
  NodeId,
  Sealed,
  Send,
  Status,
  Token,
} from '@hypersync/interface';
import type { LocalClock } from './environment/clock.ts';
import type { Disk } from './environment/disk.ts';
import type { NodeView } from './options.ts';

/** A message that may be sent only once the persist batch `after` is durable. */
export interface GatedSend {
  readonly after: Token;
  readonly send: Send;
}

/** One simulated host, with its mechanism, disk, clock and pending inputs. The driver manages its fields. */
export class SimNode<G extends Guarantee = Guarantee> implements NodeView {
  readonly index: number;
  readonly id: NodeId;
  readonly plugin: MechanismPlugin<G>;
  /** The attacker's name, or null for an honest node. */
  readonly attacker: string | null;
  readonly weight: number;
  readonly disk: Disk;
  readonly clock: LocalClock;
  mechanism: ConsensusMechanism<G> | null = null;
  /** The number of times that the node has started. Events that were scheduled in an earlier run are ignored. */
  runNumber = 0;
  status: Status<G> | null = null;
  sealed: Sealed<G> | null = null;
  lastToken: Token = 0;
  gated: GatedSend[] = [];
  inbox: Input<G>[] = [];
  /** The simulation time of the queued timer event, or Infinity if there is none. */
  timerAt: Micros = Number.POSITIVE_INFINITY;
  /** The number of consecutive timer events for the same deadline. */
  overdueTimers = 0;
  overdueDeadline: Micros = 0;
  /** The node is paused until this time, and its inputs are queued. */
  busyUntil: Micros = 0;
  wakeScheduled = false;
  /** The number of faults that keep the node down. The node restarts only at zero. */
  downReasons = 0;
  /** The last membership that the mechanism reported, if any. */
  membership: Membership | null = null;
  /** If true, the next flush fails. */
  syncFails = false;
  /** For total order, the last index that the application has applied, and the last one that is known to be durable. */
  applied = 0;
  appliedDurable = 0;

  constructor(
    index: number,
    member: Member,
    plugin: MechanismPlugin<G>,
    attacker: string | null,
    disk: Disk,
    clock: LocalClock,
  ) {
    this.index = index;
    this.id = member.id;
    this.weight = member.weight;
    this.plugin = plugin;
    this.attacker = attacker;
    this.disk = disk;
    this.clock = clock;
  }

  /** The run number, under the name that `NodeView` has published. */
  get incarnation(): number {
    return this.runNumber;
  }

  get up(): boolean {
    return this.mechanism !== null;
  }

  get honest(): boolean {
    return this.attacker === null;
  }

  /** Discards all volatile state. */
  forget(): void {
    this.mechanism = null;
    this.status = null;
    this.lastToken = 0;
    this.gated = [];
    this.inbox = [];
    this.timerAt = Number.POSITIVE_INFINITY;
    this.overdueTimers = 0;
    this.busyUntil = 0;
    this.wakeScheduled = false;
    this.syncFails = false;
  }
}
