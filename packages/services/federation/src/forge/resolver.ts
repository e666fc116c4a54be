import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import type {
  Acknowledgement,
  AgentIdentity,
  ConsensusReport,
  DeploymentWrite,
  EnvironmentStatus,
  Heartbeat,
  HeartbeatAnswer,
  LeaderAnswer,
  Lease,
  ReportAnswer,
  SwitchoverRequest,
  WorkloadReport,
} from '../protocol/messages.ts';
import { SIGNATURE_WINDOW_MS } from '../protocol/signing.ts';
import { ByteBudget } from './byte-budget.ts';
import type { DeploymentTables } from './deployment-tables.ts';
import { Environment, type EnvironmentDeps } from './environment.ts';
import type { LeaseIssuer } from './lease-issuer.ts';
import type { Member } from './roster.ts';
import { countPeers, describeNodes, describePeer, summarize } from './status.ts';
import type { ForgeStore } from './store.ts';

const RECENT_ENTRIES = 20;
const UNKNOWN = { method: null, leader: null, instanceId: null, address: null, term: 0, since: null, lease: null };

/** Holds all environments, and turns valid requests into answers. */
export class Resolver {
  readonly #environments = new Map<string, Environment>();
  readonly #deps: EnvironmentDeps;
  readonly #deployments: DeploymentTables;
  readonly #issuer: LeaseIssuer;
  /** The token for each heartbeat of a leader, so that its polls in between cost no signature. */
  readonly #tokens = new WeakMap<Heartbeat, { readonly term: number; readonly token: Promise<string> }>();

  constructor(store: ForgeStore, issuer: LeaseIssuer, deps: EnvironmentDeps) {
    this.#deps = deps;
    this.#issuer = issuer;
    this.#deployments = store.deployments;
    for (const record of store.environments())
      this.#environments.set(record.environment, new Environment(record, deps));
  }

