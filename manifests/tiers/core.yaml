# Source of the tier manifest of CORE. Its node limit, and where each mechanism starts: tier-mapping.json.
schemaVersion: 1
kind: tier-source
id: core
audience: Home labs, open source, robotics
support: "Community: public issue tracker, best effort."
# Only what installer and host really check today may stand here.
evidence:
  bundle: true
  provenance: false
  license: false
