# Source of the tier manifest of Advanced. Its node limit, and where each mechanism starts: tier-mapping.json.
schemaVersion: 1
kind: tier-source
id: advanced
audience: Enterprise, mission-critical
support: "Enterprise: e-mail and telephone around the clock, answer within four hours."
# Only what installer and host really check today may stand here.
evidence:
  bundle: true
  provenance: true
  license: true
