import type { ErrorTable } from '../entry.ts';

/** HS-254x and HS-255x: container handover and deploys. */
export const CONTAINER_ERRORS = {
  'HS-2540': {
    title: 'Invalid Docker engine address',
    cause: 'DOCKER_HOST is neither a Unix socket nor a TCP address, or the TLS files for it are incomplete.',
    hint: 'Set DOCKER_HOST to unix:///PATH or tcp://HOST:PORT.',
    exit: 78,
    http: 500,
  },
  'HS-2541': {
    title: 'Docker engine unreachable',
    cause: 'The agent could not connect to the Docker engine, or the engine did not answer in time.',
    hint: 'Start the engine, or correct DOCKER_HOST. The agent reconnects without a restart.',
    exit: 69,
    http: 503,
  },
  'HS-2542': {
    title: 'Docker engine request failed',
    cause:
      'The Docker engine refused a request, sent an invalid answer, or has no API version in common with the agent.',
    hint: "Check the engine's log and version, and that DOCKER_HOST names a Docker engine.",
    exit: 69,
    http: 502,
  },
  'HS-2543': {
    title: 'Container handover is off',
    cause: 'This agent is configured to run without a Docker engine, or is shutting down, so it cannot deploy.',
    hint: 'Set BRH_HANDOVER_ENABLED to true, and start the agent again.',
    exit: 78,
    http: 503,
  },
  'HS-2544': {
    title: 'Stale fencing token',
    cause: 'The Docker engine has a record of a higher fencing token, or of the same token held by another agent.',
    hint: "Send the request to the current leader. If the tokens started again, because the election method changed or the forge's data was lost, remove the Docker volume that the message names.",
    exit: 75,
    http: 409,
  },
  'HS-2545': {
    title: 'Container name in use',
    cause:
      'A container that does not belong to this environment has the name. The agent never changes such a container.',
    hint: 'Deploy with another "name", or rename the other container.',
    exit: 65,
    http: 409,
  },
  'HS-2546': {
    title: 'Invalid image reference',
    cause: 'The image is not a valid Docker image reference.',
    hint: 'Write the image as [HOST[:PORT]/]PATH[:TAG][@DIGEST] with a lowercase path, such as team/web:1.4.',
    exit: 65,
    http: 400,
  },
  'HS-2547': {
    title: 'Invalid deploy request',
    cause: 'The request is not a JSON object, has an unknown field, or has a value of the wrong type or size.',
    hint: 'Correct what the message names. The smallest valid body is {"image":"team/web:1.4"}.',
    exit: 65,
    http: 400,
  },
  'HS-2548': {
    title: 'Image not available',
    cause: 'The Docker engine could not pull the image, or lacks an image that it may not pull. No container changed.',
    hint: 'Check the name and tag of the image, and that "pull" is not "never". For a private registry, add "auth" to the request.',
    exit: 69,
    http: 502,
  },
  'HS-2549': {
    title: 'Container did not start',
    cause: 'The new container could not be started, exited at once, or failed its health check.',
    hint: 'Correct the image or the request, and deploy again.',
    exit: 65,
    http: 422,
  },
  'HS-2550': {
    title: 'Deploys are not configured',
    cause: 'The agent has neither a deploy token nor a seal, so it cannot authenticate a deploy request.',
    hint: 'Set BRH_DEPLOY_TOKEN or DOMINION_SEAL, and start the agent again.',
    exit: 78,
    http: 403,
  },
  'HS-2551': {
    title: 'Deploy request not authenticated',
    cause: 'The request has neither the deploy token nor a signature that this agent accepts.',
    hint: 'Send "Authorization: Bearer <token>" with the value of BRH_DEPLOY_TOKEN, or sign the request with DOMINION_SEAL.',
    exit: 77,
    http: 401,
  },
  'HS-2552': {
    title: 'Deploy exceeds the bounds of the host',
    cause:
      "The deploy names a host path, a volume, a label or a resource limit that this agent's settings do not allow. No container changed.",
    hint: 'Change the request, or have the operator change the BRH_HANDOVER_ALLOWED_* or BRH_HANDOVER_MAX_* setting.',
    exit: 77,
    http: 403,
  },
  'HS-2553': {
    title: 'Container settings cannot be kept',
    cause: 'The new container would lose data or a setting that the previous one has. No container changed.',
    hint: 'Change the setting in the request, or replace the container with Docker.',
    exit: 65,
    http: 409,
  },
  'HS-2554': {
    title: 'No such container',
    cause: "Neither the leader's engine nor the environment's records have a container of this name.",
    hint: 'Give the name from the deploy request, without the prefix of the environment.',
    exit: 65,
    http: 404,
  },
  'HS-2555': {
    title: 'Deployment records unavailable',
    cause: 'The agent cannot read or write the record of what the environment should run.',
    hint: 'Check that the agent reaches its cluster or forge, and that all agents have the same seals.',
    exit: 69,
    http: 503,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const CONTAINER_CODES = {
  invalidEngineAddress: 'HS-2540',
  engineUnreachable: 'HS-2541',
  engineRequestFailed: 'HS-2542',
  handoverOff: 'HS-2543',
  staleFencingToken: 'HS-2544',
  containerNameInUse: 'HS-2545',
  invalidImageReference: 'HS-2546',
  invalidDeployRequest: 'HS-2547',
  imageUnavailable: 'HS-2548',
  containerStartFailed: 'HS-2549',
  deployNotConfigured: 'HS-2550',
  deployUnauthenticated: 'HS-2551',
  deployOutOfBounds: 'HS-2552',
  settingsNotKept: 'HS-2553',
  containerNotFound: 'HS-2554',
  deploymentRecordsUnavailable: 'HS-2555',
} as const satisfies Record<string, keyof typeof CONTAINER_ERRORS>;
