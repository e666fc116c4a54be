import type { Prng } from '@hypersync/consensus-kit';
import type { Vendor } from '../e2e/harness/vendor.ts';
import type { HostCluster } from './cluster.ts';
import type { Lan } from './network/lan.ts';

/** The target of a fault. */
export interface Blow {
  readonly cluster: HostCluster;
  readonly host: string;
  readonly random: Prng;
  /** Records what exactly the fault did, for the round's line and for a failure message. */
  readonly note: (detail: string) => void;
}

export interface Fault {
  /** The name shown in the report and accepted by `--only`. */
  readonly name: string;
  /** Returns why this network cannot inject the fault, or null if it can. */
  readonly lacks?: (lan: Lan) => string | null;
  /** Runs once, before any node starts. */
  readonly prepare?: (cluster: HostCluster, vendor: Vendor) => Promise<void>;
  /** Selects the hosts that the fault can target. Defaults to all. */
  readonly hosts?: (all: readonly string[]) => readonly string[];
  /** Injects the fault. Returns a function that ends it and throws if the host did not behave as expected. */
  readonly strike: (blow: Blow) => Promise<() => Promise<unknown>>;
}
