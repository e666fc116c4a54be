import { systemClock, type Clock } from '@hypersync/base';
import { isFromIssuer, ISSUER_NAME } from '@hypersync/enrollment/lifetime';
import type { Log } from '@hypersync/host';
import { CertificateCheck } from '@hypersync/network/server';

/** Each refusal is logged once in a period. The limit on lines keeps unauthorized clients from filling the log. */
const PERIOD_MS = 600_000;
const LINES_PER_PERIOD = 32;

/** Returns the check for a node's listeners, which logs the clients that it refuses. */
export function createListenerCheck(log: Pick<Log, 'warn'>, clock: Clock = systemClock): CertificateCheck {
  let period = { start: clock.now(), logged: new Set<string>() };
  return new CertificateCheck({
    isFromIssuer,
    isDisposable: ({ holder, leaf }) => holder === ISSUER_NAME && isFromIssuer(leaf),
    clock,
    onRefused({ holder: client, key }, why, { remoteAddress: from = 'an unknown address' }) {
      if (Math.abs(clock.now() - period.start) >= PERIOD_MS) period = { start: clock.now(), logged: new Set() };
      if (period.logged.has(key + why) || period.logged.size >= LINES_PER_PERIOD) return;
      period.logged.add(key + why);
      log.warn(
        { event: 'certificate.refused', client, sha256: key, from },
        `The node refused client "${client}" at ${from}. ${why}`,
      );
    },
  });
}
