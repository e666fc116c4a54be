# Source of the tier manifest of CORE. See tier-mapping.json for its node limit and mechanisms.
schemaVersion: 1
kind: tier-source
id: core
audience: Home labs, open source, robotics
support: "Community: public issue tracker, best effort."
# List only evidence that the installer and host actually verify.
evidence:
  bundle: true
  provenance: false
  license: false
