import type { Random } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import type { Transport, TransportHandlers } from '@hypersync/network';
import type { NodeStorage } from '../datadir/node-storage.ts';
import type { KeyRing } from '../driver/key-ring.ts';
import type { Beginning, ClusterMember, Epoch } from '../epoch/epoch.ts';
import type { RealmRecorder } from '../epoch/epoch-member.ts';
import type { NodeEvent } from '../epoch/node-event.ts';
import type { MigrationMessage } from '../epoch/peer-messages.ts';
import type { AdmittedPlugin } from '../plugins/admission.ts';
import type { News } from '../primitives/notifier.ts';
import type { Time } from '../primitives/time.ts';
import type { Patience } from '../requests/retry.ts';
import type { Realm } from '../sandbox/plugin-worker.ts';
import type { StateMachine } from '../state/state-machine.ts';
import type { Traces } from '../telemetry/traces.ts';

/** Everything that a node takes from its surroundings. */
export interface NodeParts {
  readonly self: NodeId;
  /** The cluster's first epoch, for a node that has never run. */
  readonly founding: Beginning;
  /** Such a node founds nothing, but waits until the members of `founding` let it into their present epoch. */
  readonly joins: boolean;
  readonly plugin: (mechanism: string) => AdmittedPlugin;
  /** Throws where this installation may not take part in such an epoch. `from`: so many members would plan it; null once it has begun. */
  readonly admit: (epoch: Epoch, from: number | null) => void;
  readonly openRealm: (plugin: AdmittedPlugin) => Promise<Realm>;
  readonly record?: RealmRecorder;
  readonly storage: NodeStorage;
  /** Lets others have that storage; called after every stop. */
  readonly release?: () => void;
  /** How this node reaches another one; null where only the epoch's own record says. */
  readonly addressOf: (id: NodeId) => string | null;
  readonly network: (handlers: TransportHandlers) => Promise<Transport>;
  readonly keys: (members: readonly ClusterMember[]) => KeyRing;
  readonly machine: StateMachine;
  readonly time: Time;
  readonly random: Random;
  /** Is told of every event first, at once and in order; must be quick, and not throw. */
  readonly witness?: (event: NodeEvent) => void;
  /** Whether a mechanism that failed is started again, from what is durable. */
  readonly heals: boolean;
  readonly patience?: Patience;
  /** Tells how long requests took. */
  readonly traces?: Traces;
}

/** What a node is told by its epochs. */
export interface EpochsEvents {
  readonly emit: (event: NodeEvent) => void;
  readonly news: News;
  /** What other members ask beside the epochs themselves. */
  readonly peerMessage: (from: NodeId, message: MigrationMessage) => void;
}
