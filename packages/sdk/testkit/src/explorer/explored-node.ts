import { createHash } from 'node:crypto';
import type { ConsensusMechanism, Micros, Send, Sealed, Status } from '@hypersync/interface';
import type { Disk } from '../simulator/environment/disk.ts';

/** One node in the explorer. States share an instance and copy it before it steps (copy-on-write). */
export class ExploredNode {
  readonly mechanism: ConsensusMechanism;
  readonly disk: Disk;
  readonly runNumber: number;
  now: Micros;
  gated: readonly { readonly after: number; readonly send: Send }[] = [];
  /** The last index that the application has applied. Used only for total order. */
  applied: number;
  sealed: Sealed | null = null;
  /** Caches, filled after the node has stepped. They stay valid because a shared node never changes. */
  #status: Status | null = null;
  #digest: string | null = null;

  constructor(mechanism: ConsensusMechanism, disk: Disk, runNumber: number, now: Micros, applied: number) {
    this.mechanism = mechanism;
    this.disk = disk;
    this.runNumber = runNumber;
    this.now = now;
    this.applied = applied;
  }

  clone(): ExploredNode {
    const { mechanism, disk, runNumber, now, applied } = this;
    const copy = new ExploredNode(mechanism.clone(), disk.clone(), runNumber, now, applied);
    copy.gated = this.gated;
    copy.sealed = this.sealed;
    return copy;
  }

  get status(): Status {
    return (this.#status ??= this.mechanism.status());
  }

  /** A hash that is equal for equal nodes. */
  get digest(): string {
    return (this.#digest ??= createHash('sha256')
      .update(this.mechanism.fingerprint())
      .update(this.disk.digest())
      .update(`${this.runNumber}/${this.now}/${this.applied}/${this.sealed !== null}/`)
      .update(JSON.stringify(this.gated.map(({ after, send }) => [after, send.to, [...send.bytes]])))
      .digest('base64'));
  }
}
