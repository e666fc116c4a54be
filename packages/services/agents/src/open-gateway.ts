import { checkInteger, MAX_TIMEOUT_MS } from './core/checks.ts';
import type { AgentGateway, GatewayOptions } from './core/types.ts';
import { LocalGateway } from './local-gateway.ts';

/**
 * Opens a gateway for messaging agents. Without `options.nats`, it needs no server and routes only among its own
 * agents.
 * @throws HS-2708 for invalid NATS settings, HS-2707 if NATS is unavailable.
 */
export async function openGateway(options: GatewayOptions = {}): Promise<AgentGateway> {
  const { nats, timeoutMs = 5000, onError = (error) => process.emitWarning(error) } = options;
  checkInteger(timeoutMs, 'The timeout in ms', 1, MAX_TIMEOUT_MS);
  if (nats === undefined) return new LocalGateway({ timeoutMs, onError });
  const { NatsGateway } = await import('./nats/nats-gateway.ts');
  return NatsGateway.open(nats, { timeoutMs, onError });
}