  /** Returns all environments, after expiring their silent nodes. */
  current(): Environment[] {
    const all = [...this.#environments.values()];
    for (const environment of all) environment.expire();
    return all;
  }

  heartbeat(heartbeat: Heartbeat): Promise<HeartbeatAnswer> {
    return this.#recordHeartbeat(heartbeat, { isReport: false });
  }

  async report({ leader, ...heartbeat }: ConsensusReport): Promise<ReportAnswer> {
    const answer = await this.#recordHeartbeat(heartbeat, { isReport: true });
    return { accepted: leader === answer.leader.leader, ...answer };
  }

  leave(identity: AgentIdentity): Promise<LeaderAnswer> {
    this.#get(identity.environment)?.leave(identity);
    return this.leader({ environment: identity.environment });
  }

  /** @throws HS-2523 if the agent cannot take over. */
  switchover({ environment: name, nodeId }: SwitchoverRequest): Promise<LeaderAnswer> {
    const environment = this.#get(name);
    if (environment === undefined) {
      throw new HyperSyncError(codes.switchoverRefused, `The forge knows no agent of environment "${name}".`);
    }
    environment.switchover(nodeId);
    return this.#leaderOf(environment, {});
  }

  recordWorkload({ containers, deploys, ...identity }: WorkloadReport): Acknowledgement {
    const environment = this.#get(identity.environment);
    const member = environment?.find(identity);
    if (!environment || !member) return { accepted: false };
    const kept = new ByteBudget(LIMITS.forgeAgentContainerBytes).take(containers);
    environment.roster.recordContainers(member, { kept, total: containers.length });
    // A deploy that a wrong clock has dated in the future would otherwise stay the newest.
    const now = this.#deps.clock.now();
    const dated = deploys.map((deploy) =>
      Date.parse(deploy.at) > now + SIGNATURE_WINDOW_MS ? { ...deploy, at: new Date(now).toISOString() } : deploy,
    );
    this.#deployments.addDeploys(identity.environment, dated);
    return { accepted: true };
  }

  /** @throws HS-2544 unless the sender leads under its fencing token. */
  writeDeployment({ environment, nodeId, fencingToken, name, record }: DeploymentWrite): Acknowledgement {
    if (this.#get(environment)?.holdsTerm(nodeId, fencingToken) !== true) {
      const message = `Agent "${nodeId}" does not lead environment "${environment}" with fencing token ${fencingToken}.`;
      throw new HyperSyncError(codes.staleFencingToken, message, { hint: 'Send the request to the current leader.' });
    }
    if (record === null) this.#deployments.delete(environment, name);
    else this.#deployments.put(environment, name, record);
    return { accepted: true };
  }

  /**
   * Answers who leads an environment.
   * @param asker May have a node ID and an instance ID only if the request was signed.
   * @throws HS-2509 if the request names no environment and there are several.
   */
  async leader(asker: Partial<AgentIdentity>): Promise<LeaderAnswer> {
    if (asker.environment === undefined && this.#environments.size > 1) {
      const message = `This forge serves ${this.#environments.size} environments, and the request names none.`;
      throw new HyperSyncError(codes.environmentRequired, message);
    }
    const name = asker.environment ?? this.#environments.keys().next().value;
    const environment = name === undefined ? undefined : this.#get(name);
    const isCurrent = environment?.find(asker)?.health === 'active';
    const request = asker.instanceId === undefined || isCurrent ? {} : { needsHeartbeat: true };
    if (environment === undefined) return { environment: name ?? null, ...UNKNOWN, ...request };
    environment.touch(asker);
    return { ...(await this.#leaderOf(environment, asker)), ...request };
  }

  /** Describes one environment or all. Each gets an equal share of the size limit for containers and deploys. */
  status(only: string | undefined): EnvironmentStatus[] {
    const listed = this.current().filter(({ name }) => only === undefined || name === only);
    const shareBytes = LIMITS.forgeStatusListBytes / listed.length;
    return listed
      .sort((a, b) => (a.name < b.name ? -1 : 1))
      .map((environment) => ({
        ...summarize(environment),
        ...countPeers(environment),
        unheardPeers: environment.roster.counts.unheard,
        nodes: describeNodes(environment, new ByteBudget(shareBytes), this.#deps),
        splitBrain: environment.leadership.splitBrain,
        history: this.#deps.history(environment.name).take(RECENT_ENTRIES).toArray(),
        deploys: new ByteBudget(shareBytes).take(this.#deployments.recentDeploys(environment.name)),
      }));
  }

  #get(name: string): Environment | undefined {
    const environment = this.#environments.get(name);
    environment?.expire();
    return environment;
  }

  async #recordHeartbeat(heartbeat: Heartbeat, options: { readonly isReport: boolean }): Promise<HeartbeatAnswer> {
    const known = this.#get(heartbeat.environment);
    if (!known?.roster.get(heartbeat.nodeId)) this.#checkCapacity(known === undefined);
    const environment = known ?? Environment.create(heartbeat, this.#deps);
    this.#environments.set(environment.name, environment);
    const sender = environment.recordHeartbeat(heartbeat, options);
    const now = this.#deps.monotonic.now();
    const best = environment.roster.ranked(now).take(LIMITS.federationPeers);
    return {
      peers: best.map((member) => describePeer(member, now)).toArray(),
      ...countPeers(environment),
      needsWorkload: sender.containers === undefined,
      ...(heartbeat.needsTerm === true && { reservedTerm: environment.reserveTerm() }),
      leader: await this.#leaderOf(environment, heartbeat),
    };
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
    const { leader, term } = environment.leadership;
    const answer = { ...summarize(environment), instanceId: leader?.heartbeat.instanceId ?? null };
    const asksItself = leader !== null && leader === environment.find(asker);
    return { ...answer, lease: asksItself ? await this.#issueLease(leader, term) : null };
  }

  /** Issues a lease that lasts until its holder would become stale. */
  async #issueLease(leader: Member, term: number): Promise<Lease> {
    const { heartbeat } = leader;
    const expiresInMs = Math.floor(leader.staleAt - this.#deps.monotonic.now());
    let issued = this.#tokens.get(heartbeat);
    if (issued?.term !== term) {
      issued = { term, token: this.#issuer.issue(heartbeat, term, this.#deps.clock.now() + expiresInMs) };
      this.#tokens.set(heartbeat, issued);
    }
    return { token: await issued.token, expiresInMs };
  }
}
