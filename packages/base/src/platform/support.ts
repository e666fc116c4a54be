import { codes, HyperSyncError } from '../index.ts';
import { readProc } from './proc.ts';

export const IS_LINUX: boolean = process.platform === 'linux';

/** The members of `process` that describe the platform. */
interface ProcessLike {
  readonly platform: string;
  readonly arch: string;
  readonly report: { getReport(): object };
}

export interface Platform {
  /** For example, "darwin on arm64". */
  readonly name: string;
  readonly support: 'production' | 'development' | 'none';
}

export function describePlatform(system: ProcessLike = process, memoryMap: string = readProc('self/maps')): Platform {
  const { platform, arch } = system;
  const name = `${platform} on ${arch}`;
  if (arch !== 'x64' && arch !== 'arm64') return { name, support: 'none' };
  if (platform !== 'linux') return { name, support: platform === 'darwin' ? 'development' : 'none' };
  if (hasGlibc(system, memoryMap)) return { name, support: 'production' };
  return { name: `${name} without glibc`, support: 'none' };
}

function hasGlibc({ report }: ProcessLike, memoryMap: string): boolean {
  // The memory map is much faster to read than a diagnostic report.
  if (/\/libc(\.so\.6|-2\.\d+\.so)/.test(memoryMap)) return true;
  const { header } = report.getReport() as { readonly header?: { readonly glibcVersionRuntime?: string } };
  return header?.glibcVersionRuntime !== undefined;
}

/**
 * @param feature The subject of the error's sentence.
 * @throws HS-1620 on another system.
 */
export function requireLinux(feature: string, hint = 'Run it in a Linux container or virtual machine.'): void {
  if (IS_LINUX) return;
  const message = `${feature} needs Linux, but this is ${describePlatform().name}.`;
  throw new HyperSyncError(codes.unsupportedPlatform, message, { hint });
}
