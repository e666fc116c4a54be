/** What a node listens for. Its API is for its own host only. */
export type Service = 'peers' | 'clients' | 'api';

/** What not every network, or not every machine, can do to a host. */
export type Ability = 'move' | 'disturb' | 'hangUp' | 'privileges';

/** The network between hosts on this machine, and what can go wrong with it. */
export interface Lan {
  /** For people: "three hosts ...". */
  readonly kind: string;
  /** The address, without a port, at which hosts reach this process. */
  readonly gateway: string;
  /** Where nodes look each other up, as `hypersync serve --discovery` takes it; null where they cannot. */
  readonly discovery: string | null;

  add(host: string): Promise<void>;
  /** What starts a command on that host. */
  on(host: string): readonly string[];
  /** `host:port` that its node binds. */
  listenAddressOf(host: string, service: Service): string;
  /** `host:port` at which anybody reaches it. */
  addressOf(host: string, service: Exclude<Service, 'api'>): string;
  /** `host:port` that `from` must be told for the member `to`. */
  addressBetween(from: string, to: string): string;

  /** Why it cannot; null when it can. */
  lacks(ability: Ability): string | null;
  /** Gives it another address, as a container gets one that is started anew. */
  move(host: string): void;
  /** Pulls its cable, or plugs it in again. */
  plug(host: string, state: 'up' | 'down'): void;
  /** Nothing from `from` reaches `to` any more; the other way it does. */
  silence(from: string, to: string): void;
  unsilence(from: string, to: string): void;
  /** Ends all its connections, as a firewall does that forgets them. */
  hangUp(host: string): void;
  /** Everything to and from the host goes over a line that delays by 20 to 60 ms and loses 2 %, until that is closed. */
  disturb(host: string): Promise<{ close(): Promise<void> }>;

  remove(): Promise<void>;
}
