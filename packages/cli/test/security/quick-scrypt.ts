import crypto from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';
import { replace } from '../../../../test/world/virtual-clock.ts';

/**
 * Lowers the cost parameter of scrypt until the returned function is called. A backup of the data keys otherwise takes
 * half a second to write or open. disaster-recovery.test.ts runs with the real cost.
 */
export function quickScrypt(): () => void {
  const { scrypt } = crypto;
  const quick = (...[passphrase, salt, length, options, done]: Parameters<typeof scrypt>): void =>
    scrypt(passphrase, salt, length, { ...options, N: 16 }, done);
  const restore = replace(crypto, 'scrypt', quick);
  syncBuiltinESMExports();
  return () => {
    restore();
    syncBuiltinESMExports();
  };
}
