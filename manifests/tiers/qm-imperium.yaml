# Source of the tier manifest of QM Imperium. Its node limit, and where each mechanism starts: tier-mapping.json.
schemaVersion: 1
kind: tier-source
id: qm-imperium
audience: Maximum security
support: "Imperium: named team, around the clock, answer within thirty minutes."
# Only what installer and host really check today may stand here.
evidence:
  bundle: true
  provenance: true
  license: true
