import { execFileSync } from 'node:child_process';

/** Runs `ip`, from the Debian package iproute2. */
export function ip(...args: string[]): void {
  execFileSync('ip', args, { stdio: ['ignore', 'ignore', 'pipe'] });
}
