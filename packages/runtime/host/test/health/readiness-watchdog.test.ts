import { describe, expect, it } from 'vitest';
import { PATIENCE } from '../../src/health/outage.ts';
import { clientHandler } from '../../src/service/client-handler.ts';
import { ReadinessWatchdog } from '../../src/service/readiness-watchdog.ts';

describe('a node without a quorum', () => {
  /** Sets up a node. `look` advances time by one check interval. */
  const stage = () => {
    let wake = (): void => {};
    const node = { isReady: true };
    const time = {
      monotonic: () => 0,
      wall: () => ({ at: 0, uncertainty: 0 }),
      wake: (_: number, callback: () => void) => {
        wake = callback;
        return () => {};
      },
    };
    const unreadiness = () => (node.isReady ? null : ({ kind: 'no-quorum', message: 'No quorum.' } as const));
    return { node, watchdog: new ReadinessWatchdog(unreadiness, PATIENCE.retriedCall, time), look: () => wake() };
  };

  it('rejects pending calls, but not during an ordinary election', async () => {
    const { node, watchdog, look } = stage();
    const asked = watchdog.call(String).answer;
    let refused = false;
    const refusal = asked.catch((error: unknown) => {
      refused = true;
      return error;
    });
    for (const isReady of [false, false, false, false, false, true, false, false]) {
      node.isReady = isReady;
      look();
    }
    await Promise.resolve();
    expect(refused).toBe(false);
    for (let i = 0; i < 4; i++) look();
    expect(await refusal).toMatchObject({ code: 'HS-2059' });
  });

  it('still answers calls that need no quorum', async () => {
    const { node, watchdog, look } = stage();
    node.isReady = false;
    watchdog.call(String).answer.catch(() => {});
    for (let i = 0; i < 10; i++) look();
    const call = watchdog.call(String);
    call.resolve('known');
    expect(await call.answer).toBe('known');
  });

  it('rejects only the calls that are still pending', async () => {
    const { node, watchdog, look } = stage();
    node.isReady = false;
    const calls = [1, 2, 3, 4].map(() => watchdog.call(String));
    calls[1]!.resolve(2);
    for (let i = 0; i < 6; i++) look();
    calls[2]!.resolve(3);
    const ends = await Promise.all(calls.map(({ answer }) => answer.catch((error: { code: string }) => error.code)));
    expect(ends).toEqual(['HS-2059', '2', 'HS-2059', 'HS-2059']);
  });

  it('keeps a write of personal data, which no client repeats, through an outage that ends a read', async () => {
    const node = { unreadiness: { kind: 'waiting', message: 'It is waiting for a leader.' } };
    const result = Promise.withResolvers<never>();
    const handler = clientHandler(node as never, null, () => ({ isClosed: false, perform: () => result.promise }));
    const ask = (operation: 'put' | 'delete' | 'get') =>
      handler.personalData!({ operation, subject: 'a' }, { name: 'app' } as never, {} as never);
    const writes = Promise.allSettled([ask('put'), ask('delete')]);
    await expect(ask('get')).rejects.toMatchObject({ code: 'HS-2059' });
    result.resolve('done' as never);
    expect(await writes).toMatchObject([{ value: 'done' }, { value: 'done' }]);
  });
});
