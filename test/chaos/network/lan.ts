/** A node's listeners. The API is reachable only from its own host. */
export type Service = 'peers' | 'clients' | 'api';

/** Capabilities that only some networks or machines have. */
export type Ability = 'move' | 'disturb' | 'shape' | 'hangUp' | 'privileges';

/** A link that carries 2 Mbit/s each way, or one that silently drops the host's packets above 1,400 bytes. */
export type Shape = 'slow' | 'small-packets';

/** A simulated network between hosts on this machine, with fault injection. */
export interface Lan {
  /** A description for reports that completes "three hosts ...". */
  readonly kind: string;
  /** The address, without a port, at which hosts reach this process. */
  readonly gateway: string;
  /** The value for `hypersync serve --discovery`, or null if the network has no discovery. */
  readonly discovery: string | null;

  add(host: string): Promise<void>;
  /** The command prefix that runs a program on this host. */
  on(host: string): readonly string[];
  /** `host:port` that its node binds. */
  listenAddressOf(host: string, service: Service): string;
  /** The `host:port` at which others reach the service. */
  addressOf(host: string, service: Exclude<Service, 'api'>): string;
  /** The `host:port` at which `from` reaches the member `to`. */
  addressBetween(from: string, to: string): string;

  /** Returns why the capability is missing, or null if it is available. */
  lacks(ability: Ability): string | null;
  /** Gives a host a new address, as happens to a recreated container. */
  move(host: string): void;
  /** Takes a host's link down or up. */
  plug(host: string, state: 'up' | 'down'): void;
  /** Blocks traffic from `from` to `to`, in that direction only. */
  silence(from: string, to: string): void;
  unsilence(from: string, to: string): void;
  /** Resets all of a host's connections, like a firewall that loses its state. */
  hangUp(host: string): void;
  /** Adds 20 to 60 ms of delay and 2 % loss to a host's traffic, until the result is closed. */
  disturb(host: string): Promise<{ close(): Promise<void> }>;
  /** Restricts a host's link until the returned function is called. */
  shape(host: string, shape: Shape): () => void;

  remove(): Promise<void>;
}
