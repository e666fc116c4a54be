import { checkOptions, type OptionRules } from '@hypersync/base/options';
import { AgentHost } from './core/agent-host.ts';
import { checkInteger, MAX_TIMEOUT_MS } from './core/checks.ts';
import { Gateway } from './core/gateway.ts';
import type { AgentGateway, GatewayOptions } from './core/types.ts';
import { LocalNetwork } from './local-network.ts';

const GATEWAY_OPTIONS: OptionRules<GatewayOptions> = {
  nats: {
    servers: 'array',
    namespace: 'string?',
    token: 'string?',
    user: 'string?',
    password: 'string?',
    creds: 'string?',
    ca: 'any',
    cert: 'any',
    key: 'any',
    presenceTtlMs: 'number?',
    replicas: 'number?',
  },
  timeoutMs: 'number?',
  drainTimeoutMs: 'number?',
  onError: 'function?',
};

/**
 * Opens a gateway for messaging agents. Without `options.nats`, it needs no server and routes only among its own
 * agents.
 * @throws HS-2708 for invalid NATS settings, HS-2707 if NATS is unavailable.
 */
export async function openGateway(options: GatewayOptions = {}): Promise<AgentGateway> {
  checkOptions('openGateway', options, GATEWAY_OPTIONS);
  const { nats, timeoutMs = 5000, drainTimeoutMs = 20_000, onError = (error) => process.emitWarning(error) } = options;
  checkInteger(timeoutMs, 'The timeout in ms', 1, MAX_TIMEOUT_MS);
  checkInteger(drainTimeoutMs, 'The drain timeout in ms', 0, MAX_TIMEOUT_MS);
  const host = new AgentHost({ timeoutMs, drainTimeoutMs, onError });
  if (nats === undefined) return new Gateway(host, new LocalNetwork(host));
  const { NatsNetwork } = await import('./nats/nats-network.ts');
  return new Gateway(host, await NatsNetwork.open(nats, host));
}
