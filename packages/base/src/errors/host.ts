import type { ErrorTable } from './entry.ts';

/** HS-2001 to HS-2049: the host runtime, its plugins and its storage. */
export const HOST_ERRORS = {
  'HS-2001': {
    title: 'Runtime has no trust anchor',
    cause:
      'The runtime is running from source. Only a runtime published by a vendor contains the TUF root that is needed to verify plugins.',
    hint: 'Run the installed runtime, <root>/current/runtime/runtime.mjs. To try HyperSync from source, run npm run quickstart.',
    exit: 80,
    http: 500,
  },
  'HS-2002': {
    title: 'Runtime is incomplete',
    cause:
      'The verified runtime of this generation lacks the worker or prelude script that the plugin sandbox requires.',
    hint: 'Nothing was loaded. Run hyper-install verify, then hyper-install upgrade or hyper-install rollback.',
    exit: 80,
    http: 500,
  },
  'HS-2003': {
    title: 'Plugin was modified',
    cause: 'A plugin file is missing, or its digest differs from the one in the signed manifest.',
    hint: 'The plugin was not run. Run hyper-install verify to see which files changed, then repair them with hyper-install --tier TIER.',
    exit: 80,
    http: 500,
  },
  'HS-2004': {
    title: 'Unsupported interface version',
    cause: 'The plugin was built for a mechanism interface version that this runtime does not support.',
    hint: 'Run hyper-install upgrade to install a matching runtime and plugins.',
    exit: 78,
    http: 500,
  },
  'HS-2005': {
    title: 'Invalid plugin descriptor',
    cause: "The plugin's descriptor.json is missing, is not valid JSON, or lacks a required field.",
    hint: 'Report the broken plugin to its vendor, and run hyper-install rollback.',
    exit: 80,
    http: 500,
  },
  'HS-2006': {
    title: 'Descriptor does not match the signed manifest',
    cause:
      'The mechanism, version, guarantee class or interface version in descriptor.json differs from the signed tier manifest.',
    hint: 'Do not run this plugin. Report it to its vendor, and run hyper-install rollback.',
    exit: 80,
    http: 500,
  },
  'HS-2007': {
    title: 'Plugin does not match its descriptor',
    cause: 'The descriptor that the plugin module exports differs from its signed descriptor.json.',
    hint: 'Do not run this plugin. Report it to its vendor, and run hyper-install rollback.',
    exit: 80,
    http: 500,
  },
  'HS-2008': {
    title: 'Cannot load plugin',
    cause:
      'A plugin must be one self-contained module with a default export. This one has an import, uses top-level await, or threw during evaluation.',
    hint: 'Report the broken plugin to its vendor, and run hyper-install rollback.',
    exit: 80,
    http: 500,
  },
  'HS-2009': {
    title: 'Plugin violated the mechanism interface',
    cause:
      'The plugin threw an exception or returned a value that the interface does not allow. It was stopped on this node; other nodes keep running.',
    hint: 'This is a bug in the plugin; report the message to its vendor. The node can be restarted from its persisted state.',
    exit: 70,
    http: 500,
  },
  'HS-2010': {
    title: 'Plugin call timed out',
    cause: 'A call into the plugin did not return within its time limit, so its worker thread was terminated.',
    hint: 'Check whether the machine is overloaded; otherwise report a bug in the plugin to its vendor.',
    exit: 70,
    http: 500,
  },
  'HS-2011': {
    title: 'Plugin was terminated',
    cause: "The plugin's worker thread exited because it exceeded its memory limit or tried to escape the sandbox.",
    hint: 'The message gives the reason. Report a sandbox violation to the vendor. If the plugin ran out of memory, store less data, or report that to the vendor too.',
    exit: 70,
    http: 500,
  },
  'HS-2012': {
    title: 'Mechanism is not installed',
    cause:
      'The current generation has no plugin for this mechanism. The name is misspelled, or the installed tier does not include it.',
    hint: 'Run hypersync list to see the installed mechanisms, or hypersync upgrade --tier TIER to move a cluster to another tier.',
    exit: 64,
    http: 404,
  },
  'HS-2013': {
    title: 'Node limit exceeded',
    cause: 'The cluster would have more nodes than the installed tier or the license allows.',
    hint: 'Use fewer nodes, or move to a tier with a higher limit with hypersync upgrade --tier TIER. The message gives the limit and the tier.',
    exit: 77,
    http: 403,
  },
  'HS-2014': {
    title: 'Unsupported cluster size',
    cause: "The number of nodes is outside the range in the mechanism's resource profile.",
    hint: 'Choose a cluster size within the range given in the message.',
    exit: 78,
    http: 400,
  },
  'HS-2015': {
    title: 'Invalid mechanism configuration',
    cause: 'The plugin rejected some configuration keys or values for a cluster of this size.',
    hint: 'Correct the keys named in the message, which also lists the allowed values.',
    exit: 78,
    http: 400,
  },
  'HS-2016': {
    title: 'License required to form a cluster',
    cause:
      'The installed tier requires a license to form a cluster, but the installation has no license or one for a lower tier.',
    hint: 'Run hyper-install again with --license FILE. The hypersync list and hypersync self-test commands work without a license.',
    exit: 77,
    http: 403,
  },
  'HS-2017': {
    title: 'Request timed out',
    cause:
      'The cluster did not respond in time because it has no quorum, has no leader or is overloaded. A write may have taken effect.',
    hint: 'Check the cluster with hypersync status. Retry a write only if it is idempotent; otherwise read the key first.',
    exit: 83,
    http: 503,
  },
  'HS-2018': {
    title: 'Operation was rejected',
    cause: 'The mechanism rejected the operation, so it did not take effect.',
    hint: 'The message gives the reason. For too-large, write less or split the value: under total order, hypersync quota shows the limit, and otherwise a write may have 1 MiB and its key 240 bytes. If the key did not have the expected value, read it again. For unsupported, run hypersync info to see what the mechanism supports. For invalid, correct the key or value, or use the data type that the key already has.',
    exit: 65,
    http: 409,
  },
  'HS-2019': {
    title: 'Operation is not supported by the mechanism',
    cause:
      'Mechanisms support different operations and read levels. For example, a register cannot append, and gossip cannot order writes.',
    hint: 'Use one of the operations or read levels listed in the message.',
    exit: 64,
    http: 400,
  },
  'HS-2020': {
    title: 'Node is not running',
    cause: 'The node is not in the cluster, or it was stopped after its plugin failed. A write may have taken effect.',
    hint: 'Use another node, or restart this one. Run hypersync status to see the state of each node.',
    exit: 69,
    http: 503,
  },
  'HS-2021': {
    title: 'Cluster is stopped',
    cause: 'The node or cluster was stopped, or its epoch has ended. A write may have taken effect.',
    hint: 'Use another node. A stopped node resumes from its data directory when you run hypersync serve again; an embedded cluster must be created again.',
    exit: 69,
    http: 503,
  },
  'HS-2022': {
    title: 'Self-test failed',
    cause:
      'A plugin in this generation could not be loaded, or a small test cluster did not agree on the proposed values.',
    hint: 'Run hyper-install rollback and report the message to your vendor. During an installation, the installer rolls back automatically.',
    exit: 70,
    http: 500,
  },
  'HS-2023': {
    title: 'Self-test timed out',
    cause:
      'The timeout expired before every plugin had been tested. On a busy machine, this does not imply that a plugin is faulty.',
    hint: 'Run hypersync self-test again, with a larger --timeout if the machine is slow.',
    exit: 83,
    http: 503,
  },
  'HS-2024': {
    title: 'Node storage is corrupt',
    cause:
      'A file of the node was changed or removed, by a failing disk or by hand, or its state differs from that of the other members. The node repairs its state by itself, but never its write-ahead log. A write may have taken effect.',
    hint: 'Run hypersync status to see whether the node is repairing the damage, and check its disk. If it is not, and the other members are a quorum, stop it, move its data directory away and start it, so that it rejoins. Never repair a log by hand.',
    exit: 65,
    http: 500,
  },
  'HS-2025': {
    title: 'Node storage was written by a newer version',
    cause: 'The data directory uses a format that this version of the runtime cannot read.',
    hint: 'Switch back to the newer generation: find it with hyper-install generations, then run hyper-install rollback --to N.',
    exit: 78,
    http: 500,
  },
  'HS-2026': {
    title: 'Data directory is in use',
    cause: 'Another process has locked the data directory, most likely a second instance of the same node.',
    hint: 'Stop the other process. If it is a different node, give each node its own data_dir. The lock is released when its process exits, so there is nothing to remove.',
    exit: 75,
    http: 409,
  },
  'HS-2027': {
    title: 'Node storage failed',
    cause:
      'The node cannot open or read its files, a write or fsync failed, or the disk is full. After a failed write, the node cannot know what reached the disk, so it stops acknowledging writes.',
    hint: 'Free disk space or check the disk (dmesg, SMART), then restart the node. It recovers everything that it had acknowledged.',
    exit: 73,
    http: 507,
  },
  'HS-2028': {
    title: 'Nothing to replay',
    cause:
      'The file or directory contains no complete recording, or the recording was made with a different plugin or version.',
    hint: 'A node records only if it is started with record: true in its configuration. Install the plugin version named in the message, or select a generation that has it with --generation.',
    exit: 65,
    http: 404,
  },
  'HS-2029': {
    title: 'Snapshot is corrupt',
    cause: 'The file is not a cluster snapshot, is truncated, or was modified after it was saved.',
    hint: 'Use another snapshot, or create a new one with hypersync snapshot save.',
    exit: 65,
    http: 400,
  },
  'HS-2099': {
    title: 'Plugin failed its check',
    cause:
      'The plugin ran in the sandbox as several members of a simulated cluster. It threw an exception, made no progress, or its members disagreed.',
    hint: 'Nothing has changed. Report the message to the vendor of the plugin, and use another version or mechanism.',
    exit: 65,
    http: 422,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const HOST_CODES = {
  runtimeWithoutTrustAnchor: 'HS-2001',
  runtimeIncomplete: 'HS-2002',
  pluginModified: 'HS-2003',
  unsupportedInterfaceVersion: 'HS-2004',
  invalidDescriptor: 'HS-2005',
  descriptorManifestMismatch: 'HS-2006',
  pluginDescriptorMismatch: 'HS-2007',
  pluginLoadFailed: 'HS-2008',
  pluginViolatedInterface: 'HS-2009',
  pluginTimeout: 'HS-2010',
  pluginTerminated: 'HS-2011',
  mechanismNotInstalled: 'HS-2012',
  nodeLimitExceeded: 'HS-2013',
  unsupportedClusterSize: 'HS-2014',
  invalidMechanismConfig: 'HS-2015',
  clusterLicenseRequired: 'HS-2016',
  requestTimeout: 'HS-2017',
  operationRejected: 'HS-2018',
  unsupportedOperation: 'HS-2019',
  nodeNotRunning: 'HS-2020',
  clusterStopped: 'HS-2021',
  selfTestFailed: 'HS-2022',
  selfTestTimeout: 'HS-2023',
  storageCorrupt: 'HS-2024',
  storageFormatTooNew: 'HS-2025',
  storageLocked: 'HS-2026',
  storageFailed: 'HS-2027',
  nothingToReplay: 'HS-2028',
  snapshotCorrupt: 'HS-2029',
  pluginCheckFailed: 'HS-2099',
} as const satisfies Record<string, keyof typeof HOST_ERRORS>;
