/**
 * @file Applies an operator's steps to a real cluster and issuer, and to a model of who may get in. The model knows
 * only which keys the operator has ended, and which CAs.
 */
import { X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { seededRandom, systemClock, systemRandom, type Random } from '@hypersync/base';
import type { Invitation } from '@hypersync/base/enrollment';
import { backupOf, readBackup, restoreBackup, revokeInvitation } from '@hypersync/enrollment';
import type { Credentials } from '@hypersync/network';
import { certificatesIn } from '@hypersync/network/issuing';
import { expect, vi } from 'vitest';
import { hostWith } from '../../../runtime/api/test/running.ts';
import { EnrolledCluster, type TestHost } from './enrolled-cluster.ts';
import { admissionsAt, callHttp } from './listener-probes.ts';

interface Holder {
  readonly name: string;
  /** A host, or the directory of a client. */
  readonly place: TestHost | string;
  /** What has ended its key. */
  fate: 'valid' | 'revoked' | 'removed' | 'replaced' | 'withdrawn';
  /** Its latest credentials from each CA. */
  readonly certificates: Map<string, Credentials>;
}

/** Each round takes these steps in a random order. */
const ROUND = [
  'issue',
  'revoke',
  'renew',
  'invite',
  'join',
  'replace',
  'remove',
  'restore',
  'restore',
  'changeCa',
  'changeCa',
  'changeCa',
  'changeCa',
] as const;

const caOf = ({ certificate }: Credentials): string => new X509Certificate(certificate).issuer;

function credentialsOf({ place }: Pick<Holder, 'place'>): Credentials {
  if (typeof place !== 'string') return place.credentials;
  const read = (file: string) => readFileSync(`${place}/${file}`, 'utf8');
  return { ca: read('ca.crt'), certificate: read('client.crt'), key: read('client.key') };
}

export class CredentialModel {
  readonly #cluster = new EnrolledCluster(hostWith('raft'));
  readonly #random: Random;
  readonly #patienceMs: number;
  readonly #history: string[] = [];
  readonly #holders: Holder[] = [];
  readonly #retired = new Set<string>();
  readonly #spentInvitations: Invitation[] = [];
  readonly #streams: { holder: Holder; ca: string; isOpen: () => boolean }[] = [];
  /** Functions that put back a state which the issuer has had with its present CA. */
  #copies: (() => void)[] = [];
  #change: { phase: 'trusting' | 'clients' | 'members'; oldCa: string; hasOldKey: boolean; hosts: TestHost[] } | null =
    null;

  /** @param patienceMs How long a decision may take to reach a node. */
  constructor(seed: number, patienceMs = 30_000) {
    this.#random = seededRandom(seed);
    this.#patienceMs = patienceMs;
  }

  async run(rounds: number): Promise<void> {
    await this.#cluster.found(['h1', 'h2', 'h3'], 'raft');
    for (const host of this.#cluster.members) this.#add(host.name, host);
    await this.issue();
    for (let round = 0; round < rounds; round++) {
      for (const left = [...ROUND]; left.length > 0;) {
        const [step] = left.splice(this.#below(left.length), 1);
        this.#saveIssuer();
        this.#history.push(step!);
        try {
          await this[step!]();
          await this.#check();
        } catch (cause) {
          throw new Error(`After ${this.#history.join(', ')}: ${(cause as Error).message}`, { cause });
        }
      }
    }
  }

  async issue(): Promise<Holder> {
    const name = `client-${this.#holders.length}`;
    const holder = this.#add(name, await this.#cluster.issueClient(name));
    const credentials = credentialsOf(holder);
    const { isAccepted, isOpen } = await callHttp(
      this.#cluster.members[0]!.ports.rest,
      credentials,
      '/v1/cluster/events',
    );
    expect([isAccepted, isOpen()]).toEqual([true, true]);
    this.#streams.push({ holder, ca: caOf(credentials), isOpen });
    return holder;
  }

  /** One member is away meanwhile. The first client stays, as the application that must never be cut off. */
  async revoke(): Promise<void> {
    const holder = this.#pick(this.#clients().slice(1)) ?? (await this.issue());
    const [asked, away] = this.#cluster.members;
    await this.#stop(away!);
    await this.#cluster.succeed(asked!.env, `clients revoke ${holder.name}`);
    holder.fate = 'revoked';
    await this.#cluster.start(away!);
    await this.#cluster.settle();
  }

  /** Everyone asks the issuer, also those who may not. */
  async renew(): Promise<void> {
    const { address, caHash } = this.#cluster;
    for (const holder of this.#holders) {
      const { place, name, fate } = holder;
      const mayRenew = fate === 'valid' && !this.#retired.has(caOf(credentialsOf(holder)));
      // The steps of a change of the CA say when members renew.
      if (typeof place !== 'string' && mayRenew && this.#change !== null) continue;
      const hasRenewed =
        typeof place === 'string'
          ? (await this.#cluster.run({}, `clients renew ${place} --now --issuer ${address} --ca-hash ${caHash}`))
              .code === 0
          : await this.#cluster.renew(place, true).then(
              () => true,
              () => false,
            );
      expect(hasRenewed, `the renewal of the ${fate} key of ${name}`).toBe(mayRenew);
    }
  }

  /** Makes an invitation and revokes it. */
  async invite(): Promise<void> {
    const invitation = this.#invitation();
    revokeInvitation(this.#cluster.issuerFolder, invitation.id);
    await this.#cluster.sync();
  }

  async join(): Promise<void> {
    const name = ['h1', 'h2', 'h3', 'h4', 'h5', 'h6'].find(
      (one) => !this.#cluster.members.some((host) => host.name === one),
    );
    if (name === undefined) return this.remove();
    if (this.#change?.hasOldKey === false) await this.#spreadTrust();
    this.#add(name, await this.#cluster.join(name, this.#invitation()));
  }

  /** The first attempt is taken back. The new host may have the address of the old one. */
  async replace(): Promise<void> {
    if (this.#change?.hasOldKey === false) await this.#spreadTrust();
    const old = this.#pick(this.#cluster.members)!;
    await this.#stop(old);
    const invitation = this.#invitation(old.name);
    const attempt = await this.#cluster.enroll(old.name, invitation);
    await this.#cluster.place(attempt);
    await attempt.issuer.withdraw();
    this.#add(old.name, attempt).fate = 'withdrawn';
    await this.#check();
    this.#add(old.name, await this.#cluster.join(old.name, invitation, this.#pick([old.ports, undefined])));
    this.#holders.find(({ place }) => place === old)!.fate = 'replaced';
  }

  async remove(): Promise<void> {
    if (this.#cluster.members.length === 3) await this.join();
    const [asked, ...others] = this.#cluster.members;
    const removed = this.#pick(others)!;
    await this.#cluster.succeed(asked!.env, `members remove ${removed.name}`);
    this.#cluster.members = this.#cluster.members.filter((host) => host !== removed);
    this.#holders.find(({ place }) => place === removed)!.fate = 'removed';
    await this.#stop(removed);
  }

  /** Like `issuer start`, it tells the issuer where the members are, and has one of them renew. */
  async restore(): Promise<void> {
    const { issuerFolder: folder, members: hosts } = this.#cluster;
    const { members } = folder.readState();
    await this.#cluster.restartIssuer(() => {
      this.#pick(this.#copies)!();
      folder.writeState({ ...folder.readState(), members });
    });
    await this.#cluster.useIssuer(hosts[0]!);
    for (const invitation of this.#spentInvitations)
      await expect(this.#cluster.enroll('intruder', invitation)).rejects.toMatchObject({
        code: expect.stringMatching(/HS-290[12]/),
      });
    await this.renew();
  }

  /** Takes the next step of a change of the CA. */
  async changeCa(): Promise<void> {
    const { issuerFolder: folder, members: hosts, address, caHash } = this.#cluster;
    const change = this.#change;
    if (change === null) return this.#startChange();
    await this.#spreadTrust();
    if (change.phase === 'trusting') return void (change.phase = 'clients');
    if (change.phase === 'clients') {
      // The operator cuts off the other clients, unless they have renewed by chance.
      await this.#cluster.succeed(
        {},
        `clients renew ${this.#clients()[0]!.place as string} --issuer ${address} --ca-hash ${caHash}`,
      );
      change.phase = 'members';
    }
    folder.finishChange();
    const late = hosts.filter(({ credentials }) => caOf(credentials) === change.oldCa);
    const isLastStep = this.#history.filter((step) => step === 'changeCa').length % 4 === 0;
    for (const host of isLastStep ? late : late.slice(2)) await this.#cluster.renew(host);
    await this.#cluster.sync();
    if (isLastStep) {
      this.#retired.add(change.oldCa);
      this.#change = null;
    }
  }

  async #startChange(): Promise<void> {
    const { issuerFolder: folder, members: hosts } = this.#cluster;
    const [state, settings, previousAuthorities] = [folder.readState(), folder.readSettings(), folder.readTrusted()];
    const hasOldKey = this.#below(2) === 0;
    this.#change = { phase: 'trusting', oldCa: caOf(hosts[0]!.credentials), hasOldKey, hosts };
    this.#copies = [];
    await this.#cluster.restartIssuer(() => {
      if (!hasOldKey) folder.clear();
      folder.create({ ...state, expect: 0, settings, previousAuthorities }, systemClock, systemRandom);
    });
    await this.#cluster.useIssuer(hosts[0]!);
  }

  async #spreadTrust(): Promise<void> {
    for (const host of this.#cluster.members) await this.#cluster.useIssuer(host);
  }

  /** Tries every certificate that was ever issued on all listeners of one running member. */
  async #check(): Promise<void> {
    const running = this.#cluster.members.filter(({ served }) => served !== null);
    const change = this.#change;
    if (
      change?.phase === 'members' &&
      this.#cluster.members.every(({ credentials }) => caOf(credentials) !== change.oldCa)
    ) {
      await this.#spreadTrust();
      this.#cluster.issuerFolder.finishChange();
      await this.#cluster.sync();
      this.#retired.add(change.oldCa);
    }
    for (const holder of this.#holders) {
      const { name, place, fate, certificates } = holder;
      certificates.set(caOf(credentialsOf(holder)), credentialsOf(holder));
      for (const [ca, credentials] of certificates) {
        const node = this.#pick(running.filter((host) => host.name !== name))!;
        const trusted = node.read('ca.crt');
        const isIn =
          fate === 'valid' && !this.#retired.has(ca) && certificatesIn(trusted).some(({ subject }) => subject === ca);
        const expected = { peer: isIn && typeof place !== 'string', client: isIn, etcd: isIn, rest: isIn };
        await this.#eventually(async () => {
          for (const [port, isAdmitted] of Object.entries(
            await admissionsAt(node, { ...credentials, ca: trusted }, name),
          ))
            if (isAdmitted !== expected[port as keyof typeof expected])
              throw new Error(
                `the ${port} port of ${node.name} ${isAdmitted ? 'admits' : 'refuses'} the ${fate} key of ${name}`,
              );
        });
      }
    }
    for (const { holder, ca, isOpen } of this.#streams)
      if (holder.fate !== 'valid' || this.#retired.has(ca))
        await this.#eventually(() => expect(isOpen(), `the stream of ${holder.name} is open`).toBe(false));

    // Without the old key, a new host can only have a certificate that the application may not trust yet.
    const reachable = running.filter((host) => change?.hasOldKey !== false || change.hosts.includes(host));
    for (const { name, ports } of reachable) {
      const { isAccepted } = await callHttp(ports.rest, credentialsOf(this.#clients()[0]!), '/v1/node');
      if (!isAccepted) throw new Error(`the application is cut off from ${name}`);
    }
  }

  async #stop(host: TestHost): Promise<void> {
    await host.stop();
    const other = this.#cluster.members.find(({ served }) => served !== null)!;
    await this.#cluster.succeed(other.env, 'put color blue');
  }

  #saveIssuer(): void {
    const [folder, file] = [this.#cluster.issuerFolder, `${this.#cluster.folder}/backup-${this.#copies.length}`];
    writeFileSync(file, backupOf(folder));
    this.#copies.push(this.#cluster.copyIssuer(), () => {
      folder.clear();
      restoreBackup(folder, readBackup(file));
    });
  }

  /** Returns an invitation that the step will spend, but that is open in a copy of the issuer. */
  #invitation(replaced?: string): Invitation {
    const invitation = this.#cluster.invite(replaced);
    this.#spentInvitations.push(invitation);
    this.#saveIssuer();
    return invitation;
  }

  #add(name: string, place: Holder['place']): Holder {
    const credentials = credentialsOf({ place });
    const holder: Holder = { name, place, fate: 'valid', certificates: new Map([[caOf(credentials), credentials]]) };
    this.#holders.push(holder);
    return holder;
  }

  #clients(): Holder[] {
    return this.#holders.filter(({ place, fate }) => typeof place === 'string' && fate === 'valid');
  }

  #eventually(check: () => unknown): Promise<unknown> {
    return vi.waitFor(check, { timeout: this.#patienceMs, interval: 200 });
  }

  #below(bound: number): number {
    return Buffer.from(this.#random.bytes(4)).readUInt32BE() % bound;
  }

  #pick<T>(choices: readonly T[]): T | undefined {
    return choices[this.#below(Math.max(1, choices.length))];
  }
}
