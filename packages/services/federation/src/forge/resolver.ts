import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import type {
  AgentIdentity,
  ConsensusReport,
  EnvironmentStatus,
  Heartbeat,
  HeartbeatAnswer,
  LeaderAnswer,
  Lease,
  NodeStatus,
  Peer,
  ReportAnswer,
} from '../protocol/messages.ts';
import { Environment, type EnvironmentDeps } from './environment.ts';
import type { LeaseIssuer } from './lease-issuer.ts';
import { staleAt, type Member } from './roster.ts';
import type { EnvironmentRecord } from './store.ts';

const RECENT_ENTRIES = 20;
const UNKNOWN = { method: null, leader: null, instanceId: null, address: null, term: 0, since: null, lease: null };

/** Holds all environments, and turns valid requests into answers. */
export class Resolver {
  readonly #environments = new Map<string, Environment>();
  readonly #deps: EnvironmentDeps;
  readonly #issuer: LeaseIssuer;
  /** The token for each heartbeat of a leader, so that its polls in between cost no signature. */
  readonly #tokens = new WeakMap<Heartbeat, { readonly term: number; readonly token: Promise<string> }>();

  constructor(records: readonly EnvironmentRecord[], issuer: LeaseIssuer, deps: EnvironmentDeps) {
    this.#deps = deps;
    this.#issuer = issuer;
    for (const record of records) this.#environments.set(record.environment, new Environment(record, deps));
  }

  /** Returns all environments, after expiring their silent nodes. */
  current(): Environment[] {
    const all = [...this.#environments.values()];
    for (const environment of all) environment.expire();
    return all;
  }

  heartbeat(heartbeat: Heartbeat): Promise<HeartbeatAnswer> {
    return this.#recordHeartbeat(heartbeat, false);
  }

  async report({ leader, ...heartbeat }: ConsensusReport): Promise<ReportAnswer> {
    const answer = await this.#recordHeartbeat(heartbeat, true);
    return { accepted: leader === answer.leader.leader, ...answer };
  }

  leave(identity: AgentIdentity): Promise<LeaderAnswer> {
    this.#get(identity.environment)?.leave(identity);
    return this.leader({ environment: identity.environment });
  }

  /**
   * @param asker May have a node ID and an instance ID only if the request was signed.
   * @throws HS-2509 if it names no environment and there are several.
   */
  async leader(asker: Partial<AgentIdentity>): Promise<LeaderAnswer> {
    if (asker.environment === undefined && this.#environments.size > 1) {
      const message = `This forge serves ${this.#environments.size} environments, and the request names none.`;
      throw new HyperSyncError(codes.environmentRequired, message);
    }
    const name = asker.environment ?? this.#environments.keys().next().value;
    const environment = name === undefined ? undefined : this.#get(name);
    if (environment === undefined) return { environment: name ?? null, ...UNKNOWN };
    environment.touch(asker);
    return this.#leaderOf(environment, asker);
  }

  status(only: string | undefined): EnvironmentStatus[] {
    return this.current()
      .filter(({ name }) => only === undefined || name === only)
      .sort((a, b) => (a.name < b.name ? -1 : 1))
      .map((environment) => ({
        ...summaryOf(environment),
        ...countsOf(environment),
        nodes: environment.roster.all().map((member) => this.#nodeStatus(member, environment)),
        splitBrain: environment.splitBrain,
        history: this.#deps.history(environment.name).take(RECENT_ENTRIES).toArray(),
      }));
  }

  #get(name: string): Environment | undefined {
    const environment = this.#environments.get(name);
    environment?.expire();
    return environment;
  }

  async #recordHeartbeat(heartbeat: Heartbeat, isReport: boolean): Promise<HeartbeatAnswer> {
    const known = this.#get(heartbeat.environment);
    if (known?.roster.get(heartbeat.nodeId) === undefined) this.#checkCapacity(known === undefined);
    const environment = known ?? Environment.create(heartbeat, this.#deps);
    this.#environments.set(environment.name, environment);
    environment.hear(heartbeat, isReport);
    const peers = environment.roster.active.slice(0, LIMITS.federationPeers).map((member) => this.#peer(member));
    return { peers, ...countsOf(environment), leader: await this.#leaderOf(environment, heartbeat) };
  }

  #checkCapacity(isNewEnvironment: boolean): void {
    if (isNewEnvironment && this.#environments.size >= LIMITS.forgeEnvironments) {
      throw new HyperSyncError(codes.forgeFull, `The forge already serves ${LIMITS.forgeEnvironments} environments.`);
    }
    if (this.#environments.values().reduce((sum, { roster }) => sum + roster.size, 0) >= LIMITS.forgeAgents) {
      throw new HyperSyncError(codes.forgeFull, `The forge already knows ${LIMITS.forgeAgents} agents.`);
    }
  }

  async #leaderOf(environment: Environment, asker: Partial<AgentIdentity>): Promise<LeaderAnswer> {
    const { leader, term } = environment;
    const answer = { ...summaryOf(environment), instanceId: leader?.heartbeat.instanceId ?? null };
    const asksItself = leader !== null && leader === environment.find(asker);
    return { ...answer, lease: asksItself ? await this.#issueLease(leader, term) : null };
  }

  /** A lease lasts until its holder would become stale. */
  async #issueLease(leader: Member, term: number): Promise<Lease> {
    const { heartbeat } = leader;
    const expiresInMs = Math.floor(staleAt(leader) - this.#deps.monotonic.now());
    let issued = this.#tokens.get(heartbeat);
    if (issued?.term !== term) {
      issued = { term, token: this.#issuer.issue(heartbeat, term, this.#deps.clock.now() + expiresInMs) };
      this.#tokens.set(heartbeat, issued);
    }
    return { token: await issued.token, expiresInMs };
  }

  #peer({ heartbeat, heartbeatAt }: Member): Peer {
    const { nodeId, epoch, priority, preferred, address } = heartbeat;
    const silentMs = Math.floor(this.#deps.monotonic.now() - heartbeatAt);
    return { nodeId, epoch, priority, preferred, address, silentMs };
  }

  #nodeStatus(member: Member, { leader }: Environment): NodeStatus {
    const peer = this.#peer(member);
    return {
      ...peer,
      health: member.isStale ? 'stale' : 'active',
      role: member === leader ? 'leader' : 'witness',
      claimsLeadership: member.heartbeat.leadingTerm !== null,
      lastSeen: new Date(this.#deps.clock.now() - peer.silentMs).toISOString(),
    };
  }
}

type Summary = Pick<EnvironmentStatus, 'environment' | 'method' | 'leader' | 'address' | 'term' | 'since'>;

function summaryOf({ name, method, leader, term, since }: Environment): Summary {
  const { nodeId = null, address = null } = leader?.heartbeat ?? {};
  return { environment: name, method, leader: nodeId, address, term, since };
}

export function countsOf({ roster }: Environment): Pick<HeartbeatAnswer, 'activePeers' | 'stalePeers'> {
  return { activePeers: roster.active.length, stalePeers: roster.size - roster.active.length };
}
