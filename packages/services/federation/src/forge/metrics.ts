import type { Clock } from '@hypersync/base';
import { Counter, Gauge, Registry } from '@prometheus-io/client';
import type { Environment } from './environment.ts';
import { isResponsive } from './roster.ts';
import type { HistoryEvent } from './store.ts';

const PREFIX = 'hypersync_federation_';

const GAUGES: readonly (readonly [
  name: string,
  help: string,
  read: (environment: Environment, now: number) => number,
])[] = [
  ['has_leader', 'Whether the environment has a leader.', ({ leadership }) => Number(leadership.leader !== null)],
  ['term', 'The term of the current or last leader.', ({ leadership }) => leadership.term],
  ['active_peers', 'Nodes with a recent heartbeat.', ({ roster }) => roster.counts.active],
  ['unheard_peers', 'Nodes not heard since the forge started.', ({ roster }) => roster.counts.unheard],
  ['unresponsive_peers', 'Active nodes that have missed three contacts.', countUnresponsive],
  ['stale_peers', 'Nodes that fell silent without leaving.', ({ roster }) => roster.counts.stale],
  ['split_brain', 'Whether several nodes claim to lead.', ({ leadership }) => Number(leadership.splitBrain !== null)],
  ['unavailable_engines', 'Active nodes whose container engine is unavailable.', countUnavailableEngines],
];

function countUnresponsive({ roster }: Environment, now: number): number {
  return roster.active.filter((member) => member.health === 'active' && !isResponsive(member, now)).length;
}

function countUnavailableEngines({ roster }: Environment): number {
  return roster.active.filter(({ heartbeat }) => heartbeat.engine === 'unavailable').length;
}

/** The forge's Prometheus metrics. */
export class ForgeMetrics {
  readonly #registry = new Registry();
  readonly #gauges = GAUGES.map(([name, help, read]) => ({ gauge: this.#gauge(name, help, 'environment'), read }));
  readonly #changes = this.#counter('leader_changes_total', 'Times that another node became leader.', 'environment');
  readonly #splits = this.#counter('split_brains_total', 'Split brains detected.', 'environment');
  readonly #refused = this.#counter('refused_requests_total', 'Requests refused, by error code.', 'code');
  readonly #pending = this.#gauge('ledger_pending', 'History entries that the ledger has not accepted yet.');
  readonly #dropped = this.#counter('ledger_dropped_total', 'History entries dropped from a full outbox.');
  readonly #monotonic: Clock;

  constructor(monotonic: Clock) {
    this.#monotonic = monotonic;
  }

  get contentType(): string {
    return this.#registry.contentType;
  }

  recorded({ environment, kind, leader, previous }: HistoryEvent, dropped: number): void {
    if (kind === 'leader-elected' && leader !== previous) this.#changes.inc({ environment });
    if (kind === 'split-brain-detected') this.#splits.inc({ environment });
    this.#dropped.inc(dropped);
  }

  refused(code: string): void {
    this.#refused.inc({ code });
  }

  render(environments: readonly Environment[], pending: number): Promise<string> {
    for (const environment of environments) {
      const labels = { environment: environment.name };
      for (const { gauge, read } of this.#gauges) gauge.set(labels, read(environment, this.#monotonic.now()));
      // Prometheus sees the first increase of a counter only if it has seen the zero.
      for (const counter of [this.#changes, this.#splits]) counter.inc(labels, 0);
    }
    this.#pending.set(pending);
    return this.#registry.metrics();
  }

  #gauge(name: string, help: string, ...labelNames: string[]): Gauge<string> {
    return new Gauge({ name: PREFIX + name, help, labelNames, registers: [this.#registry] });
  }

  #counter(name: string, help: string, ...labelNames: string[]): Counter<string> {
    return new Counter({ name: PREFIX + name, help, labelNames, registers: [this.#registry] });
  }
}
