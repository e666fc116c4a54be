import { fileURLToPath } from 'node:url';

/** The directory of Node's compile cache for test processes. Node checks each entry against its source. */
export const COMPILE_CACHE = fileURLToPath(new URL('../../node_modules/.cache/hypersync-compiled', import.meta.url));
