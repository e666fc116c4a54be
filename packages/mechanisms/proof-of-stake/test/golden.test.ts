import { goldenScripts } from '@hypersync/testkit/golden';
import { newest as plugin } from './newest.ts';

goldenScripts({ plugin, folder: new URL('golden/', import.meta.url) });
