import { checkOptions, type OptionRules } from '@hypersync/base/options';
import { checkInteger, MAX_TIMEOUT_MS } from './core/checks.ts';
import type { AgentGateway, GatewayOptions } from './core/types.ts';
import { LocalGateway } from './local-gateway.ts';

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
  onError: 'function?',
};

/**
 * Opens a gateway for messaging agents. Without `options.nats`, it needs no server and routes only among its own
 * agents.
 * @throws HS-2708 for invalid NATS settings, HS-2707 if NATS is unavailable.
 */
export async function openGateway(options: GatewayOptions = {}): Promise<AgentGateway> {
  checkOptions('openGateway', options, GATEWAY_OPTIONS);
  const { nats, timeoutMs = 5000, onError = (error) => process.emitWarning(error) } = options;
  checkInteger(timeoutMs, 'The timeout in ms', 1, MAX_TIMEOUT_MS);
  if (nats === undefined) return new LocalGateway({ timeoutMs, onError });
  const { NatsGateway } = await import('./nats/nats-gateway.ts');
  return NatsGateway.open(nats, { timeoutMs, onError });
}
