import type { ConsensusMechanism, Guarantee, Input, NodeId, Send, Token } from '@hypersync/interface';
import { Disk } from '../simulator/environment/disk.ts';

/** One node of a scripted cluster. */
export class ScriptNode<G extends Guarantee> {
  readonly id: NodeId;
  readonly disk = new Disk();
  mechanism: ConsensusMechanism<G> | null = null;
  /** The number of times that the node has started. */
  runNumber = 0;
  /** Pending inputs that result from the last step: completed flushes and signature operations. */
  todo: Input<G>[] = [];
  gated: { readonly after: Token; readonly send: Send }[] = [];
  /** If true, writes stay unflushed until the `sync` command. */
  holdsDisk = false;
  applied = 0;
  /** The role, term and leader that were last printed. */
  roleLine = '';

  constructor(id: NodeId) {
    this.id = id;
  }

  /** Discards the node's memory and its unflushed writes. */
  crash(): void {
    this.mechanism = null;
    this.disk.crash(0);
    this.todo = [];
    this.gated = [];
    this.roleLine = '';
  }
}
