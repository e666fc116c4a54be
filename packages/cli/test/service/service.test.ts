import { readFileSync } from 'node:fs';
import { codes, HyperSyncError, type ErrorCode } from '@hypersync/base';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { Context } from '../../src/context.ts';
import { SystemdNotifier, type Notice } from '../../src/service/notifier.ts';
import { runService, type Pace, type Service } from '../../src/service/service.ts';
import { FakeSystem } from './fake-system.ts';

const PACE: Pace = { retryMs: 1, graceMs: 0, progressMs: 30_000, reminderMs: 1e6, sandboxMs: 1e6, pauseMs: 1 };

function start(body: (service: Service) => Promise<unknown>, env: object = {}, pace: Partial<Pace> = {}) {
  const system = new FakeSystem();
  const notices: Notice[] = [];
  const log: string[] = [];
  const stop = new AbortController();
  const context = {
    environment: { env: { NOTIFY_SOCKET: '@', ...env }, interrupted: stop.signal, systemRoot: system.root },
  };
  const notifier = { send: (notice: Notice) => void notices.push(notice), close: async () => {} };
  const ended = runService(
    context as unknown as Context,
    (level, _, message) => void log.push(`${level} ${message}`),
    (service) => body(service).then(() => 0),
    { notifier, pace: { ...PACE, ...pace } },
  );
  return { notices, log, stop, ended, system };
}

/** Returns a check that fails this often. */
function failing(code: ErrorCode, times = Infinity): () => void {
  let left = times;
  return () => {
    if (left-- > 0) throw new HyperSyncError(code, 'It is missing.');
  };
}

describe('a service whose check fails', () => {
  it.each([
    [codes.fileUnreadable, 'a file'],
    [codes.notMounted, 'a mount'],
    [codes.invalidCredentials, 'a valid certificate'],
    [codes.licenseNotYetValid, 'the right time'],
    [codes.storageLocked, 'a resource'],
  ])('waits out %s, and logs it once', async (code, awaited) => {
    const { ended, log, notices } = start((service) => service.waitFor(failing(code, 20)));
    expect(await ended).toBe(0);
    const text = `Waiting for ${awaited} (${code}): It is missing.`;
    expect(log).toEqual([expect.stringContaining(`error ${text}`), expect.stringContaining('info The wait is over')]);
    expect(notices.at(-1)).toEqual({ status: text, fields: expect.arrayContaining(['READY=1']) });
  });

  it('holds up the boot only during the grace period', async () => {
    const { ended, notices } = start((one) => one.waitFor(failing(codes.notMounted, 3)), {}, { graceMs: 1e6 });
    await ended;
    expect(new Set(notices.flatMap(({ fields }) => fields))).toEqual(new Set(['EXTEND_TIMEOUT_USEC=300000000']));
  });

  it.each([codes.invalidConfiguration, codes.invalidAddress, codes.storageCorrupt, codes.unexpected])(
    'fails at once with %s, and never reports readiness',
    async (code) => {
      const { ended, notices } = start((service) => service.waitFor(failing(code)));
      await expect(ended).rejects.toMatchObject({ code });
      expect(notices).toEqual([{ fields: [], status: `Failed with ${code}: It is missing.` }]);
    },
  );

  it.each([
    ['by hand', { NOTIFY_SOCKET: undefined }],
    ['by a script that is a service', { SYSTEMD_EXEC_PID: String(process.ppid) }],
  ])('fails at once if it was started %s', async (_, env) => {
    const { ended, log } = start((service) => service.waitFor(failing(codes.fileUnreadable)), env);
    await expect(ended).rejects.toMatchObject({ code: codes.fileUnreadable });
    expect(log).toEqual([]);
  });

  it('stops with 0 while it waits', async () => {
    const { ended, stop, log, notices } = start((service) => service.waitFor(failing(codes.fileUnreadable)));
    await expect.poll(() => log).toHaveLength(1);
    stop.abort();
    expect(await ended).toBe(0);
    expect(notices.at(-1)?.status).toBe('Stopped');
  });

  it('restarts when the mount that it waits for appears, and not for another', async () => {
    let checks = 0;
    const { ended, system } = start((service) =>
      service.waitFor(() => {
        checks++;
        throw new HyperSyncError(codes.fileUnreadable, 'The key cannot be read.', {
          details: { path: '/srv/keys/node.key' },
        });
      }),
    );
    system.write('/proc/self/mountinfo', '2 1 0:9 / /run/container\n3 1 0:8 / /srv/key');
    await expect.poll(() => checks).toBeGreaterThan(5);
    system.write('/proc/self/mountinfo', '2 1 0:9 / /srv/keys');
    await expect(ended).rejects.toMatchObject({
      code: codes.serviceRetries,
      message: 'The mount /srv/keys has changed.',
    });
  });

  it('leaves a long wait for a path to a new process, with an exit code that systemd restarts', async () => {
    const { ended } = start((service) => service.waitFor(failing(codes.fileUnreadable)), {}, { sandboxMs: 0 });
    await expect(ended).rejects.toMatchObject({ code: codes.serviceRetries, exitCode: 75 });
  });
});

