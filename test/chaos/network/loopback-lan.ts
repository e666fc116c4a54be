import { Prng } from '@hypersync/consensus-kit';
import { freePort } from '../../../packages/runtime/network/src/primitives/free-port.ts';
import type { Ability, Lan, Service } from './lan.ts';
import { LOOPBACK, Proxy, type Way } from './proxy.ts';

/** Stands for any caller that is not a host: clients, attackers and this process. */
const OUTSIDE = '*';
/** The delay that simulates a lost packet: Linux's minimum retransmission timeout. */
const RESENT_MS = 200;

const LACKS = {
  move: 'proxies have no names to look up',
  disturb: null,
  shape: 'proxies see no packets',
  hangUp: null,
  privileges: 'it needs root and namespaces',
} as const;

interface Door {
  readonly from: string;
  readonly to: string;
  readonly service: Service;
  readonly proxy: Proxy;
}

/**
 * Hosts that share loopback and reach each other only through proxies in this process. All connections have the same
 * source address, so each ordered pair of hosts has its own proxy to identify the caller. README.md lists the
 * limitations.
 */
export class LoopbackLan implements Lan {
  readonly kind = 'behind proxies on loopback';
  readonly gateway = LOOPBACK;
  readonly discovery = null;
  readonly #ports = new Map<string, Readonly<Record<Service, number>>>();
  readonly #doors: Door[] = [];
  readonly #unplugged = new Set<string>();
  /** `from to`. */
  readonly #silenced = new Set<string>();
  readonly #disturbed = new Set<string>();
  readonly #random = new Prng(1);
  #mended = Promise.withResolvers<void>();

  async add(host: string): Promise<void> {
    const others = [...this.#ports.keys()];
    this.#ports.set(host, { peers: await freePort(), clients: await freePort(), api: await freePort() });
    await this.#open(OUTSIDE, host, 'peers');
    await this.#open(OUTSIDE, host, 'clients');
    for (const other of others) {
      await this.#open(other, host, 'peers');
      await this.#open(host, other, 'peers');
    }
  }

  on(): readonly string[] {
    return [];
  }

  listenAddressOf(host: string, service: Service): string {
    return `${LOOPBACK}:${this.#ports.get(host)![service]}`;
  }

  addressOf(host: string, service: Service): string {
    return this.#doorOf(OUTSIDE, host, service);
  }

  addressBetween(from: string, to: string): string {
    return this.#doorOf(from, to, 'peers');
  }

  lacks(ability: Ability): string | null {
    return LACKS[ability];
  }

  move(host: string): void {
    throw new Error(`${host} cannot move: ${LACKS.move}`);
  }

  plug(host: string, state: 'up' | 'down'): void {
    if (state === 'down') this.#unplugged.add(host);
    else this.#mend(this.#unplugged, host);
  }

  silence(from: string, to: string): void {
    this.#silenced.add(`${from} ${to}`);
  }

  unsilence(from: string, to: string): void {
    this.#mend(this.#silenced, `${from} ${to}`);
  }

  hangUp(host: string): void {
    for (const { from, to, proxy } of this.#doors) if (from === host || to === host) proxy.hangUp();
  }

  async disturb(host: string): Promise<{ close(): Promise<void> }> {
    this.#disturbed.add(host);
    return { close: async () => void this.#disturbed.delete(host) };
  }

  shape(host: string): never {
    throw new Error(`the link of ${host} cannot be shaped: ${LACKS.shape}`);
  }

  async remove(): Promise<void> {
    await Promise.all(this.#doors.map(({ proxy }) => proxy.close()));
  }

  async #open(from: string, to: string, service: Service): Promise<void> {
    const proxy = await Proxy.open(this.#ports.get(to)![service], this.#way(from, to), this.#way(to, from));
    this.#doors.push({ from, to, service, proxy });
  }

  #doorOf(from: string, to: string, service: Service): string {
    return this.#doors.find((door) => door.from === from && door.to === to && door.service === service)!.proxy.address;
  }

  #way(from: string, to: string): Way {
    const touches = (hosts: ReadonlySet<string>): boolean => hosts.has(from) || hosts.has(to);
    const random = this.#random;
    return {
      passable: async () => {
        while (touches(this.#unplugged) || this.#silenced.has(`${from} ${to}`)) await this.#mended.promise;
      },
      delayMs: () => (touches(this.#disturbed) ? random.between(20, 60) + (random.chance(2, 100) ? RESENT_MS : 0) : 0),
    };
  }

  #mend(cuts: Set<string>, cut: string): void {
    cuts.delete(cut);
    this.#mended.resolve();
    this.#mended = Promise.withResolvers();
  }
}
