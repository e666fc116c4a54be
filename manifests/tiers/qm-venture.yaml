# Source of the tier manifest of QM Venture. Its node limit, and where each mechanism starts: tier-mapping.json.
schemaVersion: 1
kind: tier-source
id: qm-venture
audience: Quantum-grade venture
support: "Venture: named engineer, around the clock, answer within two hours."
# Only what installer and host really check today may stand here.
evidence:
  bundle: true
  provenance: true
  license: true
