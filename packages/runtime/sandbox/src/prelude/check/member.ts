import {
  decodeEffects,
  decodeStatus,
  encodeInit,
  encodeInput,
  encodeNow,
  wantsClock,
  type AbiWriter,
  type Decision,
  type Effects,
  type Input,
  type Install,
  type MechanismInit,
  type Micros,
  type NodeId,
  type Sealed,
  type Status,
  type StoreOp,
} from '@hypersync/interface';
import type { Build, Call, CallTarget, Settings } from './build.ts';
import { CheckFailure } from './failure.ts';

/** The simulated wall time, in microseconds since the Unix epoch. Any time after a chain's genesis works. */
const WALL_TIME = 1.75e15;

/** A build with the settings that it gets. */
export interface Installation {
  readonly build: Build;
  readonly config: Settings;
}

/** One member of the simulated cluster: its mechanism, its disk and its application. */
export class Member {
  readonly id: NodeId;
  installation: Installation;
  disk = new Map<string, Uint8Array>();
  inbox: Input[] = [];
  deadline: Micros | null = null;
  /** The decisions that the application has received in this epoch. */
  delivered: Decision[] = [];
  /** Under total order, the last index that the application has applied, and the one that it has saved. */
  applied = 0;
  saved = 0;
  sealed: Sealed | null = null;
  /** Null while the member is stopped. */
  #target: CallTarget | null = null;

  constructor(id: NodeId, installation: Installation) {
    this.id = id;
    this.installation = installation;
  }

  get build(): Build {
    return this.installation.build;
  }

  get isRunning(): boolean {
    return this.#target !== null;
  }

  get name(): string {
    return `member "${this.id}" of ${this.build.name}`;
  }

  /** Creates the mechanism from the disk. The application starts from what it has saved. */
  start(init: MechanismInit): void {
    this.#target = this.build.open();
    this.applied = this.saved;
    const image = new Map([...this.disk].sort(([a], [b]) => (a < b ? -1 : 1)));
    this.#run({
      operation: 'create',
      encode: (writer) => encodeInit(writer, { ...init, applied: this.saved }, image),
      situation: () => `${this.name} was created from ${image.size} stored records, and`,
    });
  }

  stop(): void {
    this.#target = null;
    this.inbox = [];
    this.deadline = null;
  }

  /** Passes the inbox to the mechanism, and performs the effects on the disk and the application. */
  step(now: Micros): Effects {
    const inputs = this.inbox;
    this.inbox = [];
    const encode = (writer: AbiWriter): void => {
      encodeNow(writer, now);
      if (wantsClock(this.build.descriptor))
        encodeInput(writer, { t: 'clock', earliest: WALL_TIME + now, latest: WALL_TIME + now });
      for (const input of inputs) encodeInput(writer, input);
    };
    const situation = (): string => `${this.name} got ${[...new Set(inputs.map(inputText))].join(', ')}, and`;
    const effects = this.#run({ operation: 'step', encode, situation });
    for (const { writes } of effects.persist) for (const write of writes) this.#store(write);
    if (effects.install !== null) this.#install(effects.install);
    for (const decision of effects.deliver) this.#apply(decision);
    this.sealed = effects.sealed ?? this.sealed;
    return effects;
  }

  status(): Status {
    const call = { operation: 'status', situation: () => `the status of ${this.name}` } as const;
    return decodeStatus(this.build.call(call, this.#target!));
  }

  #run(call: Call): Effects {
    const { effects, deadline } = decodeEffects(this.build.call(call, this.#target!));
    this.deadline = deadline;
    return effects;
  }

  #store(write: StoreOp): void {
    if (write.op === 'put') this.disk.set(write.key, write.value);
    else if (write.op === 'delete') this.disk.delete(write.key);
    else for (const key of this.disk.keys()) if (key >= write.from && key < write.to) this.disk.delete(key);
  }

  #install({ index }: Install): void {
    this.applied = index;
    this.saved = index;
  }

  #apply(decision: Decision): void {
    const { position } = decision;
    this.delivered.push(decision);
    if (position.class === 'total-order' && position.index !== ++this.applied)
      throw new CheckFailure(`${this.name} delivered index ${position.index} after ${this.applied - 1}`);
  }
}

/** Describes an input for a finding. */
export function inputText(input: Input): string {
  if (input.t === 'message') return `a message from "${input.from}"`;
  if (input.t === 'request')
    return `the request "${input.request.type === 'call' ? input.request.name : input.request.type}"`;
  if (input.t === 'propose') return `the operation "${input.op.kind}"`;
  return input.t === 'read' ? `a read at the level "${input.level}"` : `the input "${input.t}"`;
}
