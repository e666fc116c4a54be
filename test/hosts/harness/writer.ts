/**
 * @file An application that writes until SIGTERM, with one client for its whole life. It then reads its keys back, and
 * prints a report. Its arguments are the directory of its credentials and the addresses of the nodes.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { connect } from '@hypersync/client';

const [folder, ...addresses] = process.argv.slice(2);
const client = connect({ addresses, credentialFiles: folder!, timeoutMs: 60_000 });
const stop = new AbortController();
process.once('SIGTERM', () => stop.abort());

const report = { written: 0, longestMs: 0, failures: [] as string[], missing: 0 };
while (!stop.signal.aborted) {
  const began = performance.now();
  try {
    await client.kv.put(`orders/${report.written}`, 'paid');
    if (report.written++ === 0) process.stdout.write('writing\n');
  } catch (thrown) {
    report.failures.push(String(thrown));
  }
  report.longestMs = Math.max(report.longestMs, Math.round(performance.now() - began));
  await delay(250);
}
for (let i = 0; i < report.written; i++) if ((await client.kv.get(`orders/${i}`)) === null) report.missing++;
process.stdout.write(`${JSON.stringify(report)}\n`);
client.close();
