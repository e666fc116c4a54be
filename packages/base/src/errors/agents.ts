import type { ErrorTable } from './entry.ts';

/** HS-27xx: the agent registry and the message router. */
export const AGENTS_ERRORS = {
  'HS-2700': {
    title: 'Invalid agent, capability or group name',
    cause: 'A name is empty, too long or contains a character that is not allowed.',
    hint: 'Use 1 to 128 letters, digits and the characters . _ : @ / -, starting with a letter or digit.',
    exit: 64,
    http: 400,
  },
  'HS-2701': {
    title: 'Agent ID is already registered',
    cause: 'An online agent has this ID. The first registration stays in effect.',
    hint: 'Choose another ID, or stop the other agent. The IDs of a gateway that hangs, or whose host has failed, become free when its presence expires.',
    exit: 75,
    http: 409,
  },
  'HS-2702': {
    title: 'Agent is not registered',
    cause: 'No agent has this ID in this namespace. Nothing was delivered.',
    hint: 'Check the ID and the namespace. hypersync agents list shows the online agents.',
    exit: 66,
    http: 404,
  },
  'HS-2703': {
    title: 'Agent is offline',
    cause: 'The agent is registered, but its gateway has stopped or cannot be reached. Nothing was delivered.',
    hint: 'Start the agent again, or retry when its gateway has reconnected.',
    exit: 69,
    http: 503,
  },
  'HS-2704': {
    title: 'Agent message queue is full',
    cause: 'Messages arrive faster than they are handled, and a bounded queue is full. Nothing was delivered.',
    hint: 'Wait, then send the message again. Keep fewer calls in flight.',
    exit: 75,
    http: 429,
  },
  'HS-2705': {
    title: 'Outcome of an agent message is unknown',
    cause:
      'No acknowledgment or reply arrived in time. The agent may have received the message, or may still receive it.',
    hint: 'Send the message again only if the agent can handle it twice. For a slow agent, raise --timeout.',
    exit: 75,
    http: 504,
  },
  'HS-2706': {
    title: 'Agent failed to handle a message',
    cause: "The agent's handler threw an error, or returned a reply that is too large.",
    hint: "Correct the request or the agent's handler. The message contains the handler's error.",
    exit: 65,
    http: 502,
  },
  'HS-2707': {
    title: 'NATS is unavailable',
    cause: 'No NATS server accepted the connection and its credentials, or JetStream is disabled or has no quorum.',
    hint: 'Check --server, the credentials and --ca, and that a majority of the servers run with JetStream enabled.',
    exit: 69,
    http: 503,
  },
  'HS-2708': {
    title: 'Invalid gateway settings',
    cause: 'A server address, a credential or another setting of the agent gateway is missing or unusable.',
    hint: 'Name each server as nats://HOST:PORT or tls://HOST:PORT, and give one kind of credential.',
    exit: 78,
    http: 500,
  },
  'HS-2709': {
    title: 'Agent gateway is closed',
    cause: 'The gateway was closed before or during the call.',
    hint: 'Open a new gateway and register its agents again.',
    exit: 69,
    http: 503,
  },
  'HS-2710': {
    title: 'Agent registration was lost',
    cause: "The gateway's presence lapsed, and the agent's ID was registered elsewhere or removed in the meantime.",
    hint: 'Check why the gateway lost contact with NATS. Register the agent again if it should run here.',
    exit: 75,
    http: 409,
  },
  'HS-2711': {
    title: 'Accepted agent messages were abandoned',
    cause: 'An agent was unregistered or its gateway was closed, and its handler did not finish its messages in time.',
    hint: "Raise the gateway's drainTimeoutMs, or find out why the handler hangs. The abandoned messages are lost.",
    exit: 75,
    http: 503,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const AGENTS_CODES = {
  agentNameInvalid: 'HS-2700',
  agentIdTaken: 'HS-2701',
  agentUnknown: 'HS-2702',
  agentOffline: 'HS-2703',
  agentQueueFull: 'HS-2704',
  agentOutcomeUnknown: 'HS-2705',
  agentHandlerFailed: 'HS-2706',
  natsUnavailable: 'HS-2707',
  gatewayOptionsInvalid: 'HS-2708',
  gatewayClosed: 'HS-2709',
  agentRegistrationLost: 'HS-2710',
  agentMessagesAbandoned: 'HS-2711',
} as const satisfies Record<string, keyof typeof AGENTS_ERRORS>;
