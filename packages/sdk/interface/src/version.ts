/**
 * The semantic version of this interface. A plugin states the version that it was built for. A host accepts the same
 * major version and any minor version up to its own, and ignores the patch version.
 */
export const INTERFACE_VERSION = '1.3.0';