it('a passing fault of the start itself ends with an exit code that systemd restarts', async () => {
  const { ended } = start(async () => failing(codes.invalidCredentials)());
  await expect(ended).rejects.toMatchObject({ code: codes.serviceRetries });
});

it('a failure of a running service is not taken for a wait', async () => {
  const { ended } = start(async (service) => {
    service.running(() => 'Running');
    failing(codes.storageFailed)();
  });
  await expect(ended).rejects.toMatchObject({ code: codes.storageFailed });
});

describe('the reports to systemd', () => {
  function during(enter: (service: Service) => void, env: object = {}) {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    return start((service) => new Promise(() => enter(service)), env);
  }

  it('extend the timeout of a long start, and show its progress', () => {
    const { notices, log } = during((service) => service.starting('loading the data'));
    vi.advanceTimersByTime(600_000);
    expect(notices.at(-1)).toEqual({
      fields: ['EXTEND_TIMEOUT_USEC=300000000'],
      status: expect.stringMatching(/^Starting: loading the data \(600 s, .* read\)$/),
    });
    expect(log).toHaveLength(20);
  });

  it('arm the watchdog, feed it every 10 s, and follow a change within a second', () => {
    let status = 'raft';
    const { notices } = during((service) => service.running(() => status), { SYSTEMD_EXEC_PID: `${process.pid}` });
    vi.advanceTimersByTime(60_000);
    expect(notices).toHaveLength(7);
    status = 'gossip';
    vi.advanceTimersByTime(1000);
    expect(notices.at(-1)).toEqual({ fields: ['READY=1', 'WATCHDOG=1', 'WATCHDOG_USEC=60000000'], status });
  });

  it("keep to the operator's WatchdogSec", () => {
    const { notices } = during((service) => service.running(() => 'raft'), { WATCHDOG_USEC: '8000000' });
    vi.advanceTimersByTime(8000);
    expect(notices.map(({ fields }) => fields.join(' '))).toEqual(Array(5).fill('READY=1 WATCHDOG=1'));
  });

  it('do not arm the watchdog of a systemd that is old enough to lose them', () => {
    const { notices } = during((service) => service.running(() => 'raft'));
    expect(notices[0]?.fields).toEqual(['READY=1', 'WATCHDOG=1']);
  });

  it('do not arm the watchdog of a script, which may outlive the process', () => {
    const { notices } = during((service) => service.running(() => 'raft'), { SYSTEMD_EXEC_PID: '1' });
    expect(notices[0]?.fields).toEqual(['READY=1', 'WATCHDOG=1']);
  });
});

describe('the notifier', () => {
  it('sends one notice at a time, skips outdated ones, and keeps the status as text', async () => {
    const system = new FakeSystem();
    system.program('systemd-notify', `sleep 0.05; printf '%s|' "$@" >>${system.root}/told`);
    const notifier = new SystemdNotifier({ PATH: system.path });
    for (const status of ['first', 'second', '$(id) * \\n\nMAINPID=1'])
      notifier.send({ fields: ['A=1', 'B=2'], status });
    await notifier.close();
    expect(readFileSync(`${system.root}/told`, 'utf8')).toBe(
      'A=1|B=2|STATUS=first|A=1|B=2|STATUS=$(id) * \\n MAINPID=1|',
    );
  });

  it('replaces a relay that was killed', async () => {
    const system = new FakeSystem();
    const told = system.write('/told');
    system.program('systemd-notify', `[ "$1" != STATUS=fatal ] || kill -9 $PPID; echo "$1" >>${told}`);
    const notifier = new SystemdNotifier({ PATH: system.path });
    notifier.send({ fields: [], status: 'fatal' });
    await expect
      .poll(() => {
        const text = readFileSync(told, 'utf8');
        if (text !== '') notifier.send({ fields: [], status: 'later' });
        return text;
      })
      .toContain('STATUS=later');
    await notifier.close();
  });
});
