// Runs a forge for the federation benchmark. It answers each message with its URL and its use of resources.
import { Seals, startForge } from '@hypersync/federation';

export interface ForgeUsage {
  readonly url: string;
  readonly cpuMs: number;
  readonly peakMiB: number;
}

const seals = new Seals([process.env['DOMINION_SEAL']!]);
const forge = startForge({ host: '127.0.0.1', port: 0, dataDir: process.argv[2]!, seals });

process.on('message', () => {
  void forge.then(({ url }) => {
    const { userCPUTime, systemCPUTime, maxRSS } = process.resourceUsage();
    const answer: ForgeUsage = { url, cpuMs: (userCPUTime + systemCPUTime) / 1000, peakMiB: maxRSS / 1024 };
    process.send!({ answer });
  });
});
process.on('disconnect', () => void forge.then((running) => running.close()));
