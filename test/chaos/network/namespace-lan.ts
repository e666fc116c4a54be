import { execFileSync } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { DegradedLink } from './degraded-link.ts';
import { ip } from './ip.ts';
import type { Ability, Lan, Service, Shape } from './lan.ts';
import { missingPrograms } from '../programs.ts';

/** Returns why this machine cannot create network namespaces, or null if it can. */
export function withoutNamespaces(): string | null {
  if (process.getuid?.() !== 0) return 'network namespaces need root';
  try {
    for (const verb of ['add', 'del']) ip('netns', verb, `hypersync-probe-${process.pid}`);
    return null;
  } catch {
    return 'network namespaces are refused here, or the Debian package iproute2 is missing';
  }
}

/** A name that resolves to all hosts, through each host's /etc/hosts. */
const EVERYBODY = 'members.lan';
const PORTS = { peers: 7000, clients: 7100, api: 8000 } as const;
const SLOW_LINK = ['tbf', 'rate', '2mbit', 'burst', '16k', 'latency', '200ms'];
const PROGRAMS = {
  move: [],
  disturb: ['vde_switch', 'wirefilter'],
  shape: ['tc'],
  hangUp: ['ss'],
  privileges: [],
} as const;

/** Hosts in separate network namespaces, connected to each other and to this process by a bridge. */
export class NamespaceLan implements Lan {
  readonly kind = 'in network namespaces';
  readonly discovery = `dns:${EVERYBODY}:${PORTS.peers}`;
  // Interface names are limited to 15 characters, and concurrent runs must not collide.
  readonly #name = `hs${process.pid % 100_000}`;
  readonly #prefix = `10.${100 + ((process.pid >> 8) % 100)}.${process.pid % 256}`;
  readonly gateway = `${this.#prefix}.254`;
  readonly #addresses = new Map<string, string>();
  #lastNumber = 0;

  constructor() {
    // Fix the MAC address. By default a bridge takes the lowest address of its ports, so adding a host could leave
    // stale ARP entries.
    ip('link', 'add', this.#bridge, 'address', '02:00:00:00:00:01', 'type', 'bridge');
    ip('addr', 'add', `${this.gateway}/24`, 'dev', this.#bridge);
    ip('link', 'set', this.#bridge, 'up');
  }

  async add(host: string): Promise<void> {
    const [name, link] = [this.#spaceOf(host), this.#linkOf(host)];
    ip('netns', 'add', name);
    ip('link', 'add', link, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', name);
    ip('link', 'set', link, 'master', this.#bridge, 'up');
    ip('-n', name, 'link', 'set', 'eth0', 'up');
    ip('-n', name, 'link', 'set', 'lo', 'up');
    this.#number(host);
  }

  on(host: string): readonly string[] {
    return ['ip', 'netns', 'exec', this.#spaceOf(host)];
  }

  listenAddressOf(host: string, service: Service): string {
    return `${service === 'api' ? '127.0.0.1' : this.#addresses.get(host)}:${PORTS[service]}`;
  }

  addressOf(host: string, service: Service): string {
    return this.listenAddressOf(host, service);
  }

  addressBetween(_from: string, to: string): string {
    return this.addressOf(to, 'peers');
  }

  lacks(ability: Ability): string | null {
    return missingPrograms(...PROGRAMS[ability]);
  }

  move(host: string): void {
    ip('-n', this.#spaceOf(host), 'addr', 'flush', 'dev', 'eth0');
    this.#number(host);
  }

  plug(host: string, state: 'up' | 'down'): void {
    ip('link', 'set', this.#linkOf(host), state);
  }

  silence(from: string, to: string): void {
    ip('-n', this.#spaceOf(from), 'route', 'add', 'blackhole', `${this.#addresses.get(to)}/32`);
  }

  unsilence(from: string, to: string): void {
    ip('-n', this.#spaceOf(from), 'route', 'del', 'blackhole', `${this.#addresses.get(to)}/32`);
  }

  hangUp(host: string): void {
    ip('netns', 'exec', this.#spaceOf(host), 'ss', '--kill', '--tcp', 'state', 'established');
  }

  disturb(host: string): Promise<DegradedLink> {
    return DegradedLink.open(this.#bridge, this.#linkOf(host));
  }

  shape(host: string, shape: Shape): () => void {
    return shape === 'slow' ? this.#throttle(host) : this.#dropLargePackets(host);
  }

  async remove(): Promise<void> {
    for (const host of this.#addresses.keys()) {
      ip('netns', 'del', this.#spaceOf(host));
      rmSync(`/etc/netns/${this.#spaceOf(host)}`, { recursive: true });
    }
    ip('link', 'del', this.#bridge);
  }

  #throttle(host: string): () => void {
    const change = (verb: string, ...discipline: string[]): void => {
      execFileSync('tc', ['qdisc', verb, 'dev', this.#linkOf(host), 'root', ...discipline]);
      execFileSync('tc', ['-n', this.#spaceOf(host), 'qdisc', verb, 'dev', 'eth0', 'root', ...discipline]);
    };
    change('add', ...SLOW_LINK);
    return () => change('del');
  }

  /** Lowers the MTU of the bridge's port, which the host cannot see. Segmentation offload would bypass that limit. */
  #dropLargePackets(host: string): () => void {
    const set = (mtu: number, segments: number): void => {
      ip('-n', this.#spaceOf(host), 'link', 'set', 'eth0', 'gso_max_segs', String(segments));
      ip('link', 'set', this.#linkOf(host), 'mtu', String(mtu));
    };
    set(1400, 1);
    return () => set(1500, 65_535);
  }

  #number(host: string): void {
    const address = `${this.#prefix}.${++this.#lastNumber}`;
    this.#addresses.set(host, address);
    ip('-n', this.#spaceOf(host), 'addr', 'add', `${address}/24`, 'dev', 'eth0');
    this.#publish();
  }

  /**
   * Updates the files that `ip netns exec` mounts as /etc/hosts. Writes in place, so that running processes see the
   * change.
   */
  #publish(): void {
    const lines = [...this.#addresses.values()].map((address) => `${address} ${EVERYBODY}\n`);
    for (const host of this.#addresses.keys()) {
      const folder = `/etc/netns/${this.#spaceOf(host)}`;
      mkdirSync(folder, { recursive: true });
      writeFileSync(`${folder}/hosts`, `127.0.0.1 localhost\n${lines.join('')}`);
    }
  }

  get #bridge(): string {
    return `${this.#name}br`;
  }

  #spaceOf(host: string): string {
    return `${this.#name}-${host}`;
  }

  #linkOf(host: string): string {
    return `${this.#name}${host}`;
  }
}
