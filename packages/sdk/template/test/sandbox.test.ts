import { sandboxTests } from '@hypersync/testkit/consensus';

// These are the settings of a cluster that runs the published version. When you rename one, keep its old name here.
sandboxTests({ previousConfig: { resendMs: 100 } });
