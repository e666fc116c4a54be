import { readFileSync } from 'node:fs';

/** The members of `process` that the check uses. */
interface ProcessLike {
  readonly platform: string;
  readonly arch: string;
  readonly report: { getReport(): object };
}

/** Describes this platform if it is not Linux on x64 or arm64 with glibc, and returns null if it is. */
export function unsupportedPlatform(system: ProcessLike, memoryMap: () => string = readMemoryMap): string | null {
  const { platform, arch } = system;
  if (platform !== 'linux' || (arch !== 'x64' && arch !== 'arm64')) return `${platform} on ${arch}`;
  // The memory map is much faster to read than a diagnostic report.
  if (/\/libc(\.so\.6|-2\.\d+\.so)/.test(memoryMap())) return null;
  const { header } = system.report.getReport() as { readonly header?: { readonly glibcVersionRuntime?: string } };
  return header?.glibcVersionRuntime === undefined ? `${platform} on ${arch} without glibc` : null;
}

function readMemoryMap(): string {
  try {
    return readFileSync('/proc/self/maps', 'utf8');
  } catch {
    return ''; // /proc is not mounted
  }
}
