/**
 * Loads the X.509 libraries on first use, because a node that issues no certificates should not pay for them at
 * startup. This file is CommonJS because `require` is the only synchronous lazy import that bundlers follow.
 */
exports.loadX509 = function loadX509() {
  require('reflect-metadata');
  return {
    x509: require('@peculiar/x509'),
    asn1: require('@peculiar/asn1-x509'),
    AsnConvert: require('@peculiar/asn1-schema').AsnConvert,
  };
};
