import { LABELS } from '../engine/labels.ts';

/**
 * The source of the rescue process, which outlives the federation agent and rolls back its unfinished deploys. The
 * program is a string for `node -e`, because a bundled runtime has no file that could hold it.
 *
 * Each line of the input lists the deploys in progress. When the input ends, the program takes the steps of
 * `recover.ts` for each deploy. It takes them in the same order and reads the fence before every step, so a restarted
 * agent can safely recover at the same time.
 */
export const RESCUE_SOURCE = `
const { existsSync } = require('node:fs');
const { dirname } = require('node:path');
const { text } = require('node:stream/consumers');
const { setTimeout: sleep } = require('node:timers/promises');

const LABELS = ${JSON.stringify(LABELS)};
const RETRY_FOR_MS = 600_000;
const CALL_TIMEOUT_MS = 30_000;

class EngineRefusal extends Error {}

process.title = 'hypersync-deploy-rescue';
// A service manager signals the remaining processes of a service whose main process has died.
for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP']) process.on(signal, () => {});

/** Returns a function that calls the engine, and resolves to null if the object does not exist. */
function client(connection, apiVersion) {
  const { request } = require(connection.ca === undefined ? 'node:http' : 'node:https');
  return async (method, path, body) => {
    const signal = AbortSignal.timeout(path.includes('/stop?') ? RETRY_FOR_MS : CALL_TIMEOUT_MS);
    const headers = { 'content-type': 'application/json' };
    const options = { ...connection, method, path: '/v' + apiVersion + path, headers, signal, agent: false };
    const response = await new Promise((resolve, reject) => {
      request(options, resolve).on('error', reject).end(JSON.stringify(body));
    });
    const answer = await text(response);
    if (response.statusCode === 404) return null;
    if (response.statusCode >= 400) throw new EngineRefusal(answer);
    return JSON.parse(answer || '{}');
  };
}

/** Whether the stop is still recorded, and no newer leader has claimed the engine. */
async function isResponsible(call, { owner, record }) {
  const filters = JSON.stringify({ label: [LABELS.environment + '=' + owner.environment] });
  const volumes = (await call('GET', '/volumes?' + new URLSearchParams({ filters }))).Volumes ?? [];
  const isNewer = ({ Labels }) => Labels[LABELS.record] === 'fence' && Number(Labels[LABELS.token]) > owner.token;
  return volumes.some(({ Name }) => Name === record.volume) && !volumes.some(isNewer);
}

const pathOf = (container) => '/containers/' + container.Id;
const isActive = ({ State }) => ['running', 'restarting', 'paused'].includes(State.Status);
const isBeingRemoved = ({ State, HostConfig }) =>
  State.Status === 'removing' || (HostConfig.AutoRemove && ['exited', 'dead'].includes(State.Status));

/** Returns the arguments of the next call, or null if the engine has something to finish first. */
async function nextCall(call, { record, copyId, replacement }, { elapsedMs, hasStarted }) {
  const inspect = (id) => (id === null ? null : call('GET', '/containers/' + id + '/json'));
  const containers = await Promise.all([record.containerId, copyId, replacement.id].map(inspect));
  const [previous, copy, next] = containers;
  const existing = containers.filter((container) => container !== null);
  if (existing.some(isBeingRemoved)) return null;
  if (next?.State.Status === 'created') return ['DELETE', pathOf(next)];
  const mayStillStop = previous !== null && isActive(previous) && previous.State.StartedAt === record.startedAt;
  if (mayStillStop && elapsedMs < record.timeoutMs) return null;

  const hasFinalName = ({ Name }) => Name === '/' + record.finalName;
  const kept = existing.find(hasFinalName) ?? previous ?? copy ?? next;
  if (kept === null) return ['DELETE', '/volumes/' + record.volume];
  if (!hasFinalName(kept)) return ['POST', pathOf(kept) + '/rename?name=' + record.finalName];
  if (next !== null && next !== kept && isActive(next))
    return ['POST', pathOf(next) + '/stop?t=' + replacement.stopSeconds];
  if (!isActive(kept) && !hasStarted) return ['POST', pathOf(kept) + '/start'];
  const surplus = existing.find((container) => container !== kept);
  if (surplus !== undefined) return ['DELETE', pathOf(surplus)];
  const policy = record.restartPolicy;
  if (kept === previous && policy !== null && kept.HostConfig.RestartPolicy.Name !== policy.Name)
    return ['POST', pathOf(kept) + '/update', { RestartPolicy: policy }];
  return ['DELETE', '/volumes/' + record.volume];
}

async function rescue(connection, swap) {
  const call = client(connection, swap.apiVersion);
  const beganAt = performance.now();
  const progress = { elapsedMs: 0, hasStarted: false };
  while (progress.elapsedMs < swap.record.timeoutMs + RETRY_FOR_MS) {
    try {
      const step = await nextCall(call, swap, progress);
      if (!(await isResponsible(call, swap))) return;
      const answer = step === null ? null : await call(...step);
      if (answer === null) await sleep(200);
      else if (step[1].startsWith('/volumes/')) return;
      else if (step[1].endsWith('/start')) progress.hasStarted = true;
    } catch {
      // The engine may come back, unless even the folder of its socket has been deleted.
      if (connection.socketPath !== undefined && !existsSync(dirname(connection.socketPath))) return;
      progress.hasStarted = false;
      await sleep(1000);
    }
    progress.elapsedMs = performance.now() - beganAt;
  }
}

let lastLine = '{"swaps":[]}';
let partialLine = '';
process.stdin.setEncoding('utf8').on('data', (chunk) => {
  const lines = (partialLine + chunk).split('\\n');
  partialLine = lines.pop();
  lastLine = lines.at(-1) ?? lastLine;
});
process.stdin.on('end', () => {
  const { connection, swaps } = JSON.parse(lastLine);
  for (const swap of swaps) rescue(connection, swap);
});
`;
