import { spawn } from 'node:child_process';
import type { Environment } from './environment.ts';

/**
 * Reports the service state to systemd if NOTIFY_SOCKET is set (Type=notify). Node.js has no Unix datagram sockets, so
 * this runs systemd-notify, which requires NotifyAccess=all in the unit. Failures are ignored, because the service
 * works without a manager.
 */
export async function notifySystemd({ env }: Environment, state: 'ready' | 'stopping', status: string): Promise<void> {
  if (env['NOTIFY_SOCKET'] === undefined || env['NOTIFY_SOCKET'] === '') return;
  const word = { ready: 'READY=1', stopping: 'STOPPING=1' }[state];
  await new Promise<void>((resolve) => {
    const child = spawn('systemd-notify', [word, `STATUS=${status}`], { env, stdio: 'ignore' });
    child.once('error', () => resolve());
    child.once('close', () => resolve());
  });
}
