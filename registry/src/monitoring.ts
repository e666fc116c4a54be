import { toUtf8, type Clock } from '@hypersync/base';
import { Counter, Gauge, Histogram, Registry } from '@prometheus-io/client';
import { expiriesOf, worstState } from './tree/expiry.ts';
import type { LiveTree } from './live-tree.ts';
import { uncachedReply, type Reply } from './respond.ts';

/** The server's health and metrics. Both are public, so they name no customer and no package. */
export interface Monitoring {
  /** Records a request. `route` is the kind of resource. */
  observe(route: string, status: number, seconds: number): void;
  /** @param strict Whether a server that is not healthy answers 503 instead of 200. */
  health(strict: boolean): Reply;
  metrics(): Promise<Reply>;
}

/** Creates the health check and the Prometheus metrics of a server. */
export function createMonitoring(live: LiveTree, clock: Clock): Monitoring {
  const registry = new Registry();
  const named = (name: string, help: string) => ({ name: `hypersync_registry_${name}`, help, registers: [registry] });
  const requests = new Counter({
    ...named('requests_total', 'Requests by kind of resource and HTTP status.'),
    labelNames: ['route', 'status'],
  });
  const durations = new Histogram({
    ...named('request_duration_seconds', 'The time until a response is ready to be sent.'),
    labelNames: ['route'],
    buckets: [0.001, 0.005, 0.025, 0.1, 0.5, 2.5],
  });
  const expiry = new Gauge({
    ...named('metadata_expiry_timestamp_seconds', "When each TUF role's metadata expires, as a Unix time."),
    labelNames: ['role'],
  });
  const release = new Gauge(named('release', 'The number of the release that is being served.'));
  const reloadFailed = new Gauge(named('reload_failed', 'Is 1 if the tree on disk has changed but cannot be loaded.'));

  return {
    observe(route, status, seconds) {
      requests.inc({ route, status });
      durations.observe({ route }, seconds);
    },
    // Without `strict` the answer is always 200. A liveness probe would otherwise restart the server, which repairs
    // nothing and hides the reason.
    health(strict) {
      const state = live.served();
      const expiries = expiriesOf(state.roles, clock.now());
      const metadata = worstState(expiries);
      const status = live.reloadFailed() && metadata !== 'expired' ? 'stale' : metadata;
      const body = {
        status,
        release: state.release,
        reloadFailed: live.reloadFailed(),
        expiries,
      };
      const reply = uncachedReply('application/json; charset=utf-8', toUtf8(JSON.stringify(body)));
      return strict && (status === 'stale' || status === 'expired') ? { ...reply, status: 503 } : reply;
    },
    async metrics() {
      const state = live.served();
      release.set(state.release);
      reloadFailed.set(Number(live.reloadFailed()));
      expiry.reset();
      for (const { role, expires } of state.roles) expiry.set({ role }, expires / 1000);
      return uncachedReply(registry.contentType, toUtf8(await registry.metrics()));
    },
  };
}
