const HEAP_FLAG = /--max[-_](old[-_]space|heap)[-_]size/;

/**
 * Keeps a flag such as `--max-old-space-size` to the main thread. V8 would apply it to every plugin's worker too, in
 * place of the limit that the sandbox chose. V8 reads the flags when it creates a heap, so the main thread keeps the
 * heap that it has.
 */
export function confineHeapFlags(): void {
  if (!HEAP_FLAG.test([process.env['NODE_OPTIONS'], ...process.execArgv].join(' '))) return;
  const v8 = process.getBuiltinModule('node:v8');
  for (const flag of ['--max-old-space-size=0', '--max-heap-size=0']) v8.setFlagsFromString(flag);
}
