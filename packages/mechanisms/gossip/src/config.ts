import { type IntegerSetting, settingProblems, withDefaults } from '@hypersync/consensus-kit';
import type { ConfigProblem } from '@hypersync/interface';

export const SETTINGS = {
  fanout: {
    min: 1,
    max: 64,
    default: 6,
    reason: 'each round of membership updates goes to this many peers; a large value mostly adds duplicates',
  },
  gossipIntervalMs: {
    min: 10,
    max: 60_000,
    default: 100,
    reason:
      'this is the interval between push rounds; a shorter one defeats batching, and a longer one delays delivery',
  },
  retransmitMultiplier: {
    min: 1,
    max: 16,
    default: 4,
    reason: 'a membership update is retransmitted this many times log2(n + 1); 3 or 4 is enough for SWIM',
  },
  packetBytes: {
    min: 512,
    max: 65_536,
    default: 1_400,
    reason: 'this is the size budget of a message with its piggybacked updates; 1400 bytes fit in an Ethernet frame',
  },
  meshDegree: {
    min: 1,
    max: 64,
    default: 6,
    reason: 'rumours are pushed along this many mesh links; fewer are fragile under crashes, and more add duplicates',
  },
  meshLow: {
    min: 1,
    max: 64,
    default: 4,
    reason: 'a member with fewer mesh links grafts new ones; the value must not exceed meshDegree',
  },
  meshHigh: {
    min: 1,
    max: 128,
    default: 12,
    reason: 'a member with more mesh links prunes some; the value must not be below meshDegree',
  },
  lazyDegree: {
    min: 0,
    max: 64,
    default: 6,
    reason: 'this many peers outside the mesh get an advertisement on each heartbeat, which bridges a split mesh',
  },
  heartbeatMs: {
    min: 50,
    max: 60_000,
    default: 1_000,
    reason: 'the mesh is repaired and rumours are advertised at this interval; a longer one slows repair after a crash',
  },
  pruneBackoffMs: {
    min: 100,
    max: 3_600_000,
    default: 60_000,
    reason: 'a pruned link cannot be grafted again for this time, which keeps it from flapping',
  },
  antiEntropyIntervalMs: {
    min: 50,
    max: 600_000,
    default: 500,
    reason: 'push-pull runs at this interval while a member may be missing a rumour, because pushing can miss members',
  },
  idleIntervalMs: {
    min: 100,
    max: 600_000,
    default: 10_000,
    reason: 'push-pull runs at this interval while all members are known to be up to date',
  },
  repairDelayMs: {
    min: 10,
    max: 60_000,
    default: 300,
    reason: 'a gap in the rumours of an origin is requested after this delay, because most gaps close on their own',
  },
  probeIntervalMs: {
    min: 50,
    max: 600_000,
    default: 1_000,
    reason: 'one member is probed per interval, so a crash is detected within about n intervals',
  },
  probeTimeoutMs: {
    min: 10,
    max: 60_000,
    default: 300,
    reason: 'indirect probes start when a direct probe gets no reply for this time; it must exceed the round-trip time',
  },
  indirectProbes: {
    min: 0,
    max: 16,
    default: 3,
    reason: 'this many peers probe an unresponsive member indirectly, so that one bad link causes no suspicion',
  },
  maxSelfDoubt: {
    min: 0,
    max: 8,
    default: 8,
    reason:
      'this caps the local health multiplier (Lifeguard), which slows a member that misses replies; 0 disables it',
  },
  suspicionMultiplier: {
    min: 1,
    max: 32,
    default: 4,
    reason:
      'a suspect has at least this many times log2(n + 1) probe intervals to refute; less time penalizes slow members',
  },
  suspicionStretch: {
    min: 1,
    max: 16,
    default: 6,
    reason: 'an unconfirmed suspicion lasts this many times the minimum timeout (Lifeguard); 1 disables the extension',
  },
  maxUnstableRumours: {
    min: 16,
    max: 1_000_000,
    default: 16_384,
    reason: 'this many events of each origin are retained for absent members and for subscribers',
  },
  maxUnstableBytes: {
    min: 2_097_152,
    max: 1_073_741_824,
    default: 16_777_216,
    reason: 'this limits the retained events of each origin; two values of the maximum size must fit',
  },
  history: {
    min: 0,
    max: 65_536,
    default: 64,
    reason: 'this many rumours per origin are kept for reads after all members have them',
  },
  maxBatchBytes: {
    min: 4_096,
    max: 2_097_152,
    default: 262_144,
    reason: 'this limits one push-pull reply, which must fit in a 4 MiB message together with one more 1 MiB value',
  },
} as const satisfies Readonly<Record<string, IntegerSetting>>;

export const CHOICES = {
  authentication: {
    allowed: ['channel', 'signatures'],
    reason:
      'signatures keep relays from forging or altering rumours, at the cost of one signature and n - 1 verifications each',
  },
} as const;

export type GossipConfig = { readonly [K in keyof typeof SETTINGS]: number } & {
  /** Whether members sign their rumours. */
  readonly signs: boolean;
};

export function validateConfig(config: Readonly<Record<string, unknown>>, _nodes: number): readonly ConfigProblem[] {
  const problems = settingProblems({ integers: SETTINGS, numbers: {}, choices: CHOICES }, config);
  if (problems.length > 0) return problems;
  const { probeIntervalMs, probeTimeoutMs, meshLow, meshDegree, meshHigh } = readConfig(config);
  if (meshLow > meshDegree || meshDegree > meshHigh) {
    problems.push({
      key: 'meshDegree',
      allowed: `from meshLow (${meshLow}) to meshHigh (${meshHigh})`,
      reason: 'the target number of mesh links must be within the lower and upper limits',
    });
  }
  if (2 * probeTimeoutMs > probeIntervalMs) {
    problems.push({
      key: 'probeTimeoutMs',
      allowed: `at most half of probeIntervalMs (${Math.floor(probeIntervalMs / 2)})`,
      reason: 'indirect probes need the other half of the interval to complete',
    });
  }
  return problems;
}

export function readConfig(config: Readonly<Record<string, unknown>>): GossipConfig {
  return { ...withDefaults(SETTINGS, config), signs: config['authentication'] === 'signatures' };
}

/** Returns ceil(log2(n + 1)) in integer arithmetic, so that every JavaScript engine gives the same result. */
export function logOfSize(members: number): number {
  return 32 - Math.clz32(members);
}
