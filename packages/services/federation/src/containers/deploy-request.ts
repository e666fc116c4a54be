import { isIP } from 'node:net';
import { posix } from 'node:path';
import { parseImageReference } from './engine/image-reference.ts';
import { MIN_CPUS, MIN_MEMORY_BYTES } from './spec/bounds.ts';
import {
  checkBoolean,
  checkName,
  checkTarget,
  checkText,
  invalid,
  isAbsolutePath,
  isVolumeName,
  listOf,
  mapOf,
  MAX_NAME_LENGTH,
  objectOf,
  oneOf,
  orNull,
  rule,
  wholeNumber,
  type Check,
} from './spec/checks.ts';
import { SETTING_NAMES } from './spec/portable.ts';
import { toBytes, type Deployment, type DeployPatch } from './spec/request.ts';

export type { DeployPatch, DeployRequest, PublishedPort } from './spec/request.ts';

const MAX_CPUS = 4096;
const MAX_STOP_SECONDS = 3600;

const checkPort = objectOf(
  {
    container: wholeNumber(1, 65_535),
    host: wholeNumber(1, 65_535),
    address: rule('an IP address', (value) => typeof value === 'string' && isIP(value) !== 0),
    protocol: oneOf('tcp', 'udp'),
  },
  ['container', 'host'],
);

const checkVolume = objectOf(
  {
    source: orNull(
      rule(
        'the name of a volume, or an absolute path without ".."',
        (value) => isVolumeName(value) || isAbsolutePath(value),
      ),
    ),
    target: checkTarget,
    readOnly: checkBoolean,
  },
  ['source', 'target'],
);

const checkMemory = rule('at least 6 MiB, in bytes or as a size such as "512MiB"', (value) => {
  const bytes = toBytes(value);
  return Number.isSafeInteger(bytes) && bytes >= MIN_MEMORY_BYTES;
});

const checkCpus = rule(
  `a number from ${MIN_CPUS} to ${MAX_CPUS}`,
  (value) => typeof value === 'number' && value >= MIN_CPUS && value <= MAX_CPUS,
);

function checkReset(value: unknown, path: string): void {
  if (typeof value !== 'boolean') listOf(oneOf(...SETTING_NAMES))(value, path);
}

const checkRequest = objectOf(
  {
    image: checkText,
    name: checkName,
    command: orNull(listOf(checkText)),
    env: orNull(mapOf('a variable name', /^[a-zA-Z_][\w.-]{0,254}$/, orNull(checkText))),
    labels: orNull(mapOf('a label key', /^[a-zA-Z0-9][\w./[\]-]{0,254}$/, orNull(checkText))),
    volumes: listOf(checkVolume),
    limits: orNull(objectOf({ memory: orNull(checkMemory), cpus: orNull(checkCpus), pids: orNull(wholeNumber(1)) })),
    ports: orNull(listOf(checkPort)),
    network: orNull(checkName),
    // The engine's policy `always` is left out because it undoes an operator's stop when the engine restarts.
    restart: orNull(oneOf('no', 'on-failure', 'unless-stopped')),
    stopSeconds: orNull(wholeNumber(0, MAX_STOP_SECONDS)),
    reset: checkReset,
    pull: oneOf('missing', 'always', 'never'),
    auth: objectOf({ username: checkText, password: checkText }, ['username', 'password']),
  } satisfies Record<keyof DeployPatch, Check>,
  ['image'],
);

/**
 * Validates a deploy request.
 * @throws HS-2546 for an invalid image, or HS-2547 for any other mistake.
 */
export function parseDeployRequest(body: unknown): Deployment {
  checkRequest(body, '');
  const request = body as DeployPatch;
  const image = parseImageReference(request.image);
  const name = request.name ?? image.repository.split('/').at(-1)!;
  if (name.length > MAX_NAME_LENGTH)
    throw invalid('name', "is required, because the image's name is too long to serve as one");
  const targets = (request.volumes ?? []).map(({ target }) => posix.resolve(target));
  if (new Set(targets).size < targets.length) throw invalid('volumes', 'names a target twice');
  return { ...request, image, name };
}
